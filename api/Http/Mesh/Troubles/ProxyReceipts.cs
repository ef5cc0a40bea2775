using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>Why a proxy may not have what the state says.</summary>
/// <param name="Proxy">Its last report, or an empty one that names it.</param>
/// <param name="Why">A clause about it.</param>
internal sealed record ProxyLag(ProxyReport Proxy, string Why)
{
    /// <summary>True if nothing is known about it.</summary>
    public bool IsSilent { get; init; }

    /// <summary>True if no fault is known, so that its next report may end the doubt.</summary>
    public bool IsPending { get; init; }

    /// <summary>Returns the sentence for the reader.</summary>
    /// <param name="what">What may be old: <c>intentions</c> or <c>routes</c>.</param>
    public string TextOf(string what) =>
        $"{Proxy.Title} {(IsSilent ? "may not be" : "is not")} up to date, so its old {what} may apply: {Why}";
}

/// <summary>
/// Says which proxies are not known to have received the present intentions (mesh 14). For one request. It computes the intentions of a
/// service once, and then costs a few look-ups for each proxy.
/// </summary>
/// <param name="reports">What the caller may see.</param>
/// <param name="datacenter">Of the servers.</param>
/// <param name="otherwise">The decision about calls without a matching intention.</param>
internal sealed class ProxyReceipts(VisibleReports reports, string datacenter, IntentionDecision otherwise)
{
    private readonly Dictionary<string, string[]> _hashes = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the lags of the proxies before a service. Those that last come first.</summary>
    /// <param name="service">The called service.</param>
    /// <param name="instances">Its instances in the mesh, as the caller sees them.</param>
    public List<ProxyLag> AtEnds(string service, IEnumerable<CallInstance> instances) =>
    [
        .. from instance in instances
           let proxy = reports.Root.Catalog.FindService(instance.Node, instance.Id)
           // A service that speaks mutual TLS itself has no proxy.
           where proxy is { Kind.Length: > 0 }
           // Callers avoid an instance that is not healthy. It counts only if it is known to run, because its checks can pass any moment.
           where instance.IsHealthy || reports.LifeOf(proxy) != Life.Unknown
           let lag = OfIntentions(proxy, service)
           where lag is not null
           orderby lag.IsPending, lag.IsSilent
           select lag,
    ];

    /// <summary>Returns the lags of a caller's proxies that are known to have old routes or instances.</summary>
    public List<ProxyLag> AtCallers(string service)
    {
        IEnumerable<ProxyLag> refused = reports.Tokens.RefusedOf(service).Values.Select(LagOf);
        IEnumerable<ProxyLag> lost = reports.Disconnected(service).Select(static each => Unconnected(each.Proxy));
        IEnumerable<ProxyLag> others = reports.Of(service)
            .Where(static each => each.Facts is { HasOldWays: true } or { HasOldRules: true } or { AwaitsListeners: true }).Select(Running);
        return [.. refused.Concat(lost).Concat(others).DistinctBy(static each => each.Proxy.Name).OrderBy(static each => each.IsPending)];
    }

    private static ProxyLag LagOf(RefusedProxy refused) => new(refused.Proxy, $"{ProxyFacts.TokenRefused} {refused.Since}");

    private static ProxyLag Unconnected(ProxyReport envoy) => new(envoy, $"it is not connected{envoy.Facts.Behind}");

    private static ProxyLag Running(ProxyReport report)
    {
        ProxyFacts facts = report.Facts;
        return facts.Lag.Length > 0 ? new(report, $"it {facts.Lag}{facts.Behind}")
            : new(report, $"its report of {ProxyFacts.TimeOf(report.Arrived.Wall)} does not confirm the last change") { IsPending = true };
    }

    /// <summary>Null if the proxy has the present intentions of a service, or admits nobody.</summary>
    private ProxyLag? OfIntentions(ServiceRecord proxy, string service)
    {
        Life life = reports.LifeOf(proxy);
        RefusedProxy? refused = reports.Tokens.RefusedOf(ProxyRights.ServiceOf(proxy)).GetValueOrDefault(VisibleReports.NameOf(proxy));
        if (life >= Life.Closed || refused is { IsClosed: true })
            return null;
        ProxyReport? report = reports.LastOf(proxy);
        if (report is not null && Confirms(report, service))
            return null;
        // The agent follows for a refused proxy or closes it, and says so at its next look.
        if (refused is not null)
            return LagOf(refused) with { IsPending = report is not null && MayBeProtected(report) };
        if (report is null)
        {
            string why = life == Life.Refused ? "its token is deleted or has expired" : "it sends no report";
            return new(reports.Blank(proxy), why) { IsSilent = true, IsPending = life != Life.Refused };
        }

        return reports.IsRunning(report) ? Running(report) : Unconnected(report);
    }

    private bool MayBeProtected(ProxyReport report) =>
        reports.IsRecent(report) && report.Facts.TokenRefusal is not { Protection: Core.Mesh.Supply.Protection.None };

    private bool Confirms(ProxyReport report, string service)
    {
        ProxyFacts facts = report.Facts;
        // Of an Envoy without a stream, only an agent that watches over it knows what it has.
        bool isCurrent = reports.IsRunning(report) || (facts.TokenRefusal is not null && reports.IsRecent(report));
        if (!isCurrent || facts.HasOldRules || facts.AwaitsListeners)
            return false;
        return Array.Exists(HashesOf(service), facts.Intentions.Contains);
    }

    /// <summary>The second is that at an agent whose proxies deny by default.</summary>
    private string[] HashesOf(string service)
    {
        if (_hashes.TryGetValue(service, out string[]? known))
            return known;
        var settings = new PlanRequest("", "", datacenter, otherwise.IsAllowed);
        ServiceAccess access = ProxyAccess.Of(reports.Root, new AccessSubject(service, IsGateway: false), settings).Services[0];
        return _hashes[service] = [access.Hash, access.Denying().Hash];
    }
}
