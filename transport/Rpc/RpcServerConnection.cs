using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;

namespace Praetor.Transport.Rpc;

/// <summary>
/// One accepted connection from handshake to end. One loop reads the frames. Calls run at the same time and are answered in any order.
/// While a caller does not read its answers, the server reads no further frames from it.
/// </summary>
internal sealed class RpcServerConnection(
    AcceptedSocket socket, NodeIdentity identity, IRpcHandler callee, RpcOptions options, TlsContext? tls, HeldBytes held,
    TimeProvider time, Drops<RpcDrop> drops, ILogger log)
{
    private readonly Lock _gate = new();
    private readonly SlowTransfer _sending = new(time);
    private InboundCalls? _calls;
    private ArrivingFrame? _arriving;
    private InboundStream? _stream;
    private long _lastFrameAt = time.GetTimestamp();
    private AcceptedConnection? _accepted;
    private bool _isClosed;
    private volatile bool _isUnread;

    /// <summary>The hello of an accepted client agent; null for other callers.</summary>
    public Hello? Client => _accepted?.Hello is { IsServer: false, IsNewcomer: false } hello ? hello : null;

    /// <summary>Set when the connection has ended, if its caller seems to be a client agent and was not accepted.</summary>
    public RefusedCaller? Refused { get; private set; }

    /// <summary>Serves until either side closes. Never throws.</summary>
    public async Task ServeAsync()
    {
        var plain = new NodeStream(socket);
        using var handshake = new ServerHandshake(plain, identity, tls);
        try
        {
            // Never continue on the listener's thread: another one may have ended the handshake already.
            if ((_accepted = await GreetAsync(handshake).ConfigureAwait(ConfigureAwaitOptions.ForceYielding)) is null)
                return;
            plain.ReadsOnLoop = _accepted.Hello.Lane is Lane.Calls or Lane.Messages;
            await (plain.ReadsOnLoop ? ServeFramesAsync(_accepted) : ServeStreamAsync(_accepted)).ConfigureAwait(false);
        }
        catch (RpcDropException wrong)
        {
            Close(wrong.Drop, wrong.Message);
        }
        catch (Exception broken) when (broken
            is IOException or SocketException or OperationCanceledException or ObjectDisposedException or CryptographicException)
        {
            // Either side closed the connection.
        }
#pragma warning disable CA1031 // A fault ends this connection, not the server.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            RpcLog.CallFailed(log, _accepted?.Hello.NodeId ?? "", 0, fault);
        }
        finally
        {
            Refused = handshake.RefusedAt(socket.Client?.Address ?? IPAddress.None);
        }
    }

    /// <summary>Closes the connection at once and counts <paramref name="drop"/> if given.</summary>
    public void Close(RpcDrop? drop, string reason)
    {
        Report(drop, reason);
        lock (_gate)
            socket.Abort();
    }

    /// <summary>
    /// Closes an idle connection, or one whose current frame makes no progress. Called every few seconds. The handshake has its own timer.
    /// </summary>
    public void CloseIfStill()
    {
        if (_arriving is { } arriving && arriving.IsStalled(isPaused: _isUnread))
            Close(RpcDrop.FrameTooSlow, "a frame does not go on");
        TimeSpan silent = time.GetElapsedTime(Volatile.Read(ref _lastFrameAt));
        bool isMoving = _arriving is { IsOpen: true } || _sending.Stillness <= options.ServerIdleTimeout;
        if (_calls is { Count: 0 } && silent > options.ServerIdleTimeout && !isMoving)
            Close(RpcDrop.Idle, "idle");
        else if (_stream is { IsWaiting: true } && silent > options.StreamStallTimeout)
            Close(RpcDrop.Idle, "the stream does not move");
    }

    /// <summary>Counts and logs the first reason for the connection's end.</summary>
    private void Report(RpcDrop? drop, string reason)
    {
        if (Interlocked.Exchange(ref _isClosed, true) || drop is null || !drops.CountToTell(drop.Value, out string more)
            || drop is RpcDrop.Idle or RpcDrop.FrameCut)
            return;
        if (drop == RpcDrop.Plaintext)
            RpcLog.Plaintext(log, socket.Client);
        else if (drop == RpcDrop.TlsFailed)
            RpcLog.TlsFailed(log, socket.Client, reason + more);
        else if (_accepted is null)
            RpcLog.Refused(log, socket.Client, reason + more);
        else
            RpcLog.Closed(log, socket.Client, reason + more);
    }

    /// <summary>Runs on the thread pool. Returns null if the caller was refused, and tells it why if that is possible.</summary>
    private async Task<AcceptedConnection?> GreetAsync(ServerHandshake handshake)
    {
        using ITimer limit = new DutyTimer(time, "RPC handshake", () => Close(RpcDrop.HandshakeTimeout, "the handshake took too long"))
            .After(options.HandshakeTimeout);
        await Task.Yield();
        try
        {
            AcceptedConnection accepted = await handshake.AcceptAsync().ConfigureAwait(false);
            KeepAlive.SetBetweenNodes(socket.Socket!, options.UnacknowledgedTimeoutOf(accepted.Hello.Lane));
            lock (_gate)
            {
                if (!_isClosed && accepted.Hello.Lane == Lane.Calls && socket is LoopSocket aside)
                    aside.Loop!.Move(aside, EpollLoop.LeastUsed() ?? throw new RpcDropException(RpcDrop.NoEventLoop));
            }

            // A caller that has its welcome must not be dropped as late.
            await limit.DisposeAsync().ConfigureAwait(false);
            var welcome = new Welcome(options.Features, identity.NodeId, identity.NodeName, identity.ClusterId());
            await accepted.Output.WriteAsync(FrameHeader.Frame(FrameType.Welcome, 0, welcome.Encode())).ConfigureAwait(false);
            return accepted;
        }
        catch (RpcDropException refused)
        {
            Report(refused.Drop, refused.Message);
            byte[] refusal = FrameHeader.Frame(FrameType.Refused, 0, FrameInput.BodyOf(refused.ForCaller ?? refused.Message));
            await (handshake.Output ?? Stream.Null).WriteAsync(refusal).ConfigureAwait(false);
            await socket.EndSendingAsync().ConfigureAwait(false);
            await handshake.ReadNameAsync().ConfigureAwait(false);
            await socket.LingerAsync(time).ConfigureAwait(false);
            return null;
        }
    }

    private async Task ServeFramesAsync(AcceptedConnection accepted)
    {
        HeldShare share = held.Of(accepted.Role, socket.Client?.Address ?? IPAddress.None);
        void OnBroken(Exception cause) => Close(_isUnread ? RpcDrop.NotRead : null, "the caller does not read its answers");
        bool hasPieces = accepted.Hello.Lane == Lane.Calls;
        var sender = new FrameSender(share.Answers) { SendsPieces = hasPieces, Transfer = _sending };
        sender.Attach(accepted.Output, options.Compress && accepted.Hello.Features.HasFlag(Features.Compression), OnBroken);
        _arriving = new ArrivingFrame(share.Arriving);
        _calls = new InboundCalls(accepted, callee, sender, share.Requests, options, drops, log);
        FrameInput input = accepted.Hello.Lane == Lane.Messages ? accepted.Input.Keeping() : accepted.Input;
        input.TakesPieces = hasPieces;
        input.OnWait = bytesHere =>
        {
            long frameBytes = AllowedBytes(input.Header);
            bool hasRoom = input.Joining is { } joining
                ? _arriving.TryGrow(frameBytes + AllowedBytes(joining.Header), bytesHere + joining.Bytes, joining.BytesBetween)
                : _arriving.TryGrow(frameBytes, bytesHere);
            if (!hasRoom)
                throw new RpcDropException(RpcDrop.TooManyBytes);
        };
        try
        {
            while (!_isClosed && await input.NextAsync(options.MaxFrameBytes).ConfigureAwait(false))
            {
                Volatile.Write(ref _lastFrameAt, time.GetTimestamp());
                if (input.Joining is null)
                    _arriving.End();
                Take(accepted, _calls, input);
                // Long answers may take half of the caller's budget, so that short calls still pass beside a few of them.
                Task room = sender.NextLongRoom(options.MaxUnsentBytesPerAddress / 2)
                    ?? sender.WhenRoomAsync(0, options.MaxQueuedCallBytes);
                _isUnread = !room.IsCompleted;
                await room.ConfigureAwait(false);
                _isUnread = false;
            }
        }
        catch (InvalidDataException malformed)
        {
            RpcLog.MessageFailed(log, accepted.Hello.NodeId, input.Header.Method, malformed);
            throw new RpcDropException(RpcDrop.MalformedMessage);
        }
        finally
        {
            _arriving.End();
            _calls.CancelAll();
            sender.Close();
        }
    }

    /// <summary>Refuses a frame by its header, before the rest arrives.</summary>
    private int AllowedBytes(in FrameHeader header) =>
        header.Length <= options.MaxBodyBytes(header) ? header.Length : throw new RpcDropException(RpcDrop.FrameTooLong);

    private void Take(AcceptedConnection accepted, InboundCalls calls, FrameInput input)
    {
        FrameHeader header = input.Header;
        switch (accepted.Hello.Lane, header.Type)
        {
            case (Lane.Messages, FrameType.Message) when header.StreamId == 0:
                if (accepted.Refusal(MethodForm.Message, header.Method) is { } reason)
                    throw new RpcDropException(RpcDrop.NotAllowed, reason);
                callee.Receive(accepted.Hello.Caller, (ServerMethod)header.Method, input.Keep(options.MaxFrameBytes));
                break;
            case (Lane.Calls, FrameType.Call) when header.StreamId != 0:
                calls.Start(input, (socket as LoopSocket)?.Loop);
                break;
            case (Lane.Calls, FrameType.Part) when header.Length <= options.MaxQueuedCallBytes:
                calls.TakePart(input);
                break;
            case (Lane.Calls, FrameType.Cancel) when header.Length == 0:
                calls.Cancel(header.StreamId);
                break;
            default:
                throw input.Unexpected();
        }
    }

    private async Task ServeStreamAsync(AcceptedConnection accepted)
    {
        using var stream = new InboundStream(accepted.Input, options, onFrame: () => Volatile.Write(ref _lastFrameAt, time.GetTimestamp()));
        _stream = stream;
        socket.OnHalfClosed = static closed => closed.Interrupt();
        (byte method, byte[] header) = await _stream.OpenAsync().ConfigureAwait(false);
        CancellationToken gone = socket.Gone;
        byte[] answer = FrameHeader.Frame(FrameType.Answer, method, default);
        TimeSpan patience = options.StreamStallTimeout;
        try
        {
            if (accepted.Refusal(MethodForm.Stream, method) is { } reason)
            {
                drops.Count(RpcDrop.NotAllowed);
                throw new ServerErrorException(0, reason);
            }

            Action? onLong = accepted.Hello.Lane == Lane.AgentStream ? AllowPauses : null;
            var reply = new ReplyStream(accepted.Output, options, socket.Abort) { OnLong = onLong };
            Task taken = callee.TakeStreamAsync(accepted.Hello.Caller, (ServerMethod)method, header, _stream, reply, gone);
            bool mayPause = accepted.Hello.Lane == Lane.AgentStream || method == (byte)ServerMethod.CopyState;
            await (mayPause ? reply.PulseAsync(taken, time, gone) : taken).ConfigureAwait(false);
        }
        catch (ServerErrorException refusal)
        {
            answer = FrameHeader.Frame(FrameType.Error, refusal.Code, FrameInput.BodyOf(refusal.Message));
        }
        catch (Exception fault) when (fault is not OperationCanceledException && _stream.Violation is null && !gone.IsCancellationRequested)
        {
            RpcLog.CallFailed(log, accepted.Hello.NodeId, method, fault);
            answer = FrameHeader.Frame(FrameType.Error, 0, FrameInput.BodyOf(fault.Message));
        }

        // Closing with unread bytes would send a reset, which could destroy the answer on its way.
        using ITimer limit = socket.AbortAfter(patience, time);
        await accepted.Output.WriteAsync(answer, gone).ConfigureAwait(false);
        await _stream.CopyToAsync(Stream.Null, CancellationToken.None).ConfigureAwait(false);

        // The agent reads at its client's pace, and Linux counts a closed window as unacknowledged bytes.
        void AllowPauses()
        {
            patience = options.ReaderPauseTimeout;
            KeepAlive.SetBetweenNodes(socket.Socket!, patience);
        }
    }
}
