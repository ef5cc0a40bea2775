using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Tls;

namespace Praetor.Transport.Rpc;

/// <summary>
/// One accepted connection from handshake to end. One loop reads the frames. Calls run at the same time and are answered in any order.
/// While a caller does not read its answers, the server reads no further frames from it.
/// </summary>
internal sealed class RpcServerConnection(ConnectionContext transport, IPAddress source, NodeIdentity identity, IRpcHandler callee, RpcOptions options, TlsContext? tls,
    HeldBytes held, TimeProvider time, RpcDrops drops, ILogger log)
{
    private readonly Lock _gate = new();
    private InboundCalls? _calls;
    private ArrivingFrame? _arriving;
    private InboundStream? _stream;
    private long _lastFrameAt = time.GetTimestamp();
    private bool _isClosed;

    /// <summary>Serves until either side closes. Never throws.</summary>
    public async Task ServeAsync()
    {
        AcceptedConnection? accepted = null;
        try
        {
            accepted = await new ServerHandshake(identity, options, tls, time, drops, log).AcceptAsync(transport).ConfigureAwait(false);
            if (accepted is not null && transport.Features.Get<IConnectionSocketFeature>() is { } accessible)
                SocketTuning.SetUnacknowledgedTimeout(accessible.Socket, options.UnacknowledgedTimeoutOf(accepted.Hello.Lane));
            if (accepted is { Hello.Lane: Lane.Stream or Lane.AgentStream })
                await ServeStreamAsync(accepted).ConfigureAwait(false);
            else if (accepted is not null)
                await ServeFramesAsync(accepted).ConfigureAwait(false);
        }
        catch (Exception broken) when (broken
            is IOException or SocketException or OperationCanceledException or ObjectDisposedException or CryptographicException)
        {
            // Either side closed the connection. Only the cleanup below remains.
        }
#pragma warning disable CA1031 // A fault ends this connection, not the server.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            RpcLog.CallFailed(log, accepted?.Hello.NodeId ?? "", 0, fault);
        }
        finally
        {
            await EndAsync(accepted).ConfigureAwait(false);
        }
    }

    /// <summary>Closes the connection at once and counts <paramref name="drop"/> if given.</summary>
    public void Close(RpcDrop? drop, string reason)
    {
        lock (_gate)
        {
            if (_isClosed)
                return;
            _isClosed = true;
        }

        if (drop is { } counted)
        {
            if (drops.CountToTell(counted, out string more) && counted != RpcDrop.Idle)
                RpcLog.Closed(log, transport.RemoteEndPoint, reason + more);
        }

        transport.Abort(new ConnectionAbortedException(reason));
    }

    /// <summary>
    /// Closes an idle connection, or one whose current frame makes no progress. Called every few seconds. The handshake has its own timer.
    /// </summary>
    public void CloseIfStill()
    {
        if (_arriving is { } arriving && arriving.IsStalled())
            Close(RpcDrop.FrameTooSlow, "a frame does not go on");
        TimeSpan silent = time.GetElapsedTime(Volatile.Read(ref _lastFrameAt));
        if (_calls is { Count: 0 } && silent > options.ServerIdleTimeout)
            Close(RpcDrop.Idle, "idle");
        else if (_stream is { IsWaiting: true } && silent > options.StreamStallTimeout)
            Close(RpcDrop.Idle, "the stream does not move");
    }

    private async Task ServeFramesAsync(AcceptedConnection accepted)
    {
        HeldShare share = held.Of(accepted.Role, source);
        var sender = new FrameSender(_ => Close(null, "broken"), share.Answers) { ReleasesWhenIdle = true };
        sender.Attach(accepted.Output, options.Compress && accepted.Hello.Features.HasFlag(Features.Compression));
        var arriving = new ArrivingFrame(share.Arriving);
        var calls = new InboundCalls(accepted, callee, sender, share.Requests, options, drops, log);
        _arriving = arriving;
        _calls = calls;
        try
        {
            while (true)
            {
                ReadResult read = await accepted.Input.ReadAsync().ConfigureAwait(false);
                ReadOnlySequence<byte> buffer = read.Buffer;
                FrameRead found;
                FrameHeader header;
                while ((found = FrameReader.TryRead(ref buffer, options.MaxFrameBytes, out header, out ReadOnlySequence<byte> body)) == FrameRead.Frame)
                {
                    Volatile.Write(ref _lastFrameAt, time.GetTimestamp());
                    arriving.End();
                    if (Take(accepted, calls, header, body) is { } wrong)
                    {
                        Close(wrong, $"{wrong} ({header.Type})");
                        return;
                    }

                    await sender.WhenRoomAsync(0, options.MaxQueuedCallBytes).ConfigureAwait(false);
                }

                accepted.Input.AdvanceTo(buffer.Start, buffer.End);
                // Refuse a frame by its header, before the rest arrives.
                RpcDrop? drop = found == FrameRead.Malformed ? RpcDrop.MalformedFrame
                    : found == FrameRead.TooLong || header.Length > options.MaxBodyBytes(header) ? RpcDrop.FrameTooLong
                    : arriving.TryGrow(header.Length, buffer.Length - FrameHeader.SizeBytes) ? null : RpcDrop.TooManyBytes;
                if (drop is not null)
                {
                    Close(drop, $"{drop}");
                    return;
                }

                if (read.IsCompleted)
                    return;
            }
        }
        finally
        {
            arriving.End();
            sender.Close(new ConnectionAbortedException());
            calls.CancelAll();
        }
    }

    /// <summary>Handles a frame. Returns the reason if the connection must be closed, otherwise null.</summary>
    private RpcDrop? Take(AcceptedConnection accepted, InboundCalls calls, in FrameHeader header, in ReadOnlySequence<byte> body)
    {
        switch (header.Type)
        {
            case FrameType.Message when accepted.Hello.Lane == Lane.Messages && header.StreamId == 0:
                return accepted.Refusal(MethodForm.Message, header.Method) is null ? TakeMessage(accepted.Hello.Caller, header, body) : RpcDrop.NotAllowed;
            case FrameType.Call when accepted.Hello.Lane == Lane.Calls && header.StreamId != 0:
                return calls.Start(header, body);
            case FrameType.Cancel when accepted.Hello.Lane == Lane.Calls && header.Length == 0:
                calls.Cancel(header.StreamId);
                return null;
            default:
                return RpcDrop.UnexpectedFrame;
        }
    }

    private RpcDrop? TakeMessage(in Caller from, in FrameHeader header, in ReadOnlySequence<byte> body)
    {
        byte[]? message = FrameBody.Own(header, body, options.MaxFrameBytes);
        if (message is null)
            return RpcDrop.MalformedBody;
        try
        {
            callee.Receive(from, (ServerMethod)header.Method, message);
            return null;
        }
        catch (InvalidDataException malformed)
        {
            RpcLog.MessageFailed(log, from.Id, header.Method, malformed);
            return RpcDrop.MalformedMessage;
        }
    }

    private async Task ServeStreamAsync(AcceptedConnection accepted)
    {
        var stream = new InboundStream(accepted.Input, options, onFrame: () => Volatile.Write(ref _lastFrameAt, time.GetTimestamp()));
        _stream = stream;
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(transport.ConnectionClosed);
        var answer = new FrameBuffer();
        try
        {
            (byte method, byte[] header) = await stream.OpenAsync(gone.Token).ConfigureAwait(false);
            try
            {
                if (accepted.Refusal(MethodForm.Stream, method) is { } reason)
                {
                    drops.Count(RpcDrop.NotAllowed);
                    throw new ServerErrorException(0, reason);
                }

                var reply = new ReplyStream(accepted.Output, options);
                Task taken = callee.TakeStreamAsync(accepted.Hello.Caller, (ServerMethod)method, header, stream, reply, gone.Token);
                bool isHeard = accepted.Hello.Lane == Lane.AgentStream && accepted.Hello.Features.HasFlag(Features.Pulse);
                await (isHeard ? PulseUntilAsync(taken, reply, gone.Token) : taken).ConfigureAwait(false);
                answer.Append(FrameType.Answer, FrameFlags.None, method, 0, default);
            }
            catch (ServerErrorException refusal)
            {
                answer.Append(FrameType.Error, FrameFlags.None, refusal.Code, 0, FrameBody.Text(refusal.Message));
            }
            catch (Exception fault) when (fault is not OperationCanceledException && stream.Violation is null && !gone.IsCancellationRequested)
            {
                RpcLog.CallFailed(log, accepted.Hello.NodeId, method, fault);
                answer.Append(FrameType.Error, FrameFlags.None, 0, 0, FrameBody.Text(fault.Message));
            }
        }
        catch (InvalidDataException) when (stream.Violation is { } drop)
        {
            Close(drop, $"{drop} in a stream");
            return;
        }

        await accepted.Output.WriteAsync(answer.Memory, gone.Token).ConfigureAwait(false);
        answer.Release();
        await stream.DrainAsync(gone.Token).ConfigureAwait(false);
    }

    private async Task PulseUntilAsync(Task taken, ReplyStream reply, CancellationToken gone)
    {
        using var complete = new CancellationTokenSource();
        Task pulse = reply.PulseAsync(time, complete.Token, gone);
        try
        {
            await taken.ConfigureAwait(false);
        }
        finally
        {
            await complete.CancelAsync().ConfigureAwait(false);
            await pulse.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task EndAsync(AcceptedConnection? accepted)
    {
        try
        {
            if (accepted is not null && !_isClosed)
                await accepted.Output.FlushAsync().ConfigureAwait(false);
            await transport.Transport.Output.CompleteAsync().ConfigureAwait(false);
            await transport.Transport.Input.CompleteAsync().ConfigureAwait(false);
            if (accepted?.Output is System.Net.Security.SslStream secured)
                await secured.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception broken) when (broken is IOException or OperationCanceledException or ObjectDisposedException or InvalidOperationException)
        {
            // The connection is already closed.
        }

        await transport.DisposeAsync().ConfigureAwait(false);
    }
}
