using Praetor.Core.Codec;

namespace Praetor.Core.State.Acl;

/// <summary>Grants the rights that an instance of a service needs (acl 6).</summary>
/// <param name="ServiceName">The service.</param>
/// <param name="Datacenters">Datacenters where it applies; empty for all.</param>
[Record(GoType = "ACLServiceIdentity"), Field(FieldStyle.OneWord)]
public sealed record ServiceIdentity([Field(1, FieldStyle.Shown)] string ServiceName, [Field(2)] IReadOnlyList<string> Datacenters);

/// <summary>Grants the rights that the agent of a node needs (acl 6).</summary>
/// <param name="NodeName">The node.</param>
/// <param name="Datacenter">Datacenter where it applies.</param>
[Record(GoType = "ACLNodeIdentity"), Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed record NodeIdentity([Field(1)] string NodeName, [Field(2)] string Datacenter);

/// <summary>A policy from a template (acl 6).</summary>
/// <param name="TemplateId">Id of the template.</param>
/// <param name="TemplateName">Its name.</param>
/// <param name="Name">Value of its variable; empty for templates without one.</param>
/// <param name="Datacenters">Datacenters where it applies; empty for all.</param>
public sealed record TemplatedPolicy(
    [Field(1, "TemplateID", FieldStyle.Shown)] string TemplateId, [Field(2, FieldStyle.Shown)] string TemplateName,
    [Field(3, "TemplateVariables")] string Name, [Field(4)] IReadOnlyList<string> Datacenters);

/// <summary>The common part of tokens and roles. Its fields are stored behind theirs. Immutable.</summary>
[Field(FieldStyle.OneWord)]
public abstract record AclGrants
{
    /// <summary>Free text.</summary>
    [Field(1, FieldStyle.Shown)] public string Description { get; init; } = "";

    /// <summary>Linked policies. Links to deleted policies have no effect.</summary>
    [Field(2, "Policies")] public IReadOnlyList<string> PolicyIds { get; init; } = [];

    /// <summary>Service identities.</summary>
    [Field(3)] public IReadOnlyList<ServiceIdentity> ServiceIdentities { get; init; } = [];

    /// <summary>Node identities.</summary>
    [Field(4)] public IReadOnlyList<NodeIdentity> NodeIdentities { get; init; } = [];

    /// <summary>Templated policies.</summary>
    [Field(5)] public IReadOnlyList<TemplatedPolicy> TemplatedPolicies { get; init; } = [];

    /// <summary>Hash of the fields that clients can change (acl 2). The state sets it.</summary>
    [Field(FieldStyle.Shown | FieldStyle.Status | FieldStyle.Unstored)] public string Hash { get; init; } = "";

    /// <summary>Log index of creation.</summary>
    [Field(6, FieldStyle.Index | FieldStyle.Status)] public long CreateIndex { get; init; }

    /// <summary>Log index of the last change.</summary>
    [Field(7, FieldStyle.Index | FieldStyle.Status)] public long ModifyIndex { get; init; }

    /// <summary>Returns the texts of all identities in the order of the hash (acl 2).</summary>
    private protected IEnumerable<string> IdentityTexts() =>
    [
        .. ServiceIdentities.SelectMany(static identity => (IEnumerable<string>)[identity.ServiceName, .. identity.Datacenters]),
        .. NodeIdentities.SelectMany(static identity => (IEnumerable<string>)[identity.NodeName, identity.Datacenter]),
        .. TemplatedPolicies.SelectMany(static policy => (IEnumerable<string>)[policy.TemplateId, policy.TemplateName, policy.Name, .. policy.Datacenters]),
    ];
}
