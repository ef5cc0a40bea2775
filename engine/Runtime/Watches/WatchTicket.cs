using System.Threading.Tasks.Sources;
using Praetor.Core.Ports;
using Praetor.Core.State;

namespace Praetor.Runtime.Watches;

/// <summary>
/// One registered wait. Await only one <see cref="WaitAsync"/> at a time; <see cref="Dispose"/> unregisters. A change between two waits is
/// remembered and ends the next one at once. It is its own lock, because there may be a million.
/// </summary>
public sealed class WatchTicket : WheelEntry, IDisposable, IValueTaskSource<WakeReason>
{
    private readonly WatchHub _hub;
    private readonly WatchTicket? _wakes;
    private ManualResetValueTaskSourceCore<WakeReason> _wait;
    private CancellationTokenRegistration _cancellation;
    private EventLoop? _loop;
    private WakeReason _reason;
    private bool _waiting;
    private WakeReason? _kept;

    // With a ticket to wake, the bit of its own topic. Otherwise those of the tickets that have woken it.
    private ulong _bits;

    internal WatchTicket(WatchHub hub, WatchTopic topic, WatchTicket? wakes)
    {
        _hub = hub;
        _wakes = wakes;
        _bits = wakes is null ? 0 : topic.Bit;
        Topic = topic;
    }

    internal WatchTopic Topic { get; }

    /// <summary>False for the few topics by which a wait follows its rights, so that as many queries fit with ACLs as without.</summary>
    internal bool IsCounted => _wakes is null || Topic is not
        ({ Kind: WatchKind.Token } or { Kind: WatchKind.Table, Key: [(byte)WatchTable.AclPolicies or (byte)WatchTable.AclRoles] });

    // Next ticket in the topic's list; guarded by the stripe's lock.
    internal WatchTicket? NextOnTopic { get; set; }

    internal WatchTicket? PreviousOnTopic { get; set; }

    internal bool Linked { get; set; }

    /// <summary>
    /// Completes when the topic has changed since the registration, or since the last wait that reported a change. Also completes after
    /// <paramref name="timeout"/>, or throws <see cref="OperationCanceledException"/>. A wait that begins on an event loop
    /// continues there, any other on the thread pool. A negative timeout counts as zero, also <see cref="Timeout.InfiniteTimeSpan"/>.
    /// </summary>
    public ValueTask<WakeReason> WaitAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        lock (this)
        {
            if (_waiting)
                throw new InvalidOperationException("one wait at a time");
            if (_kept is { } reason)
            {
                _kept = null;
                return ValueTask.FromResult(reason);
            }

            if (cancellation.IsCancellationRequested)
                return ValueTask.FromCanceled<WakeReason>(cancellation);
            _wait.Reset();
            _loop = EventLoop.Current;
            _wait.RunContinuationsAsynchronously = _loop is null;
            _waiting = true;
        }

        _hub.Timeouts.Arm(this, timeout);
        _cancellation = cancellation.UnsafeRegister(static (ticket, token) => ((WatchTicket)ticket!).Cancel(token), this);
        return new ValueTask<WakeReason>(this, _wait.Version);
    }

    /// <summary>
    /// Returns the <see cref="WatchTopic.Bit"/> of each other ticket that has woken this one since the last call. Read the root after it.
    /// </summary>
    public ulong TakeChangedBits() => Interlocked.Exchange(ref _bits, 0);

    /// <summary>Unregisters; may be called twice.</summary>
    public void Dispose()
    {
        _hub.Unregister(this);
        _hub.Timeouts.Disarm(this);
        _cancellation.Dispose();
    }

    internal void Complete(WakeReason reason)
    {
        if (_wakes is { } other)
        {
            Interlocked.Or(ref other._bits, _bits);
            other.Complete(reason);
            return;
        }

        lock (this)
        {
            if (!_waiting)
            {
                if (reason != WakeReason.TimedOut)
                    _kept = reason;
                return;
            }

            _waiting = false;
        }

        _reason = reason;
        if (_loop is { } loop)
            loop.Post(static ticket => ((WatchTicket)ticket!).Continue(), this);
        else
            Continue();
    }

    private void Continue() => _wait.SetResult(_reason);

    /// <inheritdoc/>
    protected internal override void OnDue()
    {
        // If the entry was armed again, this timeout belongs to an earlier wait.
        if (!IsArmed)
            Complete(WakeReason.TimedOut);
    }

    private void Cancel(CancellationToken token)
    {
        lock (this)
        {
            if (!_waiting)
                return;
            _waiting = false;
        }

        _wait.RunContinuationsAsynchronously = true;
        _wait.SetException(new OperationCanceledException(token));
    }

    WakeReason IValueTaskSource<WakeReason>.GetResult(short token)
    {
        _hub.Timeouts.Disarm(this);
        _cancellation.Dispose();
        return _wait.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource<WakeReason>.GetStatus(short token) => _wait.GetStatus(token);

    void IValueTaskSource<WakeReason>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wait.OnCompleted(continuation, state, token, flags);
}
