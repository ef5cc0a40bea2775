using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// Drives the pure <see cref="Raft"/> core: converts proposals, messages, finished disk writes and time into events, and executes the
/// effects. Only one thread at a time runs a turn of the core. All items of a turn form one batch: one log write, and one message to each
/// follower.
/// </summary>
internal sealed partial class RaftLoop : LoopThread
{
    /// <summary>
    /// Maximum number of queued proposals; more are refused. <see cref="Admission.RequestBudget"/> bounds the bytes of long ones.
    /// </summary>
    public const int MaxQueuedProposals = 65_536;

    /// <summary>Maximum bytes of queued messages from other servers. Further messages are dropped, which Raft tolerates.</summary>
    private const long MaxQueuedMessageBytes = 256 * 1024 * 1024;

    /// <summary>Each message counts at least this much, which limits their number to 4,096.</summary>
    private const int LeastMessageBytes = 64 * 1024;

    /// <summary>Number of entry arrays kept for reuse.</summary>
    private const int KeptEntries = 16;

    private const long TailBytes = 8 * 1024 * 1024;

    /// <summary>Answer to requests that arrive after the server has stopped.</summary>
    private const string ShuttingDown = "server is shutting down";

    private readonly Raft _raft;
    private readonly TimeProvider _time;
    private readonly RaftEffectHandlers _sinks;
    private readonly RaftEffects _effects = new();
    private readonly PayloadArena _arena = new();
    private readonly LogTail _tail;
    private readonly List<LogEntry> _entries = [];
    private readonly List<Proposal?> _owners = [];
    private readonly List<ReadOnlyMemory<byte>> _payloads = [];
    private readonly List<LogEntry> _sending = [];
    private List<Proposal> _incoming = [];
    private List<Proposal> _proposals = [];
    private List<Posted> _posted = [];
    private List<Posted> _events = [];
    private readonly List<Action> _looks = [];
    private readonly ConcurrentQueue<ReceivedEntries> _kept = new();
    private int[] _sizes = new int[64];
    private long? _nextTickMs = 0;
    private long _queuedMessageBytes;

    /// <summary>An event with data that only the shell needs. A property would copy the event at each use.</summary>
    private readonly struct Posted(in RaftEvent happened, ReceivedEntries? entries, TaskCompletionSource<string?>? answer)
    {
        public readonly RaftEvent Event = happened;
        public readonly ReceivedEntries? Entries = entries;
        public readonly TaskCompletionSource<string?>? Answer = answer;
    }

    public RaftLoop(Raft raft, IRaftLog log, TimeProvider time, RaftEffectHandlers sinks, Action<Exception> onDeath)
        : base("praetor-raft", onDeath)
    {
        _raft = raft;
        _time = time;
        _sinks = sinks;
        _tail = new LogTail(log, TailBytes);
        Reads = new ReadIndexQueue(TakeTurn);
    }

    /// <summary>Metrics. Optional; set before the start.</summary>
    public RaftMeters? Meters { get; set; }

    /// <summary>Reads that wait for a confirmation of this server's leadership.</summary>
    public ReadIndexQueue Reads { get; }

    /// <summary>Current time of the loop's clock, in milliseconds.</summary>
    public long NowMs => (long)_time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Queues a proposal; false if the server is stopping or the queue is full.</summary>
    public bool TryPropose(Proposal proposal, out bool overloaded)
    {
        bool isFirst;
        lock (Gate)
        {
            overloaded = _incoming.Count >= MaxQueuedProposals;
            if (Stopping || overloaded)
                return false;
            _incoming.Add(proposal);
            isFirst = _incoming.Count == 1;
        }

        // An event loop first takes the proposals of all its ready connections. Later ones go with the first.
        if (EventLoop.Current is not { } loop)
            TakeTurn();
        else if (isFirst)
            loop.AtEndOfTurn(static self => ((RaftLoop)self!).TakeTurn(), this);
        return true;
    }

    /// <summary>Reports a finished disk write or another event.</summary>
    public void Post(in RaftEvent happened) => TryAdd(new Posted(happened, null, null));

    /// <summary>Rents arrays for the entries of a message. Pass them to <see cref="Receive"/> or <see cref="ReturnEntries"/>.</summary>
    public ReceivedEntries RentEntries() => _kept.TryDequeue(out ReceivedEntries? kept) ? kept : new ReceivedEntries();

    /// <summary>Returns arrays from <see cref="RentEntries"/> unused.</summary>
    public void ReturnEntries(ReceivedEntries entries)
    {
        entries.Clear();
        if (_kept.Count < KeptEntries)
            _kept.Enqueue(entries);
    }

