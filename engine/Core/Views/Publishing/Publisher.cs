using System.Buffers;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;

namespace Praetor.Core.Views.Publishing;

/// <summary>What a publisher needs to know of the present.</summary>
/// <param name="Root">The server's newest state.</param>
/// <param name="ClusterId">Id of its cluster.</param>
/// <param name="Leader">What it knows of the leader.</param>
/// <param name="NowMs">A monotonic clock.</param>
/// <param name="Now">The time, for the expiry of tokens.</param>
public readonly record struct ServerNow(StateRoot Root, string ClusterId, LeaderContact Leader, long NowMs, DateTimeOffset Now);

/// <summary>
/// A server's end of the streams of all agents. It finds changes by comparing two states, so no command has to report them, and a step may
/// span any number of batches. Pure; not thread-safe.
/// </summary>
/// <param name="values">The values of keys.</param>
/// <param name="rightsOf">Resolves a token from the server's newest state; null if it is refused.</param>
public sealed class Publisher(IRecordHeap values, Func<string, ViewRights?> rightsOf)
{
    /// <summary>Most views of one agent.</summary>
    public const int MaxViewsOfAgent = 4096;

    /// <summary>Most encoded bytes of one view.</summary>
    public const int MaxViewBytes = 16 * 1024 * 1024;

    /// <summary>An idle stream gets a delivery after half of this time at the earliest, and after all of it at the latest.</summary>
    public const int PulseMs = 4000;

    /// <summary>A stream without a call for so long is forgotten.</summary>
    public const int SilenceMs = 20_000;

    private const int MaxAgents = 100_000;
    private const int MaxViews = 2_000_000;

    /// <summary>Views beyond so many bytes of one delivery must ask again. With one more view, it still fits into a frame.</summary>
    private const int DeliveryBytes = 4 * 1024 * 1024;

    private const int KeptBufferBytes = 64 * 1024;

    private readonly Dictionary<string, Subscriber> _subscribers = new(StringComparer.Ordinal);
    private readonly Subscriptions _subscriptions = new(values, rightsOf);
    private readonly SnapshotCache _snapshots = new();
    private ArrayBufferWriter<byte> _output = new();
    private ArrayBufferWriter<byte> _rows = new();
    private ServerNow _now = new(StateRoot.Empty, "", default, 0, default);
    private TableIndexes _tables = TableIndexes.None;

    /// <summary>Number of agents with a stream.</summary>
    public int Agents => _subscribers.Count;

    /// <summary>Number of views of all agents.</summary>
    public int Views => _subscriptions.Count;

    /// <summary>Number of topics that are followed, counted once for each set of rights.</summary>
    public int Feeds => _subscriptions.FeedCount;

    /// <summary>True if <see cref="Advance"/> has left agents for its next call.</summary>
    public bool HasBacklog => _subscriptions.Woken.Count > 0;

    /// <summary>Called for each view that this server refuses or ends.</summary>
    public Action<ViewEnd>? OnEnded { get; init; }

    /// <summary>Moves to the present, and answers the waiting calls of the agents that it concerns. Call it before the others.</summary>
    /// <param name="now">The present.</param>
    /// <param name="maxAgents">Further agents keep their places in the queue, and then get all changes until that time at once.</param>
    public void Advance(ServerNow now, int maxAgents = int.MaxValue)
    {
        ServerNow before = _now;
        _now = now;
        if (EpochOf(before) != EpochOf(now))
            CloseAll();
        if (!ReferenceEquals(before.Root, now.Root))
        {
            _tables = TableIndexes.Of(now.Root);
            _subscriptions.Advance(before.Root, now.Root);
        }

        while (maxAgents-- > 0 && _subscriptions.Woken.TryDequeue(out Subscriber? next))
        {
            if (next.Due.Count > 0)
                AnswerWaiting(next);
        }
    }

    /// <summary>Takes a call, and answers it now or later, exactly once.</summary>
    /// <param name="agent">Node id of the caller.</param>
    /// <param name="call">The call.</param>
    /// <param name="isConfirmed">True if the last <see cref="Advance"/> had a state that satisfies the call's barrier.</param>
    /// <param name="answer">Receives the answer. It must not call this object.</param>
    public void Take(string agent, ViewCall call, bool isConfirmed, Action<byte[]> answer)
    {
        if (call.ResumeIndex is not null)
            Open(agent, call, isConfirmed);
        if (!_subscribers.TryGetValue(agent, out Subscriber? subscriber) || subscriber.Stream != call.Stream)
        {
            answer([]);
            return;
        }

        subscriber.LastCallMs = _now.NowMs;
        if (!call.Waits || subscriber.Waiting is not null || (subscriber.Due.Count > 0 && !HasBacklog))
        {
            answer(Deliver(subscriber, call, isConfirmed));
            return;
        }

        // Each stream has its own period. Otherwise a change that all agents follow would align their pulses.
        subscriber.PulseAtMs = _now.NowMs + (PulseMs / 2) + (long)(call.Stream % (PulseMs / 2));
        subscriber.Waiting = answer;
        if (subscriber.Due.Count > 0)
            _subscriptions.Woken.Enqueue(subscriber);
    }

    /// <summary>Sends the pulses that are due, and forgets silent streams.</summary>
    public void Tick()
    {
        _snapshots.Tick(_now.NowMs);
        if (Math.Max(_output.Capacity, _rows.Capacity) > KeptBufferBytes)
            (_output, _rows) = (new(), new());
        foreach (Subscriber subscriber in _subscribers.Values)
        {
            if (subscriber.Waiting is not null && _now.NowMs >= subscriber.PulseAtMs)
                AnswerWaiting(subscriber);
            else if (_now.NowMs - subscriber.LastCallMs > SilenceMs)
                Close(subscriber);
        }
    }

