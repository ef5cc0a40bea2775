using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>
/// Makes services of this cluster available to the clusters that it is peered with. A peer can discover only what is exported to it, and
/// intentions still decide which of its services may call. There is one such entry, and its name must be <c>default</c> (mesh 4.10).
/// </summary>
public sealed partial class ExportedServices() : ConfigEntry(Description), IDocument
{
    /// <summary>The name of the entry.</summary>
    public const string Default = "default";

    /// <summary>The kind.</summary>
    public static readonly EntryKind<ExportedServices> Description = new("exported-services", EntryRights.Mesh, Fields);

    /// <summary>
    /// The services to export, each with the peers that may use it. A service whose resolver redirects to another datacenter or peer, or
    /// fails over to another datacenter, cannot be exported.
    /// </summary>
    public IReadOnlyList<ExportedService>? Services { get; internal set; }

    /// <summary>The consumers by the name of their service in lower case, or by <c>*</c>.</summary>
    internal ILookup<string, ServiceConsumer> Consumers => field ??= (Services ?? [])
        .SelectMany(static service => (service.Consumers ?? []).Select(consumer => Tuple.Create(service.Name, consumer)))
        .ToLookup(static pair => pair.Item1.ToLowerInvariant(), static pair => pair.Item2, StringComparer.Ordinal);

    /// <summary>The peers that are listed for a name itself.</summary>
    internal IEnumerable<string> PeersOf(string name) => Consumers[name.ToLowerInvariant()].Select(static consumer => consumer.Peer);

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name != Default, $"exported-services Name must be \"{Default}\"");
        for (int i = 0; i < Services?.Count; i++)
            Services[i].Validate($"Services[{i}]", problems);
    }
}

/// <summary>A service and who may use it.</summary>
public sealed partial class ExportedService : IDocument
{
    /// <summary>The service to export, or <c>*</c> for all services. It is required. The service <c>consul</c> is never exported.</summary>
    [Field(FieldStyle.Shown)] public string Name { get; internal set; } = "";

    /// <summary>Only Consul Enterprise has this; a value is accepted and has no effect.</summary>
    public string Namespace { get; internal set; } = "";

    /// <summary>The peers that may use the service. At least one is required.</summary>
    public IReadOnlyList<ServiceConsumer>? Consumers { get; internal set; }

    internal void Validate(string path, EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, $"{path}: service name cannot be empty");
        problems.AddIf(Consumers is null, $"{path}: must have at least one consumer");
        for (int i = 0; i < Consumers?.Count; i++)
            Consumers[i].Validate($"{path}.Consumers[{i}]: ", problems);
    }
}

/// <summary>A peer that may use a service.</summary>
public sealed partial class ServiceConsumer : IDocument
{
    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    public string Partition { get; internal set; } = "";

    /// <summary>The name of the peering, as this cluster knows it. The peering need not exist yet. <c>*</c> is refused.</summary>
    [Field(Alias = "peer_name")] public string Peer { get; internal set; } = "";

    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    public string SamenessGroup { get; internal set; } = "";

    internal void Validate(string prefix, EntryProblems problems)
    {
        problems.AddIf(HttpRules.CountOf(false, Partition, Peer, SamenessGroup) > 1, $"{prefix}must define at most one of Peer, Partition, or SamenessGroup");
        problems.AddIf(Peer == ServiceIntentions.Wildcard, $"{prefix}exporting to all peers (wildcard) is not supported");
        problems.AddIfEnterprise(Partition.Length > 0, prefix, "partitions are an enterprise-only feature");
        problems.AddIfEnterprise(SamenessGroup.Length > 0, prefix, "sameness-groups are an enterprise-only feature");
    }
}
