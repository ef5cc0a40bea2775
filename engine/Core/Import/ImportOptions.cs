using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Core.Import;

/// <summary>The cluster that a snapshot of Consul's is imported into. The defaults are for reading one without a cluster.</summary>
public sealed record ImportOptions
{
    /// <summary>Its datacenter. A snapshot of another one is refused. Empty accepts any.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>A datacenter in the snapshot that is renamed to <see cref="Datacenter"/>. Optional.</summary>
    public string FromDatacenter { get; init; } = "";

    /// <summary>True to import although <see cref="ImportReport.MeaningLost"/> has objects. Reading alone never stops for them.</summary>
    public bool AcceptsLosses { get; init; } = true;

    /// <summary>True if Consul's servers and agents become its own, in place.</summary>
    public bool IsMove { get; init; }

    /// <summary>Its access control, which stays if the snapshot has none.</summary>
    public AclTables Acl { get; init; } = AclTables.Empty;

    /// <summary>Its <c>MinQuorum</c> of autopilot. It describes these servers, so it stays unless it is 0.</summary>
    public ulong MinQuorum { get; init; }

    /// <summary>Nodes of agents are kept until this time without a member in gossip. Null leaves their checks as they are.</summary>
    public DateTimeOffset? AgentsDueBy { get; init; }

    /// <summary>
    /// For the last import of a switch: the nodes that the operator has given up, in any case of letters. The agents of all others are
    /// expected at once.
    /// </summary>
    public IReadOnlyCollection<string>? GivenUp { get; init; }

    /// <summary>Keys that have a lock-delay in Consul. They get the longest one, unless <see cref="Earlier"/> knows their holder.</summary>
    public IReadOnlyList<byte[]> DelayedKeys { get; init; } = [];

    /// <summary>An import from moments ago. A key whose holder has ended since then gets that session's lock-delay. Optional.</summary>
    public StateRoot? Earlier { get; init; }

    /// <summary>Limit of the estimated memory for everything except keys, which are streamed.</summary>
    public long MaxMemoryBytes { get; init; } = long.MaxValue;
}
