using System.Threading.Tasks.Sources;
using Praetor.Core.Ports;

namespace Praetor.Transport.Rpc;

/// <summary>The optional callbacks of a call.</summary>
/// <param name="Receiver">Takes the parts that the server sends before its answer.</param>
/// <param name="KeepsWaiting">Lets the call outlast the silence of its server.</param>
internal readonly record struct CallHooks(PartReceiver? Receiver, SilencePolicy? KeepsWaiting);

/// <summary>A call that waits for its answer. The thread that takes it from its connection's table ends it, once.</summary>
internal sealed class PendingCall(uint streamId, int requestBytes, long dueAt, long timeout) : IValueTaskSource<ReadOnlyMemory<byte>>
{
    private readonly EventLoop? _loop = EventLoop.Current;
    private ManualResetValueTaskSourceCore<ReadOnlyMemory<byte>> _end = new() { RunContinuationsAsynchronously = true };

    /// <summary>Id of the call on its connection.</summary>
    public uint StreamId => streamId;

    public int RequestBytes => requestBytes;

    /// <summary>Timestamp of the deadline.</summary>
    public long DueAt { get; set; } = dueAt;

    /// <summary>The time that it was given, in ticks of timestamps.</summary>
    public long Timeout => timeout;

    /// <inheritdoc cref="CallHooks.KeepsWaiting"/>
    public SilencePolicy? KeepsWaiting { get; init; }

    /// <summary>Its side of a call that takes parts.</summary>
    public OpenCall? Parts { get; set; }

    /// <summary>
    /// Position of the call's frame among all bytes that the connection sends. Until it is known, the call counts as sent, because it may
    /// have run.
    /// </summary>
    public long SentAt { get; set; } = -1;

    /// <summary>The caller continues on its loop if it has one and the answer is short, otherwise on the thread pool.</summary>
    public void Answer(byte[] answer)
    {
        Parts?.End();
        _end.RunContinuationsAsynchronously = _loop is null || answer.Length > FrameInput.MaxLoopBytes;
        if (_end.RunContinuationsAsynchronously || _loop == EventLoop.Current)
            _end.SetResult(answer);
        else
            _loop!.Post(posted => _end.SetResult((byte[])posted!), answer);
    }

    public void Fail(Exception failure)
    {
        Parts?.End();
        _end.SetException(failure);
    }

    public ReadOnlyMemory<byte> GetResult(short token) => _end.GetResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _end.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _end.OnCompleted(continuation, state, token, flags);
}
