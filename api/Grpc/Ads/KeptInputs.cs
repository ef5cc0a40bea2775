using Grpc.Core;
using Praetor.Api.Proxy;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Grpc.Ads;

/// <summary>The inputs that a stream has left. Thread-safe.</summary>
/// <param name="inputs">They are still subscribed to.</param>
/// <param name="inUse">The certificates and far clusters of the stream's last configuration.</param>
internal sealed class KeptInputs(EnvoyInputs inputs, ProxySetup inUse) : IDisposable
{
    private readonly Lock _gate = new();
    private bool _isDisposed;

    /// <inheritdoc cref="EnvoyInputs.MayStandInFor"/>
    public bool MayStandInFor(EnvoyInputs other) => inputs.MayStandInFor(other);

    /// <summary>Returns the newest setup; null while an input is missing or refused, and after the end.</summary>
    public ProxySetup? Compose()
    {
        try
        {
            lock (_gate)
                return _isDisposed ? null : inputs.Compose(inUse);
        }
        catch (PermissionDeniedException)
        {
            // The new stream asks the servers itself, and gets its own refusal.
            return null;
        }
    }

    /// <summary>Returns the far clusters of the newest setup, or else those of the stream's last one.</summary>
    public ProxyPlan FarPlan() => inUse.Plan.Clusters.Count > 0 && Compose() is { } newest ? EnvoyFeed.FarPartOf(newest.Plan) : inUse.Plan;

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            inputs.Dispose();
        }
    }
}
