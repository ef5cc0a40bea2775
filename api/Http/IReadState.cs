using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Api.Http;

/// <summary>The state that a read is answered from: all of a server's, or one view of a client agent.</summary>
internal interface IReadState
{
    /// <summary>The newest state.</summary>
    StateRoot Root { get; }

    /// <summary>The index of the keys when the state last got a delivery. In a view, that of the root rises without one.</summary>
    long KeysIndexAtDelivery => Root.Kv.TableIndex;

    /// <summary>Wakes blocking queries.</summary>
    WatchHub Watches { get; }

    /// <summary>True while a leader is known.</summary>
    bool KnowsLeader { get; }

    /// <summary>Time since the state was known to be a leader's.</summary>
    TimeSpan SinceLeaderContact { get; }

    /// <summary>True while other servers answer in place of this one. No query may wait here.</summary>
    bool IsAside => false;

    /// <summary>Of a view that has ended for its rights, the last state. Otherwise null.</summary>
    StateRoot? RootOfOldRights => null;

    /// <summary>Returns <see cref="QuerySight.RightsIndex"/>.</summary>
    long RightsIndexOf(Caller caller, StateRoot root) => 0;

    /// <summary>Returns a state that satisfies the consistency.</summary>
    ValueTask<StateRoot> ReadAsync(ReadConsistency consistency, CancellationToken cancellation);

    /// <summary>Keeps the values of a root for an answer that may be read slowly. It may return a newer root.</summary>
    HeldState Hold(StateRoot root) => new(root);

    /// <summary>True if a blocking query that wakes must <see cref="ReadAsync"/> again.</summary>
    bool NeedsConfirmation(ReadConsistency consistency);

    /// <summary>The age of an answer to <c>?cached</c> if it is a hit; null for a miss.</summary>
    /// <param name="isReused">True if its body was rendered for an earlier request.</param>
    TimeSpan? CacheAge(bool isReused);
}

/// <summary>The state of a server.</summary>
internal sealed class ServerState(ServerRuntime server) : IReadState
{
    public StateRoot Root => server.Root;

    public WatchHub Watches => server.Watches;

    public bool KnowsLeader => server.Freshness.Contact.IsKnown;

    public TimeSpan SinceLeaderContact => server.Freshness.Age;

    public bool IsAside => server.Freshness.IsAside;

    /// <summary>The indexes of whole tables, because a deleted policy or role leaves none of its own.</summary>
    public long RightsIndexOf(Caller caller, StateRoot root) => root.Acl.FindToken(caller.AccessorId) is { } token
        ? Math.Max(token.ModifyIndex, Math.Max(root.Acl.Policies.Index, root.Acl.Roles.Index))
        : 0;

    public ValueTask<StateRoot> ReadAsync(ReadConsistency consistency, CancellationToken cancellation) =>
        server.ReadAsync(consistency, cancellation);

    public HeldState Hold(StateRoot root) => server.Hold(root);

    public bool NeedsConfirmation(ReadConsistency consistency) =>
        consistency == ReadConsistency.Consistent || (consistency == ReadConsistency.Default && !KnowsLeader) || server.IsLoading;

    public TimeSpan? CacheAge(bool isReused) => isReused ? TimeSpan.Zero : null;
}
