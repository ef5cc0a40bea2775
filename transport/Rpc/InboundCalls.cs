using System.Buffers;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>The running calls of one accepted connection. Thread-safe.</summary>
internal sealed class InboundCalls(AcceptedConnection caller, IRpcHandler callee, FrameSender sender, ByteBudget held, RpcOptions options, RpcDrops drops, ILogger log)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<uint, CancellationTokenSource> _running = [];
    private bool _isClosed;
    private bool _hasLoggedRefusal;

    /// <summary>Number of running calls.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _running.Count;
        }
    }

    /// <summary>
    /// Starts or rejects a call. Returns the reason if the connection must be closed, otherwise null. The body is only valid during this
    /// method.
    /// </summary>
    public RpcDrop? Start(in FrameHeader header, in ReadOnlySequence<byte> body)
    {
        if (header is { StreamId: SilenceWatch.PingStreamId, Method: 0, Length: 0 })
        {
            sender.TryAppend(FrameType.Answer, header.Method, header.StreamId, default, int.MaxValue);
            return null;
        }

        if (caller.Refusal(MethodForm.Call, header.Method) is { } refusal)
        {
            CountRefusal(RpcDrop.NotAllowed, refusal);
            sender.TryAppend(FrameType.Error, 0, header.StreamId, FrameBody.Text(refusal), int.MaxValue);
            return null;
        }

        int bytes = header.Flags.HasFlag(FrameFlags.Compressed) ? CompressedBody.ClaimedBytes(body) : header.Length;
        if (bytes < 0)
            return RpcDrop.MalformedBody;
        if (bytes > options.MaxBodyBytes(header))
            return RpcDrop.FrameTooLong;
        var cancel = new CancellationTokenSource();
        RpcDrop? rejected;
        lock (_gate)
        {
            if (_isClosed)
                return null;
            rejected = _running.Count >= options.MaxCallsPerConnection ? RpcDrop.TooManyCalls : held.TryTake(bytes) ? null : RpcDrop.TooManyBytes;
            if (rejected is null && !_running.TryAdd(header.StreamId, cancel))
            {
                held.Return(bytes);
                return RpcDrop.UnexpectedFrame;
            }
        }

        if (rejected is { } reason)
        {
            drops.Count(reason);
            sender.TryAppend(FrameType.Rejected, 0, header.StreamId,
                reason == RpcDrop.TooManyCalls ? "too many calls run on this connection"u8 : "the server holds as many bytes of requests as it may"u8, int.MaxValue);
            return null;
        }

        byte[]? request = FrameBody.Own(header, body, bytes);
        if (request is null)
        {
            held.Return(bytes);
            return RpcDrop.MalformedBody;
        }

        AnswerAsync(header.Method, header.StreamId, request, cancel.Token).Detach("RPC call");
        return null;
    }

    /// <summary>Cancels a call. The call may have ended already, while the cancellation was on its way.</summary>
    public void Cancel(uint streamId) => Take(streamId, out _)?.Cancel();

    /// <summary>Cancels all calls, because the connection is closed.</summary>
    public void CancelAll()
    {
        CancellationTokenSource[] running;
        lock (_gate)
        {
            _isClosed = true;
            running = [.. _running.Values];
            _running.Clear();
        }

        foreach (CancellationTokenSource cancel in running)
            cancel.Cancel();
    }

    /// <summary>Counts a refused call. Logs only the first one of a connection, so that a caller cannot flood the log.</summary>
    private void CountRefusal(RpcDrop drop, string reason)
    {
        drops.Count(drop);
        if (!_hasLoggedRefusal)
            RpcLog.CallRefused(log, caller.Hello.NodeId, reason);
        _hasLoggedRefusal = true;
    }

    private CancellationTokenSource? Take(uint streamId, out int left)
    {
        lock (_gate)
        {
            bool isTaken = _running.Remove(streamId, out CancellationTokenSource? cancel);
            left = _running.Count;
            return isTaken ? cancel : null;
        }
    }

    private async Task AnswerAsync(byte method, uint streamId, byte[] request, CancellationToken cancellation)
    {
        (FrameType Type, byte Code, ReadOnlyMemory<byte> Body) answer;
        try
        {
            ReadOnlyMemory<byte> result = await callee.AnswerAsync(caller.Hello.Caller, (ServerMethod)method, request, cancellation).ConfigureAwait(false);
            answer = result.Length <= options.MaxFrameBytes
                ? (FrameType.Answer, method, result)
                : (FrameType.Error, (byte)0, FrameBody.Text($"the answer has {result.Length} bytes, more than {options.MaxFrameBytes}"));
        }
        catch (ServerErrorException refusal)
        {
            answer = (FrameType.Error, refusal.Code, FrameBody.Text(refusal.Message));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            held.Return(request.Length);
            return;
        }
        catch (InvalidDataException malformed)
        {
            CountRefusal(RpcDrop.MalformedMessage, malformed.Message);
            answer = (FrameType.Error, (byte)0, FrameBody.Text(malformed.Message));
        }
#pragma warning disable CA1031 // Reported to the caller and logged. Other calls continue.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            RpcLog.CallFailed(log, caller.Hello.NodeId, method, fault);
            answer = (FrameType.Error, (byte)0, FrameBody.Text(fault.Message));
        }

        // Return the budget only now, not when the caller cancels: the handler may use the request until it ends.
        held.Return(request.Length);
        // A call that is no longer in the table was cancelled and gets no answer.
        if (Take(streamId, out int left) is null
            || sender.TryAppendAnswer(answer.Type, answer.Code, streamId, answer.Body, left) != FrameSender.NotAppended)
            return;
        // The queue is full, or the connection is closed. Short frames always fit into the queue.
        if (sender.TryAppend(FrameType.Error, 0, streamId, "too many answers wait to be read"u8, int.MaxValue, left) != FrameSender.NotAppended)
            drops.Count(RpcDrop.TooManyBytes);
    }
}
