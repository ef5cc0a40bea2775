using Praetor.Core.State;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Dns.Lookups;

/// <summary>Provides the state for answers, and its age. All functions are called on any thread and must not block. Thread-safe.</summary>
/// <param name="root">Returns the newest local state; called once per query.</param>
/// <param name="knowsLeader">True while a leader is known; called for names that are not found.</param>
public sealed class DnsState(Func<StateRoot> root, Func<bool> knowsLeader)
{
    /// <summary>The newest local state.</summary>
    public StateRoot Root => root();

    /// <summary>True while a leader is known.</summary>
    public bool KnowsLeader => knowsLeader();

    /// <summary>Resolves tokens; null while access control is off.</summary>
    public ICallerResolver? Callers { get; init; }

    /// <summary>The age of the state: the time since it was known to be a leader's.</summary>
    public Func<TimeSpan> SinceLeader { get; init; } = static () => TimeSpan.Zero;

    /// <summary>False after the start until a leader is known and the log is applied. The age of the state is unknown until then.</summary>
    public Func<bool> HasHadLeader { get; init; } = static () => true;

    /// <summary>True while the server loads a snapshot in place of its state, or is set aside.</summary>
    public Func<bool> HasNoState { get; init; } = static () => false;

    /// <summary>Answers questions about other datacenters; null if there are none.</summary>
    internal IOtherDatacenters? Others { get; init; }

    /// <summary>Null for questions that another agent has passed on, which are not passed on again.</summary>
    internal IDnsStandIn? StandIn { get; init; }

    /// <summary>Runs prepared queries in other datacenters; null if there are none.</summary>
    internal QueryFailover? Failover { get; init; }

    /// <summary>True if <see cref="Root"/> is as new as the leader's state.</summary>
    public Func<bool> IsFresh { get; init; } = static () => true;

    /// <summary>
    /// Returns a state at least as new as the leader's current one. Throws <see cref="Praetor.Runtime.Server.NoLeaderException"/> without a
    /// leader.
    /// </summary>
    public Func<CancellationToken, ValueTask<StateRoot>> ReadFreshAsync { get; init; } = _ => ValueTask.FromResult(root());
}
