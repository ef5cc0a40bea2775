using Praetor.Core.Background;

namespace Praetor.Api.ProxyConfig;

/// <summary>The clock and the one timer of a core of the supply. For one caller at a time.</summary>
/// <param name="time">Clock.</param>
/// <param name="wake">Called on any thread when the time has come.</param>
internal sealed class Alarm(TimeProvider time, Action wake) : IDisposable
{
    private CancellationTokenSource? _timer;
    private long? _dueMs;

    public long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>True from its time until it is set again.</summary>
    public bool HasRung => _timer is { IsCancellationRequested: true };

    /// <summary>Sets it, or clears it with null. One that has rung too early is set anew for the same time.</summary>
    public void Set(long? dueMs)
    {
        if (dueMs == _dueMs && !HasRung)
            return;
        _timer?.Dispose();
        _dueMs = dueMs;
        _timer = dueMs is { } due ? time.Deadline(TimeSpan.FromMilliseconds(Math.Max(1, due - NowMs))) : null;
        _timer?.Token.Register(wake);
    }

    public void Dispose() => _timer?.Dispose();
}
