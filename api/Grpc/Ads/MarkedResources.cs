using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>Begins the versions of listeners and routes that have intentions with the mark of these (dataplane 11.5). Immutable.</summary>
internal sealed class MarkedResources
{
    private readonly bool _isGateway;
    private readonly string _whole;

    /// <summary>A gateway's routes have only the digest of their own service, so that a change of another one leaves them alone.</summary>
    private readonly Dictionary<string, string> _byFamily = new(StringComparer.Ordinal);

    /// <param name="plan">Of the proxy.</param>
    /// <param name="access">What that admits.</param>
    /// <param name="mark">Has a digest for each of its services, in their order.</param>
    public MarkedResources(ProxyPlan plan, ProxyAccess access, AccessMark mark)
    {
        _isGateway = mark.Subject.IsGateway;
        _whole = mark.Text;
        if (!_isGateway)
            return;
        Dictionary<string, string> digests = access.Hashes.Zip(mark.Digests).ToDictionary();
        foreach (PlanEntrance entrance in plan.Listeners.SelectMany(static listener => listener.Entrances))
        {
            if (entrance is { Hosts: not null, ServerNames: [var family, ..] } && access.Find(ProxyAccess.ServiceOf(entrance)) is { } own)
                _byFamily[family] = (mark with { Digests = [digests[own.Hash]] }).Text;
        }
    }

    /// <summary>Returns a listener with its mark, if it has intentions.</summary>
    /// <param name="listener">The listener.</param>
    /// <param name="isPublic">True if it is that of a sidecar, or the user's own in its place.</param>
    public XdsResource OfListener(XdsResource listener, bool isPublic)
    {
        bool hasIntentions = _isGateway ? listener.Rules != 0 : isPublic;
        return hasIntentions ? listener.Marked(_whole) : listener;
    }

    /// <summary>Returns routes with their mark, if they have intentions.</summary>
    public XdsResource OfRoutes(XdsResource routes)
    {
        if (_isGateway)
            return _byFamily.TryGetValue(GuardedRoutes.FamilyOf(routes.Name), out string? own) ? routes.Marked(own) : routes;
        return GuardedRoutes.ArePublic(routes.Name) ? routes.Marked(_whole) : routes;
    }
}
