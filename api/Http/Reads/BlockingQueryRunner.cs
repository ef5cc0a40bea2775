using System.Text.RegularExpressions;
using Praetor.Api.Http.Fairness;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Server;
using Praetor.Runtime.Tracing;
using Praetor.Runtime.Watches;

namespace Praetor.Api.Http.Reads;

/// <summary>Executes blocking queries (http-core 2.1, 2.2). Stateless.</summary>
internal static class BlockingQueryRunner
{
    private const int MaxInterruptions = 32;

    /// <summary>A query with an index from before a restore waits so long, so that a client that keeps it cannot spin.</summary>
    private static readonly TimeSpan s_replacedIndexWait = TimeSpan.FromSeconds(1);

    /// <summary>Answers a query.</summary>
    public static async ValueTask AnswerAsync(ApiRequest request, BlockingQuery query, QueryOptions options)
    {
        if (options.Index > 0 && MustLeaveLoop(query, request.State.Root))
            await Task.Yield();
        if (IsTooStale(request, options) && query.EffectiveConsistencyHeader)
            options = options with { Consistency = ReadConsistency.Default };
        // Checks the right to read before the wait, so that a caller without it is refused at once.
        if (options.Index > 0 && !ReferenceEquals(request.Caller.Authorizer, Authorizer.Everything))
            await query.VisibleAsync(request.State.Root, request).ConfigureAwait(false);
        StateRoot root = await ReadAsync(request, query, options).ConfigureAwait(false);
        if (IsTooStale(request, options) && query.EffectiveConsistencyHeader)
        {
            options = options with { Consistency = ReadConsistency.Default };
            root = await request.ConfirmedAfter(request.State.ReadAsync(options.Consistency, request.Aborted)).ConfigureAwait(false);
        }

        if (MustLeaveLoop(query, root))
            await Task.Yield();
        // What is hidden counts for the index: with a lower one, a caller who does not see it would be answered at once again and again.
        long index = query.IndexOf(root);
        await SendAsync(request, query, options, await query.VisibleAsync(root, request).ConfigureAwait(false), index).ConfigureAwait(false);
    }

    private static bool MustLeaveLoop(WatchableQuery query, StateRoot root) => !query.IsQuick(root) && EventLoop.Current is not null;

    /// <summary>True if the local state is older than the client accepts, so that the leader must be asked (http-core 3).</summary>
    public static bool IsTooStale(ApiRequest request, QueryOptions options) =>
        options is { Consistency: ReadConsistency.Stale, MaxStale.Ticks: > 0 } && request.State.SinceLeaderContact > options.MaxStale;

    /// <summary>Returns the first root with a result above the requested index, or the root at the end of the wait.</summary>
    /// <remarks>After a wait it confirms the caller, and throws as <see cref="ApiRequest.ConfirmCallerAsync"/> does.</remarks>
    public static ValueTask<StateRoot> ReadAsync(ApiRequest request, WatchableQuery query, QueryOptions options)
    {
        ValueTask<StateRoot> reading = request.ConfirmedAfter(request.State.ReadAsync(options.Consistency, default));
        return reading.IsCompletedSuccessfully ? ReadFrom(reading.Result, request, query, options)
            : ReadLaterAsync(reading, request, query, options);
    }

    private static async ValueTask<StateRoot> ReadLaterAsync(
        ValueTask<StateRoot> reading, ApiRequest request, WatchableQuery query, QueryOptions options)
    {
        StateRoot root = await reading.ConfigureAwait(false);
        // The wait must not keep this state in memory.
        reading = default;
        return await ReadFrom(root, request, query, options).ConfigureAwait(false);
    }

    private static ValueTask<StateRoot> ReadFrom(StateRoot root, ApiRequest request, WatchableQuery query, QueryOptions options)
    {
        if (options.Index == 0)
            return new(root);
        return request.Interrupted is null
            ? WaitFrom(root, request, query, new QueryWait(options.Index), options.Consistency, LimitOf(request, options))
            : ResumeAsync(root, request, query, options.Consistency);
    }

