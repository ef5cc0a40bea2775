using System.Net.Sockets;
using System.Runtime.InteropServices;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Runtime;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Pipeline;

/// <summary>
/// Limits the memory of long answers that clients have not read yet (http-core 1.9). Bytes that several answers share count once. An answer
/// without room waits, and a client that reads nothing is disconnected for it. Thread-safe.
/// </summary>
/// <param name="limitBytes">The limit for all answers but the longest, so that none can take the room of all others.</param>
/// <param name="reserveBytes">Further room for short answers.</param>
internal sealed class UnreadAnswers(long limitBytes, long reserveBytes = 0)
{
    /// <summary>Shorter answers do not count. The kernel's buffer takes them, and connections have their own limit.</summary>
    public const int MinBytes = 64 * 1024;

    /// <summary>An answer up to this length is short. The kernel mostly takes it at once, so it soon gives its room back.</summary>
    public const int ShortBytes = 256 * 1024;

    /// <summary>A client is stalled after so many seconds in which its machine has accepted no byte.</summary>
    private const int StalledSeconds = 10;

    /// <summary>The same where only completed writes show progress. They wait until large buffers have drained.</summary>
    private const int StalledBehindBuffersSeconds = 60;

    /// <summary>The same for an agent that passes a stream on. It is shorter, because its clients hold up those of all agents.</summary>
    private const int StalledAgentSeconds = 30;

    /// <summary>A GET that has waited so long for room is refused.</summary>
    private const int LongestWaitSeconds = 120;

    /// <summary>For an answer that has waited so long, a client is disconnected that was slow all that time.</summary>
    private const int SlowSeconds = 90;

    /// <summary>After this time an answer comes before all new ones, whatever its length.</summary>
    private const int AgeingSeconds = 30;

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<object, List<Hold>> _readers = [];
    private readonly PriorityQueue<Room, long> _waiting = new();
    private long _heldBytes;
    private long _arrivals;
    private long _queuedSeconds;
    private ITimer? _sweep;

    /// <summary>Room that stalled clients have lost goes to so many of the newest answers, because a queue may be full of more.</summary>
    private int _newestFirst;

    /// <summary>Bytes that are held or promised now.</summary>
    public long HeldBytes => Interlocked.Read(ref _heldBytes);

    /// <summary>Number of answers that wait for room.</summary>
    public int Waiting
    {
        get
        {
            lock (_gate)
                return _waiting.Count;
        }
    }

    /// <summary>Counts the memory of a body until the result is disposed. Null if the answer may wait and there is no room.</summary>
    public Hold? TryHold(ApiRequest request, ReadOnlyMemory<byte> body, bool mayWait)
    {
        // A pooled buffer can be twice as long as its content.
        byte[] memory = MemoryMarshal.TryGetArray(body, out ArraySegment<byte> segment) ? segment.Array! : body.ToArray();
        return TryHold(request, memory, memory.Length, mayWait);
    }

    /// <summary>The same for an answer that leaves in pieces. Its client can stall only in <see cref="Hold.BeginWrite"/>.</summary>
    public Hold? TryHoldStream(ApiRequest request, long bytes, bool mayWait)
    {
        Hold? hold = TryHold(request, new object(), bytes, mayWait);
        hold?.EndWrite();
        return hold;
    }

    /// <summary>The same for any memory. It counts once for all who name the same object.</summary>
    public Hold? TryHold(ApiRequest request, object memory, long bytes, bool mayWait)
    {
        lock (_gate)
        {
            if (!_readers.TryGetValue(memory, out List<Hold>? readers))
            {
                if (mayWait && !HasRoomFor(bytes, request.Streaming == Streaming.Possible))
                    return null;
                _readers[memory] = readers = [];
                Count(bytes);
            }

            var hold = new Hold(this, request, memory, readers.Count == 0 ? bytes : readers[0].Bytes) { Position = readers.Count };
            readers.Add(hold);
            SweepWhileHeld(request.Services);
            return hold;
        }
    }

