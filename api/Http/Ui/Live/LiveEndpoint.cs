using System.Globalization;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Api.Http.Watch;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>
/// The stream behind the web UI (ui 2.1): rows of the wanted topics first, then those that change, at most four times a second. Thread-safe.
/// </summary>
/// <param name="otherwise">Whether a service may call another one if no intention decides.</param>
internal sealed class LiveEndpoint(IntentionDecision otherwise)
{
    private const int MaxTopics = 64;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250), s_longestPause = TimeSpan.FromSeconds(3);

    /// <summary>A page takes ten seconds of silence for a lost agent.</summary>
    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(4);

    /// <summary>A lost leader changes no state that could wake the stream.</summary>
    private static readonly TimeSpan s_leaderCheck = TimeSpan.FromSeconds(1);

    private readonly LiveCache _cache = new();
    private readonly SharedRoot _shared = new(s_pause);
    private bool _followsServer;

    /// <summary>GET /v1/internal/ui/live: Streams the rows of the web UI's pages, and their changes, as server-sent events.</summary>
    public void Map(RouteTable routes) => routes.Map("GET", "/v1/internal/ui/live", AnswerAsync, RouteRules.State, isStream: true);

    private async ValueTask AnswerAsync(ApiRequest request)
    {
        ServerRuntime server = request.Services.Runtime;
        if (!Interlocked.Exchange(ref _followsServer, true))
            server.StateReleased += _cache.Evict;
        var topics = new List<Reader>();
        foreach (string wanted in request.Query.All("topic"))
        {
            long seen = 0;
            int at = wanted.LastIndexOf('@');
            string name = at > 0 && long.TryParse(wanted.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out seen) ? wanted[..at] : wanted;
            // The name of a topic is a line of the answer.
            if (topics.Count == MaxTopics || name.Any(char.IsControl)
                || LiveTopics.Find(name, request.Services, otherwise) is not { } topic)
            {
                await request.RespondErrorAsync(400, topics.Count == MaxTopics ? $"More than {MaxTopics} topics" : $"Unknown topic: {wanted}").ConfigureAwait(false);
                return;
            }

            topics.Add(new Reader(topic) { Seen = name.Length < wanted.Length ? seen : 0 });
        }

        using var events = new WatchEvents(request);
        await events.StartAsync().ConfigureAwait(false);
        await RunAsync(request, server, topics, events).ConfigureAwait(false);
    }

    private async Task RunAsync(ApiRequest request, ServerRuntime server, List<Reader> readers, WatchEvents events)
    {
        WatchTicket? first = null;
        var others = new List<WatchTicket>();
        try
        {
            // Rows come and go with the rights of the caller, too.
            WatchTopic[] rights = [WatchTopic.Named(WatchKind.Token, request.Caller.AccessorId), WatchTopic.Table(WatchTable.AclPolicies), WatchTopic.Table(WatchTable.AclRoles)];
            foreach (WatchTopic watched in readers.SelectMany(static reader => reader.Topic.Watches).Concat(rights).Distinct())
            {
                if (first is null)
                    first = server.Watches.Register(watched);
                else
                    others.Add(server.Watches.Register(watched, first));
            }

            while (!events.HasEnded)
            {
                // A token that is gone ends the stream: the next connection gets the refusal.
                if (request.Services.Callers is { } callers)
                    request.Caller = await callers.ResolveAsync(request.Token, request.Aborted).ConfigureAwait(false);
                string leader = server.Status.LeaderAddress;
                (bool isBehind, long begun) = (false, request.Services.Time.GetTimestamp());
                foreach (Reader reader in readers)
                {
                    // The readers hold a state that is behind, or must go before the next one is loaded. The page connects again.
                    if (server.IsLoading || server.Freshness.IsAside)
                        return;
                    StateRoot newest = server.Root;
                    StateRoot root = !reader.Topic.IsRenderedWhole ? newest
                        : _shared.Take(newest, mayLag: reader.RootIndex > 0, request.Services.Time);
                    isBehind |= root.Index < newest.Index;
                    await SendAsync(reader, root, request, events).ConfigureAwait(false);
                }

                if (request.Query.Has("once"))
                    return;
                TimeSpan pause = PauseAfter(readers, request.Services.Time.GetElapsedTime(begun));
                await request.Services.Time.Delay(pause, request.Aborted).ConfigureAwait(false);
                if (!isBehind && !await HasNewsAsync(first!, leader, server, request).ConfigureAwait(false))
                    await events.SendCommentAsync().ConfigureAwait(false);
            }
        }
        catch (PermissionDeniedException)
        {
        }
        finally
        {
            foreach (WatchTicket ticket in others)
                ticket.Dispose();
            first?.Dispose();
        }
    }

    /// <summary>A stream whose rows are rendered whole rests four times as long as it has worked, to leave room for others.</summary>
    private static TimeSpan PauseAfter(List<Reader> readers, TimeSpan work) => readers.Exists(static each => each.Topic.IsRenderedWhole)
        ? TimeSpan.FromTicks(Math.Clamp(4 * work.Ticks, s_pause.Ticks, s_longestPause.Ticks))
        : s_pause;

    /// <summary>Waits for a change of the state or of the leader. False if it is time for a sign of life.</summary>
    private static async Task<bool> HasNewsAsync(WatchTicket ticket, string leader, ServerRuntime server, ApiRequest request)
    {
        for (TimeSpan waited = TimeSpan.Zero; waited < s_heartbeat; waited += s_leaderCheck)
        {
            if (await ticket.WaitAsync(s_leaderCheck, request.Aborted).ConfigureAwait(false) == WakeReason.Changed
                || server.Status.LeaderAddress != leader || server.IsLoading || server.Freshness.IsAside)
                return true;
        }

        return false;
    }

    private async ValueTask SendAsync(Reader reader, StateRoot root, ApiRequest request, WatchEvents events)
    {
        Authorizer rights = request.Caller.Authorizer;
        LiveTopic topic = reader.Topic;
        if (topic.Missing(rights) is { } missing)
        {
            if (reader.IsDenied)
                return;
            // With the right, the rows come again as a whole.
            (reader.IsDenied, reader.Rights, reader.Seen, reader.Value) = (true, null, 0, null);
            await RefuseAsync(topic, request.Lacks(missing).Text, root, events).ConfigureAwait(false);
            return;
        }

        reader.IsDenied = false;
        long index = Math.Max(topic.IndexOf(root), 1);
        try
        {
            if (topic.Columns.Length == 0)
                await SendValueAsync(reader, root, index, events).ConfigureAwait(false);
            else if (!reader.IsTooLong)
                await SendRowsAsync(reader, root, index, events).ConfigureAwait(false);
        }
        catch (TooManyRowsException tooMany)
        {
            reader.IsTooLong = true;
            await RefuseAsync(topic, tooMany.Message, root, events).ConfigureAwait(false);
        }
    }

    private static ValueTask RefuseAsync(LiveTopic topic, string reason, StateRoot root, WatchEvents events)
    {
        GoJsonWriter refusal = events.BeginData();
        refusal.BeginObject();
        refusal.Member("topic"u8, topic.Name);
        refusal.Member("error"u8, reason);
        refusal.EndObject();
        return events.SendAsync(root.ClientIndex, "denied");
    }

    private static ValueTask SendValueAsync(Reader reader, StateRoot root, long index, WatchEvents events)
    {
        byte[] value = reader.Topic.ValueOf(root.VisibleTo(events.Request.Caller.Authorizer))
            ?? System.Text.Encoding.ASCII.GetBytes(index.ToString(CultureInfo.InvariantCulture));
        if (reader.Value.AsSpan().SequenceEqual(value))
            return ValueTask.CompletedTask;
        reader.Value = value;
        GoJsonWriter json = events.BeginData();
        json.BeginObject();
        json.Name("value"u8);
        json.Raw(value);
        json.EndObject();
        return events.SendAsync(index, reader.Topic.Name);
    }

    private async ValueTask SendRowsAsync(Reader reader, StateRoot root, long index, WatchEvents events)
    {
        (ApiRequest request, LiveTopic topic) = (events.Request, reader.Topic);
        Authorizer rights = topic.RightsFor(request.Caller.Authorizer);
        bool hasRows = reader.Sent.TryGetTarget(out _);
        // After an eviction all rows are sent again, but not before they can have changed.
        if (!hasRows && ReferenceEquals(reader.Rights, rights) && reader.RootIndex == root.Index && topic is not ChangesTopic)
            return;
        // An open page needs only a difference, and its signs of life must not queue behind scans.
        RenderTurns turns = hasRows && !topic.IsRenderedWhole ? request.Services.Budgets.Lookups : request.Services.Budgets.Scans;
        (var written, bool differs) = (new WeakReference<LiveRows?>(null), false);
        await events.TrySendAsync(index, topic.Name, async () =>
        {
            await turns.RunAsync(request, Write).ConfigureAwait(false);
            return differs;
        }).ConfigureAwait(false);
        (reader.Sent, reader.Rights, reader.Seen, reader.RootIndex) = (written, rights, 0, root.Index);

        ValueTask Write()
        {
            LiveRows? sent = ReferenceEquals(reader.Rights, rights) && reader.Sent.TryGetTarget(out LiveRows? kept) ? kept
                : reader.Seen > 0 ? _cache.Find(topic, rights, reader.Seen)
                : null;
            LiveRows rows = _cache.Get(topic, root, rights, request.Services.Changes, request.Services.Time);
            _cache.KeepFor(reader, topic, rights, rows);
            written.SetTarget(rows);
            differs = LiveTopic.Differ(sent, rows);
            if (differs)
                events.SetRows(() => topic.EventOf(sent, rows), rows.Bytes);
            return ValueTask.CompletedTask;
        }
    }

    /// <summary>What one topic of one stream has sent.</summary>
    private sealed class Reader(LiveTopic topic)
    {
        public LiveTopic Topic { get; } = topic;

        /// <summary>Index of the last event that the client got before it connected again; 0 for none.</summary>
        public long Seen { get; set; }

        /// <summary>The cache keeps them alive.</summary>
        public WeakReference<LiveRows?> Sent { get; set; } = new(null);

        /// <summary>Index of the state that was last compared.</summary>
        public long RootIndex { get; set; }

        /// <summary>It is not tried again on this stream.</summary>
        public bool IsTooLong { get; set; }

        public Authorizer? Rights { get; set; }

        public byte[]? Value { get; set; }

        public bool IsDenied { get; set; }
    }
}
