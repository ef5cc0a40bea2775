using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Consensus;

namespace Praetor.Api.Http.Watch;

/// <summary>Sends the events of one stream from the state of its request: a server's, or a view. Not thread-safe.</summary>
/// <param name="events">The stream.</param>
/// <param name="target">What it tells of.</param>
internal sealed class WatchLoop(WatchEvents events, WatchTarget target)
{
    /// <summary>Silence after which a comment is sent, so that both ends and all proxies know that the connection is alive.</summary>
    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(15);

    private WatchableQuery _awaited = target.Read;

    /// <summary>The index up to which the client knows everything; null before the first event.</summary>
    public long? Last { get; set; }

    /// <summary>Resolves the token again before each event. Optional: a view ends when its rights change.</summary>
    public ICallerResolver? Callers { get; init; }

    /// <summary>
    /// Sends the changes after the first index in place of the target, up to the second or another. Returns the index that it has reached,
    /// or null if the changes are not known. Optional.
    /// </summary>
    public Func<long, long, ValueTask<long?>>? SendChanges { get; set; }

    /// <summary>Sends the state, unless the client has an index.</summary>
    public async ValueTask BeginAsync(StateRoot root)
    {
        Last ??= await SendStateAsync(root, "state").ConfigureAwait(false);
        _awaited = AwaitedAfter(root);
    }

    /// <summary>Then sends each change until the client disconnects. While it waits, it keeps no state in memory.</summary>
    /// <exception cref="PermissionDeniedException">The token is deleted, or has lost the right to watch this.</exception>
    public async Task RunAsync()
    {
        while (!events.HasEnded)
            await SendNextAsync(Last!.Value).ConfigureAwait(false);
    }

    private async ValueTask SendNextAsync(long last)
    {
        QueryOptions options = events.Request.ReadOptions with { Index = last, Wait = s_heartbeat };
        StateRoot root = await BlockingQueryRunner.WaitAsync(events.Request, _awaited, options).ConfigureAwait(false);
        bool hasOtherRights = await HaveRightsChangedAsync().ConfigureAwait(false);
        long? reached = hasOtherRights ? null : await SendNewsAsync(root, last).ConfigureAwait(false);
        // What lies between is no longer kept, or was replaced: the client must begin anew.
        Last = reached ?? await SendStateAsync(root, "resync").ConfigureAwait(false);
        _awaited = AwaitedAfter(root);
    }

    private WatchableQuery AwaitedAfter(StateRoot root) =>
        Callers is null ? target.Read : TokenBoundRead.Of(target.Read, events.Request.Caller, root.Acl);

    private async ValueTask<long> SendStateAsync(StateRoot root, string kind)
    {
        using HeldState held = target.Hold(events.Request, root);
        // The rights may be as old as the root that has been replaced.
        if (!ReferenceEquals(held.Root, root))
            await HaveRightsChangedAsync().ConfigureAwait(false);
        await target.SendStateAsync(events, held.Root, kind).ConfigureAwait(false);
        return target.Read.IndexOf(held.Root);
    }

    /// <summary>Returns the index that the client has now; null if it cannot go on from its last one.</summary>
    private async ValueTask<long?> SendNewsAsync(StateRoot root, long last)
    {
        long index = target.Read.IndexOf(root);
        if (index < last)
            return null;
        if (index == last)
        {
            await events.SendCommentAsync().ConfigureAwait(false);
            return last;
        }

        if (SendChanges is not null)
            return await SendChanges(last, index).ConfigureAwait(false);
        return await target.TryWriteChangesAsync(events, root, last).ConfigureAwait(false) ? index : null;
    }

    /// <summary>Resolves the token again: nothing is sent with rights that it no longer has.</summary>
    private async ValueTask<bool> HaveRightsChangedAsync()
    {
        if (Callers is null)
            return false;
        ApiRequest request = events.Request;
        Authorizer before = request.Caller.Authorizer;
        request.Caller = await Callers.ResolveAsync(request.Token, request.Aborted).ConfigureAwait(false);
        return !before.HasSameRules(request.Caller.Authorizer);
    }
}