    private static ValueTask<StateRoot> WaitFrom(
        StateRoot root, ApiRequest request, WatchableQuery query, QueryWait first, ReadConsistency consistency, TimeSpan limit)
    {
        QuerySight sight = SightOf(query, root);
        if (After(first, sight, query, root) is not { } wait)
            return new(root);
        if (sight.Shown < wait.Asked)
            request.LeastIndex = Math.Max(request.LeastIndex, wait.LeastIndex(WithRights(sight, request, root)));
        if (wait.TakenBackAt(sight) is not null && limit > s_replacedIndexWait)
            limit = s_replacedIndexWait;
        WatchableQuery awaited = request.HasChangingRights ? TokenBoundRead.Of(query, request.Caller, root.Acl) : query;
        ValueTask<StateRoot> waiting = WaitAsync(request, awaited, wait, consistency, limit, isQuery: true);
        return request.HasChangingRights ? ConfirmAfterAsync(waiting, request) : waiting;
    }

    /// <summary>Goes on with a wait if the new rights show what the old ones did.</summary>
    private static async ValueTask<StateRoot> ResumeAsync(
        StateRoot root, ApiRequest request, WatchableQuery query, ReadConsistency consistency)
    {
        InterruptedWait interrupted = request.Interrupted!;
        (QueryWait wait, TimeSpan left) = interrupted;
        await Task.Yield();
        bool isSame = interrupted.OldRights?.HasSameRules(request.Caller.Authorizer) == true;
        ulong? now = isSame || interrupted.Seen is null ? null : await query.SeenAsync(root, request).ConfigureAwait(false);
        request.Interrupted = null;
        if (!isSame && wait.AfterRights(WithRights(SightOf(query, root), request, root), interrupted.Seen, now) is { } least)
        {
            request.LeastIndex = least;
            return root;
        }

        // A request that was repeated too often ends as at its time-out.
        TimeSpan limit = ++request.Interruptions < MaxInterruptions ? left : TimeSpan.Zero;
        ValueTask<StateRoot> waiting = WaitFrom(root, request, query, wait, consistency, limit);
        // The wait must not keep this state in memory.
        root = null!;
        return await waiting.ConfigureAwait(false);
    }

    /// <summary>Notes what the old rights have shown, and lets the request be repeated.</summary>
    /// <exception cref="RightsChangedException">Always.</exception>
    private static async ValueTask<StateRoot> InterruptAsync(ApiRequest request, WatchableQuery query, StateRoot root)
    {
        await Task.Yield();
        request.Interrupted = request.Interrupted! with { OldRights = request.Caller.Authorizer };
        // A view cannot tell yet whether the rules differ.
        if (!request.HasChangingRights || await request.HasOtherRulesAsync().ConfigureAwait(false))
            request.Interrupted = request.Interrupted with { Seen = await query.SeenAsync(root, request).ConfigureAwait(false) };
        throw new RightsChangedException();
    }

    /// <summary>Resolves the token again after a wait. No write here tells of a token that only the primary datacenter has.</summary>
    private static async ValueTask<StateRoot> ConfirmAfterAsync(ValueTask<StateRoot> waiting, ApiRequest request)
    {
        StateRoot root = await waiting.ConfigureAwait(false);
        try
        {
            await request.ConfirmCallerAsync().ConfigureAwait(false);
            return root;
        }
        catch (RightsChangedException)
        {
            request.Interrupted = InterruptedWait.Over(request.ReadOptions.Index);
            throw;
        }
    }

    private static TimeSpan LimitOf(ApiRequest request, QueryOptions options) => options.Wait + request.Services.NextJitter(options.Wait);

