using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Sockets;

namespace Praetor.Transport.Rpc;

/// <summary>
/// One connection to a server. It is never reused after its end. While it is being established, messages queue and calls wait. When it
/// ends, each pending call fails and reports whether it may have run. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // The token source has no timer and no wait handle. Closing may cancel it after everything else has ended.
internal sealed class ClientConnection(ServerAddress to, Lane lane, RpcOptions options, TimeProvider time, ILogger log)
#pragma warning restore CA1001
{
    /// <summary>Three retransmissions take about 2 s in a LAN. A busy server or a full link hardly causes so many in a row.</summary>
    private const int StuckRetransmits = 3;

    /// <summary>
    /// A client agent goes on sending calls to a silent server for this long, if they may wait. A paused server answers them later, but
    /// completes no new handshake meanwhile. After that, the connection itself may be the cause.
    /// </summary>
    private const int ClientSilentTicks = 60;

    private readonly FrameSender _sender = new() { Transfer = new SlowTransfer(time) };
    private readonly SlowTransfer _receiving = new(time);
    private readonly CancellationTokenSource _closing = new();
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private readonly Dictionary<uint, PendingCall> _calls = [];

    /// <summary>Gossip does not see a silent connection, and in a large pool it takes over 10 s to find a stopped server.</summary>
    private readonly SilenceWatch? _silence = lane == Lane.Calls ? new SilenceWatch() : null;
    private ITimer? _deadline;
    private ServerCallException? _closed;
    private EventLoop? _loop;
    private volatile Socket? _socket;
    private int _keptSilentTicks;
    private volatile bool _isSilent;
    private volatile bool _isRetired;
    private long _armedFor = long.MaxValue;
    private long _lastUseAt = time.GetTimestamp();
    private uint _lastStreamId;

    /// <summary>True after the server has accepted the connection, also when it has ended since.</summary>
    public bool WasOpened { get; private set; }

    /// <summary>True if the connection ended because it was idle.</summary>
    public bool WasIdle { get; private set; }

    /// <summary>True after the connection has ended.</summary>
    public bool IsClosed => Volatile.Read(ref _closed) is not null;

    /// <summary>True while the server owes the answer to a ping.</summary>
    public bool IsSilent => _isSilent;

    /// <summary>True if it has been silent for too long to take new calls. It ends with its last call.</summary>
    public bool IsRetired => _isRetired;

    /// <summary>True while answers arrive over a slow link.</summary>
    public bool IsReceiving => _receiving.IsRunning && _receiving.Stillness < options.UnacknowledgedTimeout;

    /// <summary>True while the network loses the same bytes again and again.</summary>
    public bool IsStuck => SocketProgress.Retransmits(_socket) >= StuckRetransmits;

    /// <summary>Establishes the connection and serves it until it ends. Never throws.</summary>
    public async Task RunAsync(Dialer dialer, EpollLoop? loop)
    {
        using ITimer deadline = _deadline = new DutyTimer(time, "time limit of an RPC call", ExpireCalls);
        try
        {
            TimeSpan timeout = lane == Lane.Messages ? options.MessageDialTimeout : options.DialTimeout;
            using DialedConnection dialed = await dialer.DialAsync(to, lane, timeout, _closing.Token, loop).ConfigureAwait(false);
            // The wait on a loop takes no token.
            using CancellationTokenRegistration closing = dialed.Plain is NodeStream own ? _closing.Token.Register(own.Dispose) : default;
            _loop = loop;
            _keptSilentTicks = dialer.IsServer ? 0 : ClientSilentTicks;
            _sender.SendsPieces = dialed.Input.TakesPieces = lane == Lane.Calls;
            _socket = NodeStream.SocketOf(dialed.Plain);
            RpcLog.Connected(log, to.Address, lane);
            WasOpened = true;
            _sender.Attach(dialed.Output, options.Compress && dialed.Welcome.Features.HasFlag(Features.Compression),
                broken => Close(broken.Message, broken));
            using ITimer? watch = _silence is null ? null
                : new DutyTimer(time, "silent server", () => Watch(_silence)).Every(options.SilenceTick);
            _opened.TrySetResult();
            dialed.Input.OnWait = bytesHere => NoteHeard(bytesHere > -FrameHeader.SizeBytes || dialed.Input.Joining is not null);
            CancellationToken ended = dialed.Plain is NodeStream ? default : _closing.Token;
            while (await dialed.Input.NextAsync(options.MaxFrameBytes, ended).ConfigureAwait(false))
                Take(dialed.Input);
            Close("the server closed it, or cannot be reached", null);
        }
        catch (ServerCallException failure)
        {
            RpcLog.NotConnected(log, to.Address, lane, failure.Message);
            Close(failure);
        }
#pragma warning disable CA1031 // Every pending call fails with this error.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            Close(fault.Message, fault);
        }
    }

    /// <summary>Sends a message; false if it was dropped.</summary>
    public bool TrySend(byte method, in FrameBody message)
    {
        Volatile.Write(ref _lastUseAt, time.GetTimestamp());
        bool isOpen = WasOpened;
        int room = isOpen ? options.MaxQueuedMessageBytes : options.MaxQueuedWhileConnectingBytes;
        // An open connection takes a message of any length if no other waits: a log entry that never leaves would hold up all behind it.
        return (isOpen || message.Length <= room) && _sender.TryAppend(FrameType.Message, method, 0, message, room) != FrameSender.NotAppended;
    }

    /// <summary>
    /// Sends a call and waits for its answer until <paramref name="dueAt"/>, a timestamp. Parts and slow transfers move that by up to
    /// <paramref name="timeout"/>, which has the same unit.
    /// </summary>
    /// <exception cref="ServerCallException">No answer arrived.</exception>
    /// <exception cref="ServerErrorException">The server answered with an error.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> CallAsync(
        byte method, ReadOnlyMemory<byte> request, CallHooks hooks, long dueAt, long timeout, CancellationToken cancellation)
    {
        if (request.Length > FrameInput.MaxLoopBytes && EventLoop.Current is not null)
            await Task.Yield();
        if (!_opened.Task.IsCompletedSuccessfully)
            await WaitAsync(_opened.Task, dueAt, timeout, cancellation).ConfigureAwait(false);
        PendingCall call;
        while ((call = Start(method, request.Span, dueAt, hooks, timeout)) is { SentAt: FrameSender.NotAppended })
        {
            Task room = _sender.WhenRoomAsync(request.Length, options.MaxQueuedCallBytes);
            await WaitAsync(room, dueAt, timeout, cancellation).ConfigureAwait(false);
        }

        using (cancellation.UnsafeRegister(Cancel, call))
            return await new ValueTask<ReadOnlyMemory<byte>>(call, 0).ConfigureAwait(false);
    }

    /// <summary>Ends the connection.</summary>
    public void Close(string reason, Exception? cause) =>
        Close(new ServerCallException($"connection to server {to.Id} at {to.Address} was lost: {reason}", mayHaveRun: false, cause));

    /// <summary>Ends the connection if it has been idle for long.</summary>
    public void CloseIfIdle()
    {
        lock (_gate)
        {
            if (_calls.Count > 0 || time.GetElapsedTime(Volatile.Read(ref _lastUseAt)) < options.ClientIdleTimeout)
                return;
        }

        WasIdle = true;
        Close("idle", null);
    }

    private void Close(ServerCallException reason)
    {
        PendingCall[] calls;
        lock (_gate)
        {
            if (_closed is not null)
                return;
            Volatile.Write(ref _closed, reason);
            calls = [.. _calls.Values];
            _calls.Clear();
        }

        _sender.Close();
        if (WasOpened)
            RpcLog.Lost(log, to.Address, lane, reason.Message);
        // The counter no longer grows after the sender is closed. Bytes beyond it never left this node.
        long handedOver = _sender.HandedOverBytes;
        foreach (PendingCall call in calls)
            call.Fail(call.SentAt < handedOver ? new ServerCallException(reason.Message, mayHaveRun: true, reason.InnerException) : reason);
        _opened.TrySetResult();
        _closing.Cancel();
    }

    /// <summary>Registers and sends a call. If the queue is full, <see cref="PendingCall.SentAt"/> says so.</summary>
    private PendingCall Start(byte method, ReadOnlySpan<byte> request, long dueAt, CallHooks hooks, long timeout)
    {
        PendingCall call;
        int underWay;
        lock (_gate)
        {
            if (_closed is not null)
                throw _closed;
            // 0 is not a valid id. After four billion calls the ids start again; skip those in use.
            do
                _lastStreamId = _lastStreamId == SilenceWatch.PingStreamId - 1 ? 1 : _lastStreamId + 1;
            while (_calls.ContainsKey(_lastStreamId));
            call = new PendingCall(_lastStreamId, request.Length, dueAt, timeout) { KeepsWaiting = hooks.KeepsWaiting };
            if (hooks.Receiver is { } receiver)
                call.Parts = new OpenCall(_sender, call.StreamId, _loop, options, null) { Receiver = receiver };
            _silence?.Called(request.Length);
            underWay = _calls.Count;
            _calls.Add(call.StreamId, call);
            Volatile.Write(ref _lastUseAt, time.GetTimestamp());
            if (dueAt < _armedFor)
                Arm(dueAt);
        }

        FrameFlags flags = call.Parts is null ? FrameFlags.None : FrameFlags.Parts;
        call.SentAt = _sender.TryAppend(FrameType.Call, method, call.StreamId, request, options.MaxQueuedCallBytes, underWay, flags);
        if (call.SentAt == FrameSender.NotAppended)
            Remove(call.StreamId);
        return call;
    }

    private void NoteHeard(bool isWithinFrame)
    {
        _receiving.Note(isWithinFrame);
        if (_silence is null)
            return;
        lock (_gate)
        {
            _silence.Heard();
            _isSilent = false;
        }
    }

    /// <summary>A frame may find no call: that was cancelled while the frame was on its way.</summary>
    private void Take(FrameInput input)
    {
        uint id = input.Header.StreamId;
        switch (id == 0 ? default : input.Header.Type)
        {
            case FrameType.Answer:
                // If this throws, the call is still in the table, and fails with the connection.
                byte[] answer = input.Copy(options.MaxFrameBytes);
                Remove(id)?.Answer(answer);
                break;
            case FrameType.Error:
                Remove(id)?.Fail(new ServerErrorException(input.Header.Method, input.Text));
                break;
            case FrameType.Rejected:
                Remove(id)?.Fail(new ServerCallException(input.Text, mayHaveRun: false));
                break;
            case FrameType.Part:
                OpenCall? open = Prolong(id);
                open?.Receiver?.Invoke(input.Borrow(options.MaxFrameBytes), open);
                break;
            default:
                throw input.Unexpected();
        }
    }

    private OpenCall? Prolong(uint streamId)
    {
        lock (_gate)
        {
            if (!_calls.TryGetValue(streamId, out PendingCall? call) || call.Parts is not { } parts)
                return null;
            call.DueAt = time.GetTimestamp() + call.Timeout;
            return parts;
        }
    }

    private PendingCall? Remove(uint streamId)
    {
        lock (_gate)
            return _calls.Remove(streamId, out PendingCall? call) ? call : null;
    }

    private void Cancel(object? call, CancellationToken token) => GiveUp((PendingCall)call!, new TaskCanceledException(null, null, token));

    private void GiveUp(PendingCall call, Exception reason)
    {
        if (Remove(call.StreamId) is null)
            return;
        _sender.Withdraw(call.StreamId);
        _sender.TryAppend(FrameType.Cancel, 0, call.StreamId, default, int.MaxValue);
        call.Fail(reason);
    }

    private async ValueTask WaitAsync(Task task, long dueAt, long timeout, CancellationToken cancellation)
    {
        TimeSpan left = time.GetElapsedTime(time.GetTimestamp(), dueAt);
        while (true)
        {
            try
            {
                await task.WithinAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time, cancellation).ConfigureAwait(false);
                return;
            }
            catch (TimeoutException)
            {
                left = GraceOf(timeout);
                if (left <= TimeSpan.Zero)
                    throw new ServerCallException($"server {to.Id} at {to.Address} could not be asked in time", mayHaveRun: false);
            }
        }
    }

    /// <summary>
    /// Returns the time that an overdue call still gets. A slow transfer may carry its request or answer, or hold them up. So the call
    /// lasts until that has been still for the call's timeout, or for as long as a connection may be.
    /// </summary>
    private TimeSpan GraceOf(long timeout)
    {
        long patience = Math.Min(time.GetElapsedTime(0, timeout).Ticks, options.UnacknowledgedTimeout.Ticks);
        long stillness = Math.Min(_receiving.Stillness.Ticks, _sender.Transfer!.Stillness.Ticks);
        return TimeSpan.FromTicks(stillness < patience ? patience - stillness : 0);
    }

    private void Watch(SilenceWatch silence)
    {
        // A ping would wait behind the bytes that a slow link has yet to take. If they do not move, TCP ends the connection.
        if (_sender.Transfer!.Stillness < options.SilenceTick || SocketProgress.HasUnsentBytes(_socket))
            return;
        bool mustPing;
        PendingCall[] unanswered;
        lock (_gate)
        {
            mustPing = _calls.Count > 0 && silence.Tick(_calls.Values.Sum(static call => (long)call.RequestBytes));
            _isSilent = silence.IsOverdue;
            _isRetired |= silence.OverdueTicks >= _keptSilentTicks;
            unanswered = _isSilent ? [.. _calls.Values] : [];
        }

        if (mustPing)
            _sender.TryAppend(FrameType.Call, 0, SilenceWatch.PingStreamId, default, int.MaxValue);
        foreach (PendingCall call in unanswered.Where(call => call.KeepsWaiting?.Invoke(to, _isRetired) != true))
            GiveUp(call, new ServerCallException($"server {to.Id} at {to.Address} does not answer a ping", mayHaveRun: true));
        if (_isRetired && HasNoCalls())
            Close("the server does not answer a ping", null);
    }

    private bool HasNoCalls()
    {
        lock (_gate)
            return _calls.Count == 0;
    }

    private void ExpireCalls()
    {
        PendingCall[] expired;
        lock (_gate)
        {
            long now = time.GetTimestamp();
            foreach (PendingCall call in _calls.Values.Where(call => call.DueAt <= now))
                call.DueAt = now + (long)(GraceOf(call.Timeout).TotalSeconds * time.TimestampFrequency);
            expired = [.. _calls.Values.Where(call => call.DueAt <= now)];
            _armedFor = long.MaxValue;
            foreach (PendingCall call in _calls.Values.Where(call => call.DueAt > now && call.DueAt < _armedFor))
                Arm(call.DueAt);
        }

        foreach (PendingCall call in expired)
            GiveUp(call, new ServerCallException($"server {to.Id} at {to.Address} did not answer in time", mayHaveRun: true));
    }

    /// <summary>Sets the timer, which all calls share, to the earliest deadline.</summary>
    private void Arm(long dueAt)
    {
        _armedFor = dueAt;
        TimeSpan left = time.GetElapsedTime(time.GetTimestamp(), dueAt);
        // Timers count whole milliseconds. Fire a little late rather than too early.
        _deadline!.Change(left > TimeSpan.Zero ? left + TimeSpan.FromMilliseconds(1) : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }
}
