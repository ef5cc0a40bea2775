using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;

namespace Praetor.Core.Views.Relaying;

/// <summary>
/// A server's part in the views of one other datacenter: it follows there what its agents follow here, and passes rows, rights and indexes
/// on as they come. A call with a barrier or new views is held until the other datacenter has answered. After each event, call
/// <see cref="Advance"/> and make the calls of <see cref="Upstream"/>. Pure; not thread-safe.
/// </summary>
public sealed class Relay
{
    /// <summary>A call is held for so long at most. An agent takes a call that needs more than a pulse for too large.</summary>
    public const int HoldMs = Publisher.PulseMs - 1000;

    private readonly RelayedFeeds _feeds;
    private readonly AgentStreams _streams;

    /// <summary>By agent: it has one such call under way.</summary>
    private readonly Dictionary<string, HeldCall> _held = new(StringComparer.Ordinal);
    private long _failedBarrier;
    private bool _mayRelease;

    /// <summary>Creates a relay without streams.</summary>
    /// <param name="budget">Limits the rows that it holds, together with those of other relays.</param>
    /// <param name="readRights">Decodes the rights that the other datacenter has sent.</param>
    /// <param name="newStream">Returns a number that others cannot guess.</param>
    /// <param name="isLocalToken">True for a token that is only valid in this datacenter.</param>
    /// <param name="pieceBytes">A longer view travels in pieces. The default follows the host.</param>
    public Relay(
        ViewBudget budget, Func<byte[], ViewRights> readRights, Func<ulong> newStream, Func<string, bool> isLocalToken,
        int? pieceBytes = null)
    {
        // An election in the other datacenter should not end the views of a whole fleet.
        Upstream = new Follower(budget, readRights, newStream) { IsRelay = true, PatienceMs = Publisher.PulseMs };
        _streams = new AgentStreams(_feeds = new RelayedFeeds(Upstream, isLocalToken), pieceBytes ?? HostShape.Current.ViewPieceBytes);
        _streams.OnPushed = subscriber => _feeds.CheckTokens(subscriber, _streams.Subscriptions);
    }

    /// <summary>Follows the other datacenter. Its owner carries its calls and answers, and does nothing else with it.</summary>
    public Follower Upstream { get; }

    /// <summary>Number of agents with a stream.</summary>
    public int Agents => _streams.Agents;

    /// <summary>Number of views of all agents.</summary>
    public int Views => _streams.Subscriptions.Count;

    /// <summary>True if it has nothing to keep.</summary>
    public bool IsEmpty => Agents == 0 && _held.Count == 0 && Upstream.Count == 0;

    /// <summary>True if <see cref="Advance"/> has left agents for its next call.</summary>
    public bool HasBacklog => _streams.HasBacklog || _mayRelease;

    /// <summary>Called for each view of an agent that is refused or ended.</summary>
    public Action<ViewEnd>? OnEnded { get => _streams.OnEnded; init => _streams.OnEnded = value; }

    /// <summary>Called for each stream whose agent does not keep up with pushes.</summary>
    public Action<StreamDrop>? OnDropped { get => _streams.OnDropped; init => _streams.OnDropped = value; }

    /// <summary>Moves to what has arrived, and answers the calls that it concerns. Call it before the others.</summary>
    /// <param name="nowMs">A monotonic clock.</param>
    /// <param name="now">The time, for the expiry of tokens.</param>
    /// <param name="maxAgents">Most waiting calls to answer, and most held ones.</param>
    public void Advance(long nowMs, DateTimeOffset now, int maxAgents = int.MaxValue)
    {
        (Progress there, ulong epoch) = (Upstream.Progress, Upstream.Epoch ?? 0);
        if (epoch != _streams.Now.Epoch || there.Index < _streams.Now.Index)
            _streams.CloseAll();
        _mayRelease |= _feeds.Advance(_streams.Subscriptions) || _failedBarrier != Upstream.FailedBarrier;
        (_failedBarrier, _feeds.Now) = (Upstream.FailedBarrier, now);
        var leader = new LeaderContact(there.Leader.IsKnown && !Upstream.IsDown, there.Leader.AgeMs + (nowMs - there.ReceivedMs));
        _streams.Now = new StreamsNow(epoch, there.Index, there.Tables, leader, nowMs, now);
        if (_mayRelease)
            _mayRelease = !ReleaseReady(maxAgents);
        _streams.AnswerDue(maxAgents);
    }

