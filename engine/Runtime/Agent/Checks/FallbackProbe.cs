using Praetor.Core.Background;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>
/// Asks through a proxy, and then the service itself if that fails (mesh 6). Central defaults also reach services whose sidecar does not
/// run, or does not lead to what the check names. Those must not become critical.
/// </summary>
internal sealed class FallbackProbe(ICheckProbe throughProxy, ICheckProbe direct, TimeProvider time, bool hasPassed = false) : ICheckProbe
{
    /// <summary>The proxy is known to lead to the service, so its answers count. The check's own address may be another program.</summary>
    private bool _hasPassedThroughProxy = hasPassed;

    /// <summary>Each of the two ways has a time-out of its own.</summary>
    public TimeSpan Timeout => System.Threading.Timeout.InfiniteTimeSpan;

    public async ValueTask<CheckResult> RunAsync(CancellationToken deadline)
    {
        CheckResult exposed = await RunAsync(throughProxy, deadline).ConfigureAwait(false);
        _hasPassedThroughProxy |= exposed.Status == CheckStatus.Passing;
        bool isFinal = exposed.Status != CheckStatus.Critical || (_hasPassedThroughProxy && !exposed.IsUnanswered);
        if (isFinal || deadline.IsCancellationRequested)
            return exposed;
        CheckResult own = await RunAsync(direct, deadline).ConfigureAwait(false);
        return own.IsUnanswered && !exposed.IsUnanswered ? exposed : own;
    }

    public void Dispose()
    {
        throughProxy.Dispose();
        direct.Dispose();
    }

    private async ValueTask<CheckResult> RunAsync(ICheckProbe probe, CancellationToken stop)
    {
        using CancellationTokenSource timeout = time.Deadline(probe.Timeout);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        return await probe.RunAsync(deadline.Token).ConfigureAwait(false);
    }
}
