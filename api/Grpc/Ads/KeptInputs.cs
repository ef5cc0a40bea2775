using Grpc.Core;
using Praetor.Api.Proxy;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Grpc.Ads;

/// <summary>The inputs that a stream has left. Thread-safe.</summary>
/// <param name="inputs">They are still followed.</param>
/// <param name="inUse">The certificates and far clusters of the stream's last configuration.</param>
internal sealed class KeptInputs(EnvoyInputs inputs, ProxySetup inUse)
{
    private readonly Lock _gate = new();
    private Task _last = Task.CompletedTask;
    private bool _hasEnded;

    /// <inheritdoc cref="EnvoyInputs.MayStandInFor"/>
    public bool MayStandInFor(EnvoyInputs other) => inputs.MayStandInFor(other);

    /// <summary>Returns the newest setup; null while an input is missing or refused, and after the end.</summary>
    public Task<ProxySetup?> ComposeAsync() => InTurnAsync(isEnd: false);

    /// <summary>Returns the far clusters of the newest setup, or else those of the stream's last one.</summary>
    public async Task<ProxyPlan> FarPlanAsync() =>
        inUse.Plan.Clusters.Count > 0 && await ComposeAsync().ConfigureAwait(false) is { } newest
            ? EnvoyFeed.FarPartOf(newest.Plan)
            : inUse.Plan;

    /// <summary>Stops following. Call it once.</summary>
    public Task EndAsync() => InTurnAsync(isEnd: true);

    private Task<ProxySetup?> InTurnAsync(bool isEnd)
    {
        lock (_gate)
        {
            Task<ProxySetup?> next = RunAsync(_last, isEnd);
            _last = next;
            return next;
        }
    }

    private async Task<ProxySetup?> RunAsync(Task before, bool isEnd)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        if (isEnd)
            inputs.Dispose();
        _hasEnded |= isEnd;
        try
        {
            return _hasEnded ? null : inputs.Compose(inUse);
        }
        catch (Exception refusal) when (refusal is RpcException or PermissionDeniedException)
        {
            // The new stream asks the servers itself, and gets its own refusal.
            return null;
        }
    }
}
