using Praetor.Core.Codec;

namespace Praetor.Core.State.Acl;

/// <summary>Grants the rights that an instance of a service needs (acl 6).</summary>
/// <param name="ServiceName">
/// The service that may be registered, together with its sidecar. It is required, and may have lowercase letters, digits, <c>-</c> and
/// <c>_</c>, with a letter or digit at each end.
/// </param>
/// <param name="Datacenters">
/// The datacenters in which the identity applies; without any, it applies in all. A local token cannot list any.
/// </param>
[Record(GoType = "ACLServiceIdentity"), Field(FieldStyle.OneWord)]
public sealed record ServiceIdentity([Field(1, FieldStyle.Shown)] string ServiceName, [Field(2)] IReadOnlyList<string> Datacenters);

/// <summary>Grants the rights that the agent of a node needs (acl 6).</summary>
/// <param name="NodeName">
/// The node that may be registered. It is required, and may have lowercase letters, digits, <c>-</c> and <c>_</c>, with a letter or digit
/// at each end.
/// </param>
/// <param name="Datacenter">The one datacenter in which the identity applies. It is required.</param>
[Record(GoType = "ACLNodeIdentity"), Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed record NodeIdentity([Field(1)] string NodeName, [Field(2)] string Datacenter);

/// <summary>A policy from a template (acl 6).</summary>
/// <param name="TemplateId">The ID of the template. The servers set it from <c>TemplateName</c>.</param>
/// <param name="TemplateName">
/// The template, which is required: <c>builtin/service</c>, <c>builtin/node</c>, <c>builtin/api-gateway</c>, <c>builtin/dns</c>,
/// <c>builtin/nomad-server</c> or <c>builtin/nomad-client</c>.
/// </param>
/// <param name="Name">
/// The variable <c>name</c> of the template: the service, node or gateway that the rights are for. <c>builtin/service</c>,
/// <c>builtin/node</c> and <c>builtin/api-gateway</c> require it, and the other templates have no variable.
/// </param>
/// <param name="Datacenters">The datacenters in which the policy applies; without any, it applies in all.</param>
public sealed record TemplatedPolicy(
    [Field(1, "TemplateID", FieldStyle.Shown)] string TemplateId, [Field(2, FieldStyle.Shown)] string TemplateName,
    [Field(3, "TemplateVariables")] string Name, [Field(4)] IReadOnlyList<string> Datacenters);

/// <summary>The common part of tokens and roles. Its fields are stored behind theirs. Immutable.</summary>
[Field(FieldStyle.OneWord)]
public abstract record AclGrants
{
    /// <summary>Free text for people, such as what the token or role is used for.</summary>
    [Field(1, FieldStyle.Shown)] public string Description { get; init; } = "";

    /// <summary>
    /// The policies whose rules are granted. A request names each by its <c>ID</c> or its <c>Name</c>. The link to a policy disappears when
    /// the policy is deleted.
    /// </summary>
    /// <remarks>The ids of deleted policies stay in this list, and have no effect.</remarks>
    [Field(2, "Policies")] public IReadOnlyList<string> PolicyIds { get; init; } = [];

    /// <summary>
    /// Grants what an instance of a service needs, without a policy of your own: the right to register the service and its sidecar, and to
    /// read all services and nodes.
    /// </summary>
    [Field(3)] public IReadOnlyList<ServiceIdentity> ServiceIdentities { get; init; } = [];

    /// <summary>
    /// Grants what the agent of a node needs, without a policy of your own: the right to register that node, and to read all services.
    /// </summary>
    [Field(4)] public IReadOnlyList<NodeIdentity> NodeIdentities { get; init; } = [];

    /// <summary>Grants the rules of built-in templates for common tasks, such as answering DNS queries or running an API gateway.</summary>
    [Field(5)] public IReadOnlyList<TemplatedPolicy> TemplatedPolicies { get; init; } = [];

    /// <summary>A hash of the content, which changes with it. The servers set it, and ignore it in a request.</summary>
    [Field(FieldStyle.Shown | FieldStyle.Status | FieldStyle.Unstored)] public string Hash { get; init; } = "";

    /// <summary>The index of the write that created the token or role. The servers set it.</summary>
    [Field(6, FieldStyle.Index | FieldStyle.Status)] public long CreateIndex { get; init; }

    /// <summary>
    /// The index of the write that last changed the token or role. The servers set it. Pass it as <c>cas</c> to write only if nothing has
    /// changed since.
    /// </summary>
    [Field(7, FieldStyle.Index | FieldStyle.Status)] public long ModifyIndex { get; init; }

    /// <summary>Returns the texts of all identities in the order of the hash (acl 2).</summary>
    private protected IEnumerable<string> IdentityTexts() =>
    [
        .. ServiceIdentities.SelectMany(static identity => (IEnumerable<string>)[identity.ServiceName, .. identity.Datacenters]),
        .. NodeIdentities.SelectMany(static identity => (IEnumerable<string>)[identity.NodeName, identity.Datacenter]),
        .. TemplatedPolicies.SelectMany(static policy => (IEnumerable<string>)[policy.TemplateId, policy.TemplateName, policy.Name, .. policy.Datacenters]),
    ];
}
