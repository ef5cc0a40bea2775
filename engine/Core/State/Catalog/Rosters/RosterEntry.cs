using System.Runtime.CompilerServices;

namespace Praetor.Core.State.Catalog.Rosters;

/// <summary>What is known of an instance without reading a row.</summary>
[Flags]
internal enum InstanceFacts : byte
{
    None = 0,
    NotPassing = 1,
    Critical = 2,

    /// <summary>Its service name is not <see cref="Roster.UsualName"/>, if only in case.</summary>
    OtherName = 4,

    /// <summary>It spells its node otherwise than its key does.</summary>
    OtherNodeSpelling = 8,

    /// <summary>Its id is not ASCII. It may share the checks of a similar id, which change without a change of its group.</summary>
    LooseChecks = 16,
}

/// <summary>
/// An instance as the version ids of its rows. Equal entries have equal rows, in any roster of the process, so an entry is the key for
/// what is made from them. It keeps no row alive: only a view whose roster has it can read it. The default is no instance.
/// </summary>
public readonly struct RosterEntry : IEquatable<RosterEntry>
{
    /// <summary>The versions of the checks, or a <see cref="Computed"/> instance.</summary>
    private readonly object? _rest;

    internal RosterEntry(long nodeVersion, long serviceVersion, long[] checkVersions, InstanceFacts facts) =>
        (NodeVersion, ServiceVersion, _rest, Facts) = (nodeVersion, serviceVersion, checkVersions, facts);

    internal RosterEntry(ServiceInstance computed)
    {
        _rest = computed;
        foreach (CheckRecord check in computed.Checks)
            Facts |= FactsOf(check.Status);
    }

    /// <summary>False for the default.</summary>
    public bool Exists => _rest is not null;

    /// <summary>True if no check of the instance or its node is critical.</summary>
    public bool NotCritical => !Has(InstanceFacts.Critical);

    /// <summary>True if all checks of the instance and its node are passing, or there are none.</summary>
    public bool AllPassing => !Has(InstanceFacts.NotPassing);

    /// <summary>False in the rare case that its checks may change although the entry stays equal.</summary>
    public bool NamesItsChecks => !Has(InstanceFacts.LooseChecks);

    internal long NodeVersion { get; }

    internal long ServiceVersion { get; }

    /// <summary>Those of the node first. To read them, ask <see cref="ServiceView.CheckVersionsOf"/>.</summary>
    internal ReadOnlySpan<long> CheckVersions => ServiceVersion == 0 ? [] : (long[])_rest!;

    /// <summary>An instance that no catalog has in this form, such as a gateway with a further address. It has no versions.</summary>
    internal ServiceInstance? Computed => _rest as ServiceInstance;

    internal InstanceFacts Facts { get; }

    /// <summary>True if both have the same rows.</summary>
    public static bool operator ==(RosterEntry one, RosterEntry other) => one.Equals(other);

    /// <summary>True if a row differs.</summary>
    public static bool operator !=(RosterEntry one, RosterEntry other) => !one.Equals(other);

    /// <summary>True if at most the checks differ.</summary>
    public bool EqualsWithoutChecks(RosterEntry other) =>
        ServiceVersion == other.ServiceVersion && NodeVersion == other.NodeVersion && (ServiceVersion != 0 || _rest == other._rest);

    /// <inheritdoc/>
    public bool Equals(RosterEntry other) =>
        EqualsWithoutChecks(other) && (_rest == other._rest || CheckVersions.SequenceEqual(other.CheckVersions));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is RosterEntry other && Equals(other);

    /// <summary>It also suits <see cref="EqualsWithoutChecks"/>.</summary>
    public override int GetHashCode() => ServiceVersion != 0 ? ServiceVersion.GetHashCode() : RuntimeHelpers.GetHashCode(_rest);

    internal static InstanceFacts FactsOf(string status) => status switch
    {
        CheckStatus.Passing => InstanceFacts.None,
        CheckStatus.Critical => InstanceFacts.NotPassing | InstanceFacts.Critical,
        _ => InstanceFacts.NotPassing,
    };

    internal bool Has(InstanceFacts fact) => (Facts & fact) != 0;
}
