using System.Threading.Tasks.Sources;

namespace Praetor.Transport.Sockets;

/// <summary>
/// Says that one direction of a socket may be ready. Its user calls <see cref="Clear"/> before each system call, so that an event during
/// the call is not lost. One waiter at a time; any thread may set it.
/// </summary>
internal sealed class Readiness : IValueTaskSource
{
    private const int NotReady = 0, Ready = 1, Awaited = 2;

    private ManualResetValueTaskSourceCore<bool> _wait;
    private int _state;
    private bool _mayContinueOnLoop;

    public bool IsSet => Volatile.Read(ref _state) == Ready;

    /// <summary>Completes when it is set.</summary>
    public ValueTask WaitAsync(bool onLoop)
    {
        _wait.Reset();
        _mayContinueOnLoop = onLoop;
        return Interlocked.CompareExchange(ref _state, Awaited, NotReady) == Ready ? default : new ValueTask(this, _wait.Version);
    }

    public void Clear() => Interlocked.Exchange(ref _state, NotReady);

    /// <summary>Sets it. If the loop does so, a waiter that has asked for it runs within this call.</summary>
    public void Set(bool isLoop = false)
    {
        if (Interlocked.Exchange(ref _state, Ready) != Awaited)
            return;
        _wait.RunContinuationsAsynchronously = !(isLoop && _mayContinueOnLoop);
        _wait.SetResult(true);
    }

    /// <summary>Lets a cancellation end the wait. Look at the token between <see cref="Clear"/> and the wait.</summary>
    public CancellationTokenRegistration SetOn(CancellationToken cancellation) =>
        cancellation.UnsafeRegister(static self => ((Readiness)self!).Set(), this);

    void IValueTaskSource.GetResult(short token) => _wait.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _wait.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wait.OnCompleted(continuation, state, token, flags);
}