    /// <summary>Queues a message from another server with its entries; may drop it.</summary>
    public void Receive(in RaftMessage message, ReceivedEntries entries)
    {
        int bytes = QueuedBytesOf(entries);
        if (Interlocked.Add(ref _queuedMessageBytes, bytes) <= MaxQueuedMessageBytes && TryAdd(new Posted(RaftEvent.Received(NowMs, message), entries, null)))
            return;
        Interlocked.Add(ref _queuedMessageBytes, -bytes);
        ReturnEntries(entries);
    }

    /// <summary>
    /// Requests a configuration change or a leadership transfer. Completes with null when it has begun, otherwise with the reason of the
    /// refusal.
    /// </summary>
    public Task<string?> RequestAsync(in RaftEvent request)
    {
        var answer = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!TryAdd(new Posted(request, null, answer)))
            answer.SetResult(ShuttingDown);
        return answer.Task;
    }

    /// <summary>Reads the state of the core between two turns.</summary>
    public Task<T> InspectAsync<T>(Func<Raft, T> look)
    {
        var seen = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (Gate)
        {
            if (Stopping)
                seen.SetException(new ServerStoppedException(null));
            _looks.Add(() => seen.TrySetResult(look(_raft)));
        }

        TakeTurn();
        return seen.Task;
    }

    /// <summary>Removes and returns the proposals that were still queued when the loop ended.</summary>
    public List<Proposal> TakeLeftOver()
    {
        Reads.TakeWaiting();
        Reads.FailAll();
        Look();
        lock (Gate)
        {
            _events.AddRange(_posted);
            foreach (Posted posted in _events)
                posted.Answer?.TrySetResult(ShuttingDown);
            _events.Clear();
            _posted.Clear();
            List<Proposal> left = [.. _proposals, .. _incoming];
            _proposals.Clear();
            _incoming.Clear();
            return left;
        }
    }

    private void Turn()
    {
        foreach (ref Posted posted in CollectionsMarshal.AsSpan(_events))
            Step(posted);
        _events.Clear();
        if (_nextTickMs is { } due && NowMs >= due)
            Step(new Posted(RaftEvent.Tick(NowMs), null, null));
        FailOutdatedProposals();
        CopyProposals();
        if (_proposals.Count > 0)
            Propose();
        if (Reads.TakeWaiting() is { } token)
        {
            Meters?.VerifyLeader.Add(1);
            Step(new Posted(RaftEvent.ConfirmRead(NowMs, token), null, null));
        }

        _raft.Flush(_effects);
        _nextTickMs = _effects.NextTickMs;
        CarryOut();
        _tail.Trim(_raft.DurableIndex, _raft.ReplicatedIndex);
        if (_raft.Role != RaftRole.Leader)
            _sinks.Apply.Trim(_raft.DurableIndex, TailBytes);
        _effects.Clear();
        Look();
    }

    /// <summary>Queues an event; false if the loop is stopping and would never handle it.</summary>
    private bool TryAdd(in Posted posted)
    {
        lock (Gate)
        {
            if (Stopping)
                return false;
            _posted.Add(posted);
        }

        TakeTurn();
        return true;
    }

    private void Look()
    {
        lock (Gate)
        {
            foreach (Action look in _looks)
                look();
            _looks.Clear();
        }
    }

    private void Step(in Posted posted)
    {
        long begun = Meters is null ? 0 : Stopwatch.GetTimestamp();
        _raft.Step(posted.Event, _effects);
        if (posted.Event.Kind == RaftEventKind.Message)
        {
            Interlocked.Add(ref _queuedMessageBytes, -QueuedBytesOf(posted.Entries!));
            Meters?.Handled(posted.Event.Message, begun);
        }

        for (int i = _entries.Count; i < _effects.Entries.Count; i++)
            AddEntry(_effects.Entries[i], PayloadOf(_effects.Entries[i], posted), owner: null);
        if (posted.Entries is { } received)
            ReturnEntries(received);
        posted.Answer?.TrySetResult(_effects.ChangeRefused);
        if (_effects.Violation is { } violation)
            _sinks.Violated(violation);
        if (_effects.ForeignServer is { } foreign)
            _sinks.ForeignServer(foreign);
    }

    private static int QueuedBytesOf(ReceivedEntries entries) => Math.Max(entries.MessageBytes, LeastMessageBytes);

    private static ReadOnlyMemory<byte> PayloadOf(in NewEntry entry, in Posted posted)
    {
        if (posted.Entries is { Count: > 0 } received)
            return received.Entries[(int)(entry.Index - received.Entries[0].Index)].Payload;
        return entry.Shape.Servers is { } servers ? servers.Encode() : default(ReadOnlyMemory<byte>);
    }

    /// <summary>Fails the proposals whose condition was checked in an earlier term. Another leader may have written since.</summary>
    private void FailOutdatedProposals()
    {
        for (int i = _proposals.Count - 1; i >= 0; i--)
        {
            if (_proposals[i].Term == 0 || _proposals[i].Term == _raft.Term)
                continue;
            _proposals[i].Fail(new NotLeaderException());
            _proposals.RemoveAt(i);
        }
    }

    /// <summary>Copies the commands before the core sees them. A large one that finds no memory then costs only its own write.</summary>
    private void CopyProposals()
    {
        for (int i = 0; i < _proposals.Count; i++)
        {
            try
            {
                _payloads.Add(_arena.Copy(_proposals[i].Command.Span));
            }
            catch (OutOfMemoryException)
            {
                _proposals[i].Fail(new OverloadedException());
                _proposals.RemoveAt(i--);
            }
        }
    }

    private void Propose()
    {
        if (_sizes.Length < _proposals.Count)
            _sizes = new int[_proposals.Count * 2];
        for (int i = 0; i < _proposals.Count; i++)
            _sizes[i] = _proposals[i].Command.Length;
        _raft.Step(RaftEvent.Propose(NowMs, _sizes.AsMemory(0, _proposals.Count)), _effects);
        if (_effects.Refused == ProposalRefusal.None)
        {
            Meters?.Dispatched(_proposals.Count);
            for (int i = 0; i < _proposals.Count; i++)
                AddEntry(_effects.Entries[_entries.Count], _payloads[i], _proposals[i]);
        }
        else
        {
            foreach (Proposal proposal in _proposals)
                proposal.Fail(new NotLeaderException());
        }

        _proposals.Clear();
        _payloads.Clear();
    }

    private void AddEntry(in NewEntry entry, ReadOnlyMemory<byte> payload, Proposal? owner)
    {
        _entries.Add(new LogEntry(entry.Index, entry.Shape.Term, entry.Shape.Kind, payload));
        _owners.Add(owner);
    }

    private void CarryOut()
    {
        foreach (TurnPart part in TurnOrder.Parts)
            CarryOut(part);
    }

    private void CarryOut(TurnPart part)
    {
        switch (part)
        {
            case TurnPart.Write when _effects.Writes.Count > 0:
                Write();
                break;
            case TurnPart.Role:
                if (_effects.RoleChanged)
                    _sinks.RoleChanged(_raft);
                if (_effects.SteppedDown is { } reason)
                    _sinks.SteppedDown(reason);
                if (_effects.Loss is { } loss)
                    _sinks.Lost(loss);
                break;
            case TurnPart.Restore when _effects.RestoreThrough is { } restore:
                _sinks.Apply.Restore(restore);
                break;
            case TurnPart.Commit when _effects.CommitIndex is { } commit:
                Commit(commit);
                break;
            case TurnPart.Publish:
                _sinks.Turned(_raft);
                break;
            case TurnPart.Reads:
                Reads.Answer(_effects);
                break;
            case TurnPart.Send:
                foreach (ref RaftMessage message in CollectionsMarshal.AsSpan(_effects.Messages))
                    Send(message);
                _effects.VainSnapshots.ForEach(_sinks.SentInVain);
                foreach (string peer in _effects.Snapshots)
                    _sinks.Links?.SendSnapshot(peer, _raft.Term);
                break;
            case TurnPart.Compact when _effects.CompactThrough is { } through:
                _sinks.Log.CompactPrefix(through);
                break;
        }
    }

    /// <summary>Executes writes in order, so that truncated entries are unstaged before their replacements are staged.</summary>
    private void Write()
    {
        int entry = 0;
        foreach (ref LogWrite write in CollectionsMarshal.AsSpan(_effects.Writes))
        {
            // Entries covered by a snapshot may be committed. Their proposers must not retry as if they were not.
            if ((write.ResetTo + 1 ?? write.TruncateFrom) is { } from)
            {
                _sinks.Apply.Unstage(from);
                _tail.TruncateFrom(write.ResetTo is null ? from : 0);
            }

            for (int end = entry + write.EntryCount; entry < end; entry++)
            {
                if (_sinks.Links is not null)
                    _tail.Append(_entries[entry]);
                _sinks.Apply.Stage(_entries[entry], _owners[entry]);
            }
        }

        _sinks.Log.Write(_effects.Writes, _entries);
        _entries.Clear();
        _owners.Clear();
    }

    private void Send(in RaftMessage message)
    {
        if (_sinks.Links is not { } links)
            return;
        _sending.Clear();
        // Treat compacted entries as a lost message. The next heartbeat detects the gap.
        if (message.Count > 0 && !_tail.TryRead(message.Index + 1, message.Count, _sending))
            return;
        Meters?.Sent(message);
        links.Send(message, CollectionsMarshal.AsSpan(_sending));
    }

    private void Commit(long index)
    {
        long begun = Meters is null ? 0 : Stopwatch.GetTimestamp();
        _sinks.Apply.Commit(index);
        Meters?.Enqueue.Record(ServerMeters.Since(begun));
    }
}