    /// <summary>
    /// Waits until <see cref="QueryWait"/> ends the query, the time is up, or <see cref="WatchHub"/> releases all waits.
    /// Throws <see cref="OperationCanceledException"/> if the client disconnects.
    /// </summary>
    public static ValueTask<StateRoot> WaitAsync(ApiRequest request, WatchableQuery query, QueryOptions options) =>
        WaitAsync(request, query, new QueryWait(options.Index), options.Consistency, LimitOf(request, options), isQuery: false);

    private static QuerySight SightOf(WatchableQuery query, StateRoot root) => new(query.IndexOf(root), root.ClientIndex, root.RestoredAt);

    private static QuerySight WithRights(QuerySight sight, ApiRequest request, StateRoot root) =>
        sight with { RightsIndex = request.State.RightsIndexOf(request.Caller, root) };

    private static QueryWait? After(QueryWait wait, QuerySight sight, WatchableQuery query, StateRoot root) =>
        wait.After(sight, wait.NeedsContent(sight) ? query.ContentOf(root) : null);

    /// <summary>Every waiting query holds these arguments and variables, so keep them few and small.</summary>
    private static async ValueTask<StateRoot> WaitAsync(
        ApiRequest request, WatchableQuery query, QueryWait wait, ReadConsistency consistency, TimeSpan limit, bool isQuery)
    {
        using TraceSpan? span = TraceSpan.Current?.Child("wait for change");
        (TimeProvider time, IReadState state) = (request.Services.Time, request.State);
        long started = time.GetTimestamp();
        try
        {
            // Register first and then read the root again, so that no change is missed.
            using WatchedTopics watched = WatchedTopics.Register(state.Watches, query, state.Root);
            while (true)
            {
                if (MustLeaveLoop(query, state.Root))
                    await Task.Yield();
                // Not used after an await, or each wait would keep a whole old state in memory.
                StateRoot root = state.Root;
                if (isQuery && query is TokenBoundRead bound && bound.HasChanged(root.Acl))
                    break;
                if (After(wait, SightOf(query, root), query, root) is not { } goesOn)
                    return root;
                wait = goesOn;
                if (time.GetElapsedTime(started) < limit && watched.Renew(state.Watches, query, root))
                    continue;
                // The leader or the stream of a view may have been lost before this wait was registered.
                if (consistency == ReadConsistency.Default && state.NeedsConfirmation(consistency))
                    await state.ReadAsync(consistency, request.Aborted).ConfigureAwait(false);
                TimeSpan remaining = limit - time.GetElapsedTime(started);
                WakeReason reason = WakeReason.TimedOut;
                if (remaining > TimeSpan.Zero && !state.IsAside)
                {
                    using (isQuery ? request.Park() : default)
                        reason = await watched.WaitAsync(remaining, request.Aborted).ConfigureAwait(false);
                }

                // The request of a server that stands aside is repeated at another one.
                if (state.IsAside || (reason == WakeReason.Leaderless && consistency != ReadConsistency.Stale && !state.KnowsLeader))
                    throw new NoLeaderException();
                if (state.NeedsConfirmation(consistency))
                    await state.ReadAsync(consistency, request.Aborted).ConfigureAwait(false);
                if (reason is WakeReason.TimedOut or WakeReason.Released)
                    return state.Root;
            }
        }
        catch (Exception) when (isQuery && state.RootOfOldRights is not null)
        {
            // The view has ended.
        }

        request.Interrupted = new InterruptedWait(wait, limit - time.GetElapsedTime(started));
        return await InterruptAsync(request, query, state.RootOfOldRights ?? state.Root).ConfigureAwait(false);
    }

    private static ValueTask SendAsync(ApiRequest request, BlockingQuery query, QueryOptions options, StateRoot root, long index)
    {
        using WorkTimer work = request.Bill.Measure();
        if (EventLoop.Current is not null)
        {
            return request.Streaming != Streaming.Wanted && RenderedAnswer.ReadyOf(query, root, request) is { } ready
                ? SendAsync(request, query, options, root, index, ready, isReused: true)
                : request.OnPoolAsync(
                    static (request, read) => SendAsync(request, read.query, read.options, read.root, read.index),
                    (query, options, root, index));
        }

        return query.TurnsOf(request).AreTaken && RenderedAnswer.ReadyOf(query, root, request) is { } kept
            ? SendAsync(request, query, options, root, index, kept, isReused: true)
            : QueueAsync(request, query, options, root, index);
    }