    /// <summary>Ends all streams. Their agents resume, here or elsewhere.</summary>
    public void CloseAll()
    {
        foreach (Subscriber subscriber in _subscribers.Values)
            Close(subscriber);
    }

    private static (string ClusterId, string Restore, long Offset) EpochOf(in ServerNow now) =>
        (now.ClusterId, now.Root.LastRestore, now.Root.IndexOffset);

    /// <summary>
    /// An agent may be ahead of this server. If a barrier has confirmed the state nevertheless, the agent has its index from another
    /// history, and starts again.
    /// </summary>
    private void Open(string agent, ViewCall call, bool isConfirmed)
    {
        if (_subscribers.TryGetValue(agent, out Subscriber? earlier))
            Close(earlier);
        if (_subscribers.Count < MaxAgents && (isConfirmed || call.ResumeIndex <= _now.Root.ClientIndex))
            _subscribers[agent] = new Subscriber(agent, call.Stream);
    }

    private void Close(Subscriber subscriber)
    {
        _subscribers.Remove(subscriber.Agent);
        foreach (Subscription subscription in subscriber.Subscriptions.Values)
            _subscriptions.End(subscription, ViewEnd.Idle);
        subscriber.Due.Clear();
        subscriber.Waiting?.Invoke([]);
        subscriber.Waiting = null;
    }

    private void AnswerWaiting(Subscriber subscriber)
    {
        if (subscriber.Waiting is not { } answer)
            return;
        subscriber.Waiting = null;
        answer(Deliver(subscriber, call: null, isConfirmed: false));
    }

    private byte[] Deliver(Subscriber subscriber, ViewCall? call, bool isConfirmed)
    {
        _output.ResetWrittenCount();
        var writer = new FieldWriter(_output);
        ulong epoch = subscriber.Deliveries == 0 ? Digest.HashOf(EpochOf(_now).ToString()) : 0;
        new Delivery(subscriber.Deliveries++, epoch, _now.Root.ClientIndex, _tables, isConfirmed, _now.Leader).Write(writer);
        foreach (int id in call?.Drops ?? [])
            Drop(subscriber, id);
        foreach (Subscription due in subscriber.Due)
            WriteDue(writer, subscriber, due);
        subscriber.Due.Clear();
        long work = _output.WrittenCount;
        foreach (FollowRequest follow in call?.Follows ?? [])
            WriteSnapshot(writer, subscriber, follow, Math.Min(call!.MaxViewBytes, MaxViewBytes), ref work);
        // Only refused snapshots have added something since.
        subscriber.Due.Clear();
        return _output.WrittenSpan.ToArray();
    }

    /// <summary>Ends a view without telling its agent.</summary>
    private void Drop(Subscriber subscriber, int id)
    {
        if (!subscriber.Subscriptions.Remove(id, out Subscription? subscription))
            return;
        _subscriptions.End(subscription, ViewEnd.Idle);
        subscription.IsDue = false;
    }

    private void WriteDue(FieldWriter writer, Subscriber subscriber, Subscription due)
    {
        if (!due.IsDue)
            return;
        if (due.Token.ExpirationTime <= _now.Now)
            _subscriptions.End(due, ViewEnd.Rights);
        else if (due.Version < due.Feed.OldestVersion || _output.WrittenCount > DeliveryBytes)
            _subscriptions.End(due, ViewEnd.Lagged);
        due.IsDue = false;
        if (due.End != ViewEnd.None)
        {
            subscriber.Subscriptions.Remove(due.Id);
            WriteEnd(writer, due.Id, due.End);
            return;
        }

        writer.Int(due.Id);
        writer.Byte((byte)DeliveryItem.Changes);
        due.Feed.WriteChanges(writer, due.Version);
        due.Version = due.Feed.Version;
        due.Feed.Behind--;
    }

    private void WriteSnapshot(FieldWriter writer, Subscriber subscriber, FollowRequest follow, int maxBytes, ref long work)
    {
        Drop(subscriber, follow.Id);
        ViewEnd refusal = subscriber.Subscriptions.Count >= MaxViewsOfAgent || Views >= MaxViews ? ViewEnd.TooMany
            : work > DeliveryBytes ? ViewEnd.Lagged
            : ViewEnd.None;
        if (refusal == ViewEnd.None && _subscriptions.Add(subscriber, follow, out ViewRights? rights, out refusal) is { } added)
        {
            _rows.ResetWrittenCount();
            refusal = added.Feed.WriteSnapshot(new FieldWriter(_rows), _now.Root, _snapshots, follow.Digest, maxBytes, ref work);
            if (refusal == ViewEnd.None)
            {
                ReadOnlySpan<byte> unknownRights = follow.RightsHash == 0 ? rights!.Encoded.Span : [];
                work += unknownRights.Length;
                writer.Int(follow.Id);
                writer.Byte((byte)DeliveryItem.Snapshot);
                writer.Bytes(unknownRights);
                writer.Raw(_rows.WrittenSpan);
                return;
            }

            Drop(subscriber, follow.Id);
        }

        WriteEnd(writer, follow.Id, refusal);
    }

    private void WriteEnd(FieldWriter writer, int id, ViewEnd reason)
    {
        writer.Int(id);
        writer.Byte((byte)DeliveryItem.End);
        writer.Byte((byte)reason);
        OnEnded?.Invoke(reason);
    }
}
