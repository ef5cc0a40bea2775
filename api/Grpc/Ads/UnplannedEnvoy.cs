using Praetor.Api.ProxyConfig.Refusals;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Watches the intentions of an Envoy whose proxy the agent has, but the catalog has lost (dataplane 11.5). After a restore it gets no
/// plan until it is registered again, and that never happens if the registration's token is gone, too. For one caller at a time.
/// </summary>
internal sealed class UnplannedEnvoy(AdsClient client, EnvoyParts parts) : IDisposable
{
    private WatchedMark? _watched;
    private AccessMark? _mark;
    private bool _isClosed;

    /// <summary>Takes the mark that the Envoy has from an earlier stream.</summary>
    public void Recall(DeltaRequest first)
    {
        if (_mark is not null || first.TypeUrl != XdsType.Listener.Url())
            return;
        _mark = first.InitialVersions.Values.Select(AccessMark.In).FirstOrDefault(static mark => mark is not null);
        client.Wake();
    }

    /// <summary>Takes the mark of a new configuration, which opens what was closed. Null for a proxy without intentions.</summary>
    public void Configured(AccessMark? mark)
    {
        Dispose();
        _mark = mark;
        _isClosed = false;
    }

    /// <summary>True once, when the Envoy must close. Call it while the catalog lacks the proxy.</summary>
    public bool MustClose()
    {
        if (_mark is null || _isClosed)
            return false;
        _watched ??= parts.Judge.Watch(client.Node.Id, _mark, parts.DeniesByDefault, client.Wake);
        return _isClosed = _watched?.Judge()?.Verdict == AccessVerdict.MayDeny;
    }

    public void Dispose()
    {
        _watched?.Dispose();
        _watched = null;
    }
}