    /// <summary>A method of its own, so that a ready answer allocates no closure.</summary>
    private static ValueTask QueueAsync(ApiRequest request, BlockingQuery query, QueryOptions options, StateRoot root, long index) =>
        query.TurnsOf(request).RunAsync(request, () => RenderAsync(request, query, options, root, index));

    private static ValueTask RenderAsync(ApiRequest request, BlockingQuery query, QueryOptions options, StateRoot root, long index)
    {
        // A pass that takes more than its turn covers needs room first, and should be made only once.
        long passBytes = query.PassBytes(root);
        bool isLarge = passBytes > HostShape.Current.WholeListBytes && RenderedAnswer.ReadyOf(query, root, request) is null;
        if (isLarge && query.Shared(root) is null)
            return SendLongAsync(request, query, options, root, index);
        try
        {
            RenderedAnswer answer;
            bool isReused;
            using (isLarge ? request.HoldStream(passBytes) : null)
                answer = RenderedAnswer.Of(query, root, request, out _, out isReused);
            return SendAsync(request, query, options, root, index, answer, isReused);
        }
        catch (RegexMatchTimeoutException)
        {
            return SendInTurnAsync(request, query, options, root, index);
        }
    }

    private static async ValueTask SendInTurnAsync(ApiRequest request, BlockingQuery query, QueryOptions options, StateRoot root, long index)
    {
        RenderedAnswer answer = await RenderedAnswer.InTurnAsync(query, root, request).ConfigureAwait(false);
        await SendAsync(request, query, options, root, index, answer, isReused: false).ConfigureAwait(false);
    }

    private static ValueTask SendAsync(
        ApiRequest request, BlockingQuery query, QueryOptions options, StateRoot root, long index, RenderedAnswer answer, bool isReused)
    {
        bool hadNoRoom = request.Streaming == Streaming.Wanted && answer.Outcome == ReadOutcome.Found;
        if (answer.Outcome == ReadOutcome.TooLong || (hadNoRoom && query.Rows(root) is not null))
            return SendLongAsync(request, query, options, root, index);
        SetHeaders(request, query, options, root, index, isReused);
        if (answer.Outcome.Text is { } text)
            return request.RespondErrorAsync(answer.Outcome.Status, text);
        if (answer.Outcome.Status != 200)
            return request.RespondStatusAsync(answer.Outcome.Status);
        if (answer.Body.Length > UnreadAnswers.ShortBytes)
            request.OfferStream();
        return answer.SendAsync(request);
    }

    private static async ValueTask SendLongAsync(ApiRequest request, BlockingQuery query, QueryOptions options, StateRoot root, long index)
    {
        request.ExpectLargeAnswer();
        var list = new LongList(request, query, root);
        using StreamedJson body = request.StreamJson();
        body.HoldRoom(list.HeldBytes);
        await list.PrepareAsync().ConfigureAwait(false);
        SetHeaders(request, query, options, root, index, isReused: false);
        while (list.WritePiece(body.Json, body.Piece, StreamedJson.PieceBytes))
            await body.FlushIfFullAsync().ConfigureAwait(false);
        await body.EndAsync().ConfigureAwait(false);
    }

    private static void SetHeaders(ApiRequest request, BlockingQuery query, QueryOptions options, StateRoot root, long index, bool isReused)
    {
        request.SetMetadata(index, options, query.EffectiveConsistencyHeader);
        if (query.Cacheable && options.Cached)
            request.SetCacheHeaders(request.State.CacheAge(isReused));
        if (root.Viewer is { HasHidden: true })
            request.SetFilteredHeader();
    }
}