    /// <summary>Waits until there is room, short answers first. Release the answer before, and make it again afterwards.</summary>
    /// <returns>The room. Dispose it when the new answer is held.</returns>
    /// <exception cref="OverloadedException">It has waited too long, and its answer has not started.</exception>
    public async ValueTask<IDisposable> WaitForRoomAsync(ApiRequest request, int bytes)
    {
        request.Services.Meters?.UnreadDelayed.Add(1);
        var room = new Room(this, bytes) { MayBeRefused = !request.HasResponseStarted };
        lock (_gate)
        {
            if (_waiting.Count == 0)
                (_arrivals, _queuedSeconds, _newestFirst) = (0, 0, 0);
            room.Arrival = _arrivals++;
            long dueSecond = _queuedSeconds + Math.Min(AgeingSeconds, (long)AgeingSeconds * bytes / limitBytes);
            _waiting.Enqueue(room, (dueSecond << 32) | (uint)room.Arrival);
            Admit();
            SweepWhileHeld(request.Services);
        }

        try
        {
            await room.Granted.Task.WaitAsync(request.Aborted).ConfigureAwait(false);
            return room;
        }
        catch (OperationCanceledException)
        {
            room.Dispose();
            throw;
        }
    }

    /// <summary>A long answer that could also be streamed gets half of the limit. The rest is for streams. Requires the lock.</summary>
    private bool HasRoomFor(long bytes, bool mayStream = false)
    {
        long room = limitBytes;
        if (bytes <= ShortBytes)
            room += reserveBytes;
        else if (mayStream)
            room /= 2;
        // The usual case needs no search for the longest answer.
        if (_heldBytes < room)
            return true;
        long longest = bytes;
        foreach (List<Hold> readers in _readers.Values)
            longest = Math.Max(longest, readers[0].Bytes);
        return _heldBytes + bytes - longest < room;
    }

    /// <summary>Requires the lock.</summary>
    private void Admit()
    {
        while (TakeNext() is { } room)
        {
            Count(room.Bytes);
            room.Granted.SetResult();
        }
    }

    private void Count(long bytes)
    {
        _heldBytes += bytes;
        MemoryLedger.OfProcess.Reads.Hold(bytes);
    }

    /// <summary>Returns the answer whose turn it is, if there is room for it.</summary>
    private Room? TakeNext()
    {
        if (_waiting.Count == 0)
            return null;
        if (_newestFirst > 0 && Newest() is var newest && HasRoomFor(newest.Bytes))
        {
            _waiting.Remove(newest, out _, out _);
            _newestFirst--;
            return newest;
        }

        return HasRoomFor(_waiting.Peek().Bytes) ? _waiting.Dequeue() : null;
    }

    private Room Newest()
    {
        Room newest = _waiting.Peek();
        foreach ((Room room, _) in _waiting.UnorderedItems)
            newest = room.Arrival > newest.Arrival ? room : newest;
        return newest;
    }

    /// <summary>Counts a second for all that wait, and refuses the overdue. Returns the longest wait.</summary>
    private int Age()
    {
        _queuedSeconds++;
        int longest = 0;
        List<Room> overdue = [];
        foreach ((Room room, _) in _waiting.UnorderedItems)
        {
            longest = Math.Max(longest, ++room.WaitedSeconds);
            if (room.MayBeRefused && room.WaitedSeconds >= LongestWaitSeconds)
                overdue.Add(room);
        }

        foreach (Room room in overdue)
        {
            _waiting.Remove(room, out _, out _);
            room.Granted.SetException(new OverloadedException());
        }

        return longest;
    }

    /// <summary>Requires the lock.</summary>
    private void SweepWhileHeld(ApiServices services) =>
        _sweep ??= new DutyTimer(services.Time, "unread answers", () => Sweep(services)).Every(s_second);

    /// <summary>Counts its own runs and not the time, so that a pause of this process is not blamed on the clients.</summary>
    private void Sweep(ApiServices services)
    {
        List<Hold> stalled;
        string client;
        bool isMemoryShort = services.StalledReaders is { IsMemoryShort: true };
        lock (_gate)
        {
            if (_heldBytes == 0)
            {
                _sweep?.Dispose();
                _sweep = null;
                return;
            }

            if (_waiting.Count == 0 && !isMemoryShort)
                return;
            stalled = StalledReadersOf(isMemoryShort ? int.MaxValue : _waiting.Count);
            if (stalled.Count > 0)
                _newestFirst = stalled.Count;
            if (Age() >= SlowSeconds && stalled.Count == 0)
                stalled.AddRange(_readers.Values.SelectMany(static all => all).Where(static hold => hold.IsSlow).Take(1));
            if (stalled.Count == 0)
                return;
            // Under the lock no request ends, so none of these objects serves another request yet.
            client = stalled[0].Request.LoggedClient;
            foreach (Hold hold in stalled)
                hold.CutOff();
        }

        services.Meters?.UnreadClosed.Add(stalled.Count);
        HttpLog.StalledClientsClosed(services.Log, stalled.Count, client);
    }

