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

/// <summary>A node with its services and checks at one index.</summary>
public sealed record NodeView(NodeRecord Node, IReadOnlyList<ServiceRecord> Services, IReadOnlyList<CheckRecord> Checks);
