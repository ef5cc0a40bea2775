namespace Praetor.Core.State.Catalog;

/// <summary>
/// An instance with its node and all checks that affect it: node checks first, then its own, each sorted by lower-case check id.
/// </summary>
public sealed record ServiceInstance(NodeRecord Node, ServiceRecord Service, CheckRecord[] Checks)
{
    /// <summary>True if no check of the instance or its node is critical.</summary>
    public bool NotCritical { get; } = !Array.Exists(Checks, static c => c.Status == CheckStatus.Critical);

    /// <summary>True if all checks of the instance and its node are passing, or there are none.</summary>
    public bool AllPassing { get; } = Array.TrueForAll(Checks, static c => c.Status == CheckStatus.Passing);
}

/// <summary>
/// All instances of a service, or all its mesh endpoints, at one index, sorted by (lower-case node, lower-case service id). Immutable: any
/// change to an instance, its checks or its node creates a new object. Data derived only from this object (a rendered answer, a DNS
/// message) can be stored in <see cref="Derived"/> and needs no invalidation.
/// </summary>
public sealed class ServiceView(long index, long indexWithoutChecks, ServiceInstance[] instances)
{
    /// <summary>X-Consul-Index of this service.</summary>
    public long Index { get; } = index;

    /// <summary>X-Consul-Index for answers without checks, which ignores changes of checks.</summary>
    public long IndexWithoutChecks { get; } = indexWithoutChecks;

    /// <summary>The instances.</summary>
    public ServiceInstance[] Instances { get; } = instances;

    /// <summary>The name that all instances have; null if there are several, which differ in upper and lower case, or none.</summary>
    internal string? CommonName => field ??= Instances.Length > 0 && Array.TrueForAll(Instances, instance => instance.Service.Name == Instances[0].Service.Name) ? Instances[0].Service.Name : null;

    /// <summary>Result of <see cref="CatalogTables.InstancesOwnAllChecks"/>; null until it is asked.</summary>
    internal bool? OwnsAllChecks { get; set; }

    /// <summary>Answers derived only from this view. Bounded and thread-safe.</summary>
    public DerivedAnswers Derived { get; } = new();
}

/// <summary>A node with its services and checks at one index.</summary>
public sealed record NodeView(NodeRecord Node, IReadOnlyList<ServiceRecord> Services, IReadOnlyList<CheckRecord> Checks);
