using Praetor.Core.Doctor;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>Finds the running proxies whose tokens are refused, or soon will be (mesh 14). For one request.</summary>
/// <param name="reports">What the caller may see.</param>
/// <param name="lives">Knows the token of each proxy's last report.</param>
/// <param name="now">The time.</param>
internal sealed class ProxyTokens(VisibleReports reports, ProxyLives lives, Moment now)
{
    private readonly Dictionary<string, Dictionary<string, RefusedProxy>> _refused = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, AclToken?> _tokens = new(StringComparer.Ordinal);

    /// <summary>A sender of an earlier term may have reported to another leader since, with another token.</summary>
    private IEnumerable<ProxySender> Senders => lives.Senders.Where(each => each.AccessorId is not null && each.Term == reports.Term);

    private ILookup<string, ProxySender> ByService =>
        field ??= Senders.ToLookup(static each => each.Service, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the readable services that may have a refused proxy, sorted.</summary>
    public IEnumerable<string> Services()
    {
        IEnumerable<string> told = reports.ServicesWith(static all => all.Any(static each => each.Facts.TellsOfRefusal));
        IEnumerable<string> seen = from each in ByService where reports.Rights.ServiceRead(each.Key) && each.Any(IsLost) select each.Key;
        return told.Union(seen, StringComparer.OrdinalIgnoreCase).Order(StringComparer.Ordinal);
    }

    /// <summary>Returns the refused proxies of a service or gateway, by node and id.</summary>
    public IReadOnlyDictionary<string, RefusedProxy> RefusedOf(string service)
    {
        if (_refused.TryGetValue(service, out Dictionary<string, RefusedProxy>? known))
            return known;
        IEnumerable<ServiceRecord?> suspects = reports.Registered(service).Where(static each => each.Facts.TellsOfRefusal)
            .Select(each => reports.Root.Catalog.FindService(each.Node, each.Id))
            .Concat(ByService[service].Where(IsLost).Select(RegistrationOf));
        return _refused[service] = suspects.OfType<ServiceRecord>().DistinctBy(VisibleReports.NameOf)
            .OrderBy(VisibleReports.NameOf, StringComparer.Ordinal).Select(Judge).OfType<RefusedProxy>()
            .ToDictionary(static each => each.Proxy.Name, StringComparer.Ordinal);
    }

    /// <summary>Returns the proxies that report with a token that ends soon, and cannot replace it.</summary>
    public IEnumerable<(ProxySender Proxy, DateTimeOffset End)> Ending() =>
        from sender in Senders
        where !sender.LogsIn
        let token = TokenOf(sender)
        where token is not null && Expiries.EndsSoonForProxy(token, now.Wall)
        where RegistrationOf(sender) is { } proxy && reports.LifeOf(proxy) == Life.Reports
        select (sender, token.ExpirationTime!.Value);

    /// <summary>Returns the proxies that report, or that run although their token is refused.</summary>
    public IEnumerable<ProxySender> Running() => Senders.Where(sender => RegistrationOf(sender) is { } proxy && Runs(proxy));

    /// <summary>The last report of a built-in proxy outlasts it, so an overdue one counts only while the port is open.</summary>
    private bool Runs(ServiceRecord proxy)
    {
        ProxyReport? report = reports.LastOf(proxy);
        bool isHeard = report is not null && (report.IsOfEnvoy || now - report.Arrived < ProxyLives.Overdue);
        if (isHeard && reports.IsRunning(report!))
            return true;
        return Judge(proxy) is not null && (isHeard || ProxyLives.Listens(reports.Root.Catalog, proxy));
    }

    private RefusedProxy? Judge(ServiceRecord proxy)
    {
        ProxySender? sender = lives.SenderOf(proxy);
        ProxyReport? report = reports.LastOf(proxy);
        Life life = reports.LifeOf(proxy);
        if (life >= Life.Closed)
            return null;
        if (report is { Facts.TokenRefusal: { } told } && reports.IsRecent(report))
        {
            // An Envoy that was closed on an earlier stream has no mark left to show.
            bool wasClosed = report.IsOfEnvoy && told.Protection == Protection.None && reports.HasClosedPort(proxy);
            told = wasClosed ? told with { Protection = Protection.Closed } : told;
            return new(report, told, KindOf(report.IsOfEnvoy, report.Facts.IsInAgent, sender));
        }

        // Nobody tells of this one any more, so it may have stopped for good.
        bool runs = report is not null && reports.IsRunning(report);
        if (!runs && !ProxyLives.Listens(reports.Root.Catalog, proxy))
            return null;
        if (report is { Facts.TokenRefusal: { } old })
            return new(report, old with { Protection = Unwatched(proxy) }, KindOf(report.IsOfEnvoy, report.Facts.IsInAgent, sender));
        if (life == Life.Refused && sender is not null && sender.Term == reports.Term)
            return OfLostToken(proxy, report, sender);
        if (report is not { IsOfEnvoy: true, Facts.TellsOfRefusal: true })
            return null;
        var assumed = new RefusalReport((sender?.Heard ?? report.Arrived).Wall, Unwatched(proxy));
        return new(report, assumed, SymptomKind.RefusedEnvoy) { IsTimeExact = false };
    }

    /// <summary>Only the leader sees that the token is gone: the agent has not told it yet.</summary>
    private RefusedProxy? OfLostToken(ServiceRecord proxy, ProxyReport? report, ProxySender sender)
    {
        // A pod gives up its old token after each login, and its next report has the new one.
        if (sender.LogsIn && now - sender.Heard < ProxyLives.Overdue)
            return null;
        DateTimeOffset? expired = TokenOf(sender)?.ExpirationTime;
        var refusal = new RefusalReport(expired ?? sender.Heard.Wall, Unwatched(proxy));
        report ??= reports.Blank(proxy) with { IsOfEnvoy = sender.IsEnvoy };
        return new(report, refusal, KindOf(sender.IsEnvoy, sender.IsInAgent, sender)) { IsTimeExact = expired is not null };
    }

    private static Protection Unwatched(ServiceRecord proxy) =>
        proxy.Kind is ServiceKinds.ConnectProxy or ServiceKinds.TerminatingGateway ? Protection.None : Protection.Callees;

    private static SymptomKind KindOf(bool isEnvoy, bool isInAgent, ProxySender? sender)
    {
        if (isEnvoy)
            return SymptomKind.RefusedEnvoy;
        if (isInAgent)
            return SymptomKind.RefusedAgentProxy;
        return sender is { LogsIn: true } ? SymptomKind.RefusedPodProxy : SymptomKind.RefusedProxyCommand;
    }

    /// <summary>Null if the caller may not see the proxy, or if it was registered anew after the report.</summary>
    private ServiceRecord? RegistrationOf(ProxySender sender) =>
        reports.Root.Catalog.FindService(sender.Node, sender.Id) is { } proxy && proxy.ModifyIndex == sender.Index
        && reports.Rights.NodeRead(proxy.Node) && reports.Rights.ServiceRead(ProxyRights.ServiceOf(proxy))
            ? proxy
            : null;

    private bool IsLost(ProxySender sender) => TokenOf(sender)?.IsExpired(now.Wall) != false;

    private AclToken? TokenOf(ProxySender sender)
    {
        if (sender.AccessorId is not { } accessor)
            return null;
        return _tokens.TryGetValue(accessor, out AclToken? known) ? known : _tokens[accessor] = reports.Root.Acl.FindToken(accessor);
    }
}
