using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>The running calls of one accepted connection. Thread-safe.</summary>
internal sealed class InboundCalls(AcceptedConnection caller, IRpcHandler callee, FrameSender sender, ByteBudget held,
    RpcOptions options, Drops<RpcDrop> drops, ILogger log)
{
    /// <summary>Shorter requests get an array of their own: many of them wait for minutes, and the collector frees them cheaply.</summary>
    private const int LeastLentBytes = 16 * 1024;

    /// <summary>Longer requests are not lent: the pool rounds up to a power of two, which the caller's budget does not count.</summary>
    private const int MostLentBytes = 1024 * 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<uint, RunningCall> _running = [];
    private bool _hasLoggedRefusal;

    /// <summary>Number of running calls.</summary>
    public int Count => _running.Count;

    /// <summary>Starts or rejects the call in the current frame.</summary>
    /// <exception cref="RpcDropException">The connection must be closed.</exception>
    public void Start(FrameInput input, EventLoop? loop)
    {
        (FrameHeader header, int bytes) = (input.Header, input.BodyBytes);
        if (header is { StreamId: SilenceWatch.PingStreamId, Method: 0, Length: 0 })
        {
            sender.TryAppend(FrameType.Answer, header.Method, header.StreamId, default, int.MaxValue);
            return;
        }

        if (caller.Refusal(MethodForm.Call, header.Method) is { } refusal)
        {
            CountRefusal(RpcDrop.NotAllowed, refusal);
            sender.TryAppend(FrameType.Error, 0, header.StreamId, FrameInput.BodyOf(refusal), int.MaxValue);
            return;
        }

        if (bytes < 0 || bytes > options.MaxBodyBytes(header))
            throw new RpcDropException(bytes < 0 ? RpcDrop.MalformedBody : RpcDrop.FrameTooLong);
        bool isFull = Count >= options.MaxCallsPerConnection;
        if (isFull || !held.TryTake(bytes))
        {
            drops.Count(isFull ? RpcDrop.TooManyCalls : RpcDrop.TooManyBytes);
            sender.TryAppend(FrameType.Rejected, 0, header.StreamId,
                isFull ? "too many calls run on this connection"u8 : "the server holds as many bytes of requests as it may"u8,
                int.MaxValue);
            return;
        }

        try
        {
            bool hasParts = header.Flags.HasFlag(FrameFlags.Parts);
            var call = new RunningCall { Parts = hasParts ? new OpenCall(sender, header.StreamId, loop, options, drops) : null };
            lock (_gate)
            {
                if (!_running.TryAdd(header.StreamId, call))
                    throw input.Unexpected();
            }

            bool isLent = bytes is >= LeastLentBytes and <= MostLentBytes && CallerRights.IsRequestLent((ServerMethod)header.Method);
            byte[] request = input.Copy(bytes, rents: isLent);
            Task answered = AnswerAsync(header.Method, header.StreamId, request.AsMemory(0, bytes), call.Parts, call.Token);
            Duties.OfProcess.Track("RPC call", isLent ? ReturnAfterAsync(answered, request) : answered);
        }
        catch (RpcDropException)
        {
            held.Return(bytes);
            throw;
        }
    }

    /// <summary>Passes on the part in the current frame, unless its call has ended.</summary>
    public void TakePart(FrameInput input)
    {
        OpenCall? open;
        lock (_gate)
            open = _running.GetValueOrDefault(input.Header.StreamId)?.Parts;
        open?.Receiver?.Invoke(input.Borrow(options.MaxQueuedCallBytes), open);
    }

    /// <summary>Cancels a call, whose handler learns it on the thread pool. The call may have ended already.</summary>
    public void Cancel(uint streamId)
    {
        if (Take(streamId) is { } call)
            Duties.OfProcess.Track("end of an RPC call", call.CancelAsync());
        else
            sender.Withdraw(streamId);
    }

    /// <summary>Cancels all calls, after the last frame of the connection.</summary>
    public void CancelAll()
    {
        lock (_gate)
            Array.ForEach<uint>([.. _running.Keys], Cancel);
    }

    /// <summary>Counts a refused call. Logs only the first one of a connection, so that a caller cannot flood the log.</summary>
    private void CountRefusal(RpcDrop drop, string reason)
    {
        drops.Count(drop);
        if (!_hasLoggedRefusal)
            RpcLog.CallRefused(log, caller.Hello.NodeId, reason);
        _hasLoggedRefusal = true;
    }

    private RunningCall? Take(uint streamId)
    {
        lock (_gate)
        {
            _running.Remove(streamId, out RunningCall? call);
            call?.Parts?.End();
            return call;
        }
    }

    /// <summary>Returns a request to the pool once its handler has ended and its answer is copied, not when the caller cancels.</summary>
    private static async Task ReturnAfterAsync(Task answered, byte[] request)
    {
        await answered.ConfigureAwait(false);
        SpareArrays.Return(request);
    }

    private async Task AnswerAsync(
        byte method, uint streamId, ReadOnlyMemory<byte> request, OpenCall? parts, CancellationToken cancellation)
    {
        (FrameType Type, byte Code, ReadOnlyMemory<byte> Body) answer;
        try
        {
            Caller from = caller.Hello.Caller with { Call = parts };
            ReadOnlyMemory<byte> result = await callee.AnswerAsync(from, (ServerMethod)method, request, cancellation).ConfigureAwait(false);
            if (result.Length > FrameInput.MaxLoopBytes && EventLoop.Current is not null)
                await Task.Yield();
            answer = result.Length <= options.MaxFrameBytes
                ? (FrameType.Answer, method, result)
                : (FrameType.Error, (byte)0, FrameInput.BodyOf($"the answer has {result.Length} bytes, more than {options.MaxFrameBytes}"));
        }
        catch (ServerErrorException refusal)
        {
            answer = (FrameType.Error, refusal.Code, FrameInput.BodyOf(refusal.Message));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            answer = default;
        }
        catch (InvalidDataException malformed)
        {
            CountRefusal(RpcDrop.MalformedMessage, malformed.Message);
            answer = (FrameType.Error, (byte)0, FrameInput.BodyOf(malformed.Message));
        }
#pragma warning disable CA1031 // Reported to the caller and logged. Other calls continue.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            RpcLog.CallFailed(log, caller.Hello.NodeId, method, fault);
            answer = (FrameType.Error, (byte)0, FrameInput.BodyOf(fault.Message));
        }

        // Return the budget only now, not when the caller cancels: the handler may use the request until it ends.
        held.Return(request.Length);
        // A call that is no longer in the table was cancelled and gets no answer.
        if (Take(streamId) is null)
            return;
        // The empty answer to a call with parts ends a stream. What the stream has sent on other calls must arrive first.
        long sentAt = parts is not null && answer.Body.IsEmpty
            ? sender.TryAppendInOrder(answer.Type, answer.Code, streamId)
            : sender.TryAppendAnswer(answer.Type, answer.Code, streamId, answer.Body, Count);
        if (sentAt != FrameSender.NotAppended)
            return;
        // The queue is full, or the connection is closed. Short frames always fit into the queue.
        if (sender.TryAppend(FrameType.Error, 0, streamId, "too many answers wait to be read"u8, int.MaxValue,
            Count) != FrameSender.NotAppended)
            drops.Count(RpcDrop.TooManyBytes);
    }

    private sealed class RunningCall : CancellationTokenSource
    {
        public OpenCall? Parts { get; init; }
    }
}