    /// <summary>Counts a second for all readers. Returns the stalled ones of at most so many answers, the longest first.</summary>
    private List<Hold> StalledReadersOf(int answers)
    {
        List<List<Hold>> found = [];
        foreach (List<Hold> readers in _readers.Values)
        {
            if (readers.FindAll(static hold => hold.CountSecond()) is { Count: > 0 } stalled)
                found.Add(stalled);
        }

        found.Sort(static (one, other) => other[0].Bytes.CompareTo(one[0].Bytes));
        return [.. found.Take(answers).SelectMany(static stalled => stalled)];
    }

    /// <summary>One client's use of the memory of an answer. Dispose it before its request ends.</summary>
    internal sealed class Hold(UnreadAnswers owner, ApiRequest request, object memory, long bytes) : IDisposable
    {
        private readonly Socket? _socket = request.OwnSocket;
        private readonly int _stalledBehindBuffersSeconds = request.IsForwarded ? StalledAgentSeconds : StalledBehindBuffersSeconds;
        private long _writes;
        private long _progress = -1;
        private int _idleSeconds;
        private int _writingSeconds;
        private bool _isCutOff;
        private volatile bool _isWriting = true;

        public long Bytes => bytes;

        public bool IsSlow => _writingSeconds >= SlowSeconds && !_isCutOff;

        public ApiRequest Request => request;

        /// <summary>Its place among the readers of the same memory; -1 after disposal.</summary>
        public int Position { get; set; }

        /// <summary>The number of completed writes.</summary>
        public long Writes => Interlocked.Read(ref _writes);

        /// <summary>Call it after each completed write.</summary>
        public void Wrote() => Interlocked.Increment(ref _writes);

        /// <summary>A stream waits for its client from now on.</summary>
        public void BeginWrite() => _isWriting = true;

        /// <summary>The client has accepted a piece. The time until the next is not its fault.</summary>
        public void EndWrite()
        {
            _isWriting = false;
            Wrote();
        }

        public void CutOff()
        {
            _isCutOff = true;
            request.Abort();
        }

        /// <summary>Called for each second in which room is wanted. True if the client has stalled, and is still connected.</summary>
        public bool CountSecond()
        {
            long? acknowledged = SocketProgress.AcknowledgedBytes(_socket);
            long progress = Writes + (acknowledged ?? 0);
            _idleSeconds = _isWriting && progress == _progress ? _idleSeconds + 1 : 0;
            _progress = progress;
            _writingSeconds += _isWriting ? 1 : 0;
            return !_isCutOff && _idleSeconds >= (acknowledged is null ? _stalledBehindBuffersSeconds : StalledSeconds);
        }

        public void Dispose()
        {
            lock (owner._gate)
            {
                if (Position < 0)
                    return;
                List<Hold> readers = owner._readers[memory];
                Hold last = readers[^1];
                readers[Position] = last;
                last.Position = Position;
                readers.RemoveAt(readers.Count - 1);
                Position = -1;
                if (readers.Count > 0)
                    return;
                owner._readers.Remove(memory);
                owner.Count(-bytes);
                owner.Admit();
            }
        }
    }

    /// <summary>A place in the queue, and then the bytes that are promised to one answer.</summary>
    private sealed class Room(UnreadAnswers owner, int bytes) : IDisposable
    {
        private bool _isDisposed;

        public int Bytes => bytes;

        public bool MayBeRefused { get; init; }

        public long Arrival { get; set; }

        public int WaitedSeconds { get; set; }

        public TaskCompletionSource Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Dispose()
        {
            lock (owner._gate)
            {
                if (_isDisposed)
                    return;
                _isDisposed = true;
                if (Granted.Task.IsCompletedSuccessfully)
                    owner.Count(-bytes);
                else
                    owner._waiting.Remove(this, out _, out _);
                owner.Admit();
            }
        }
    }
}

/// <summary>Whether the answer to a read leaves in pieces, which need little room.</summary>
internal enum Streaming : byte
{
    /// <summary>The handler has not offered that.</summary>
    None,

    /// <summary>The handler tries a whole body first.</summary>
    Possible,

    /// <summary>A whole body has found no room. A handler that cannot stream after all waits for room.</summary>
    Wanted,
}

/// <summary>Ends a read whose long answer finds no room. The read is repeated as a stream, or when there is room.</summary>
/// <param name="bytes">Length of the answer.</param>
public sealed class NoRoomException(int bytes) : Exception("unread answers take all the memory that they may")
{
    /// <summary>Length of the answer.</summary>
    public int Bytes { get; } = bytes;
}