    /// <summary>Takes a call, and answers it now or later, exactly once.</summary>
    /// <param name="agent">Node id of the caller.</param>
    /// <param name="call">The call.</param>
    /// <param name="answer">Receives the answer. It must not call this object.</param>
    /// <param name="push">Null for an agent that polls. It must not call this object.</param>
    public void Take(string agent, ViewCall call, Action<byte[]> answer, PushDelivery? push = null)
    {
        bool isOfKnownStream = call.ResumeIndex is not null || _streams.Find(agent)?.Stream == call.Stream;
        if (!isOfKnownStream || (call.Barrier == BarrierKind.None && call.Follows.Count == 0))
        {
            Pass(agent, call, isConfirmed: false, answer, push);
            return;
        }

        if (_held.Remove(agent, out HeldCall? earlier))
            Refuse(earlier);
        var held = new HeldCall(call, answer, _streams.Now.NowMs + HoldMs);
        Ask(held);
        if (IsReady(held))
            Release(agent, held);
        else
            _held[agent] = held;
    }

    /// <summary>Takes a grant for the call that came with <paramref name="push"/>.</summary>
    public void Grant(string agent, PushDelivery push, byte credit) => _streams.Grant(agent, push, credit);

    /// <summary>Sends the pulses that are due, forgets silent streams and idle views, and ends holds that are too long.</summary>
    public void Tick()
    {
        _streams.Tick();
        Upstream.Tick(_streams.Now.NowMs);
        _mayRelease = _held.Count > 0;
    }

    /// <summary>Ends all streams and views. The agents resume, here or elsewhere.</summary>
    public void CloseAll()
    {
        foreach (HeldCall held in _held.Values)
            Refuse(held);
        _held.Clear();
        _streams.CloseAll();
        Upstream.EndAll(ViewEnd.Idle);
    }

    /// <summary>All calls that arrive before the follower's next one share its barrier.</summary>
    private void Ask(HeldCall held)
    {
        Unhold(held);
        foreach (FollowRequest follow in held.Call.Follows)
        {
            if (!held.Feeds.ContainsKey(follow.Id))
                held.Feeds[follow.Id] = _feeds.Hold(follow, _streams.Now.NowMs);
        }

        bool canAsk = held.Call.Barrier != BarrierKind.None && !Upstream.IsDown && Upstream.Count > 0;
        held.Barrier = canAsk ? Upstream.AskBarrier(held.Call.Barrier) : 0;
    }

    private bool IsReady(HeldCall held)
    {
        if (_streams.Now.NowMs >= held.UntilMs)
            return true;
        if (Math.Max(Upstream.Progress.Barrier, Upstream.FailedBarrier) < held.Barrier)
            return false;
        foreach (RelayedFeed feed in held.Feeds.Values)
        {
            if (!_feeds.IsSettled(feed))
                return false;
        }

        return true;
    }

    /// <summary>Returns false if it has left calls that may be ready.</summary>
    private bool ReleaseReady(int maxCalls)
    {
        foreach ((string agent, HeldCall held) in _held)
        {
            if (!IsReady(held))
                continue;
            // A restore has ended the follower's views. This agent learns of it from the epoch of its new stream.
            if (held.Call.ResumeIndex is not null && held.Feeds.Values.Any(static feed => feed.View.End == ViewEnd.Replaced))
            {
                Ask(held);
                continue;
            }

            if (maxCalls-- == 0)
                return false;
            _held.Remove(agent);
            Release(agent, held);
        }

        return true;
    }

    private void Release(string agent, HeldCall held)
    {
        _feeds.Offered = held.Feeds;
        Pass(agent, held.Call, Upstream.FailedBarrier < held.Barrier && Upstream.Progress.Barrier >= held.Barrier, held.Answer);
        _feeds.Offered = null;
        Unhold(held);
    }

    /// <summary>Before the first delivery of the other datacenter there is no stream to give.</summary>
    private void Pass(string agent, ViewCall call, bool isConfirmed, Action<byte[]> answer, PushDelivery? push = null)
    {
        if (_streams.Find(agent) is { } subscriber)
            _feeds.CheckTokens(subscriber, _streams.Subscriptions);
        if (_streams.Now.Index == 0)
            answer([]);
        else
            _streams.Take(agent, call, isConfirmed, answer, push);
    }

    private void Refuse(HeldCall held)
    {
        Unhold(held);
        held.Answer([]);
    }

    private void Unhold(HeldCall held)
    {
        foreach (RelayedFeed feed in held.Feeds.Values)
            _feeds.Unhold(feed);
        held.Feeds.Clear();
    }

    private sealed record HeldCall(ViewCall Call, Action<byte[]> Answer, long UntilMs)
    {
        /// <summary>The feeds that it asks for, by the agent's numbers.</summary>
        public Dictionary<int, RelayedFeed> Feeds { get; } = [];

        /// <summary>Number of the follower's barrier that confirms it; 0 if none can.</summary>
        public long Barrier { get; set; }
    }
}
