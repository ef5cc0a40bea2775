using Praetor.Api.Proxy.Observing;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>The reports that one caller may see, by service. For one request.</summary>
internal sealed class VisibleReports
{
    private readonly Dictionary<string, List<ProxyReport>> _byService = new(StringComparer.OrdinalIgnoreCase);
    private readonly DateTimeOffset _now;
    private readonly ProxyLives _lives;
    private readonly Dictionary<string, Dictionary<string, ProxyReport>> _byName = new(StringComparer.OrdinalIgnoreCase);

    /// <param name="reports">All recent ones.</param>
    /// <param name="lives">Says whether their proxies still run.</param>
    /// <param name="root">The whole state.</param>
    /// <param name="rights">Of the caller.</param>
    /// <param name="now">The time.</param>
    public VisibleReports(IEnumerable<ProxyReport> reports, ProxyLives lives, StateRoot root, Authorizer rights, DateTimeOffset now)
    {
        (Root, Rights, _now, _lives) = (root, rights, now, lives);
        foreach (ProxyReport report in reports)
            (_byService.GetValueOrDefault(report.Service) ?? (_byService[report.Service] = [])).Add(report);
    }

    public StateRoot Root { get; }

    public Authorizer Rights { get; }

    /// <summary>Returns the readable services for which a report passes a test. That spares the others all further work.</summary>
    public List<string> ServicesWith(Func<ProxyReport, bool> test) =>
        [.. _byService.Keys.Where(service => _byService[service].Exists(each => test(each)) && Rights.ServiceRead(service))];

    /// <summary>Returns the reports of a service's running proxies, sorted by node and id.</summary>
    public List<ProxyReport> Of(string service) => Registered(service).FindAll(report =>
        IsRunning(report) && _lives.Of(Root, Root.Catalog.FindService(report.Node, report.Id)!, report, _now) == Life.Reports);

    public Life LifeOf(ServiceRecord proxy)
    {
        string service = ProxyRights.ServiceOf(proxy);
        if (!_byName.TryGetValue(service, out Dictionary<string, ProxyReport>? running))
        {
            _byName[service] = running = new(StringComparer.Ordinal);
            foreach (ProxyReport report in (_byService.GetValueOrDefault(service) ?? []).Where(IsRunning))
                running[report.Name] = report;
        }

        return _lives.Of(Root, proxy, running.GetValueOrDefault($"{proxy.Node}/{proxy.Id}"), _now);
    }

    /// <summary>Returns the trouble of those of a service's proxies that do not run; null if it has none.</summary>
    public Trouble? Stopped(IReadOnlyList<ServiceRecord> proxies)
    {
        List<ServiceRecord> stopped = [.. proxies.Where(proxy => LifeOf(proxy) >= Life.Closed)];
        bool areAll = stopped.Count == proxies.Count;
        // Failed nodes stay in the catalog for days, and their services have usually failed with them.
        ServiceRecord? closed = stopped.Find(proxy => LifeOf(proxy) == Life.Closed && (areAll || !HasFailedService(proxy)));
        if ((closed ?? (areAll ? stopped.FirstOrDefault() : null)) is not { } first)
            return null;
        string why = closed is null ? "it is a part of its agent, which has failed" : "it sends no report, and the check of its port fails";
        return new Trouble(new ProxyReport(first.Node, first.Id, ProxyRights.ServiceOf(first), "", [], _now) { Kind = first.Kind },
            new ProxyFault(TroubleCause.Proxy, $"does not run: {why}", Harm.Outage),
            areAll ? Harm.Outage : Harm.Partial, stopped.Count, proxies.Count);
    }

    /// <summary>Returns the Envoys of a service that are not connected, and have no built-in proxy in their place.</summary>
    public List<ProxyReport> Disconnected(string service)
    {
        List<ProxyReport> all = Registered(service);
        return all.FindAll(envoy => !IsRunning(envoy) && !all.Exists(other => !other.IsOfEnvoy && other.Name == envoy.Name));
    }

    /// <summary>Returns the faults of a proxy as the caller may see them. The proxy's token may read more services.</summary>
    public IEnumerable<ProxyFault> FaultsOf(ProxyReport proxy) => proxy.Facts.Faults
        .Where(fault => fault.Called.Length == 0 || Rights.ServiceRead(fault.Called))
        .Where(fault => fault.Cause != TroubleCause.Intention || DependsOnRequests(proxy.Service, fault.Called))
        .Select(fault => fault.MayNameOthers && !Rights.ServiceReadAll
            ? fault with { Text = "reports a problem with its settings" } : fault);

    /// <summary>True if the intention of a call tests requests. Otherwise a status 403 is the service's own, or known anyway.</summary>
    public bool DependsOnRequests(string source, string called) =>
        Rights.Allows(new AclRight(AclResource.Intention, AclLevel.Read, called))
        && IntentionMatches.Decide(Root.ConfigEntries, source, called, IntentionDecision.Default("", aclAllows: true)).Intention
            is { Permissions: not null } or { Jwt: not null };

    private bool HasFailedService(ServiceRecord proxy) => proxy.Proxy is { DestinationServiceId: { Length: > 0 } id }
        && Root.Catalog.ChecksOfInstance(proxy.Node, id).Any(static check => check.Status == CheckStatus.Critical);

    private bool IsRunning(ProxyReport report) =>
        !report.IsOfEnvoy || (report.Facts.IsConnected && EnvoyReportRules.IsRecent(report, _now));

    private List<ProxyReport> Registered(string service)
    {
        if (!Rights.ServiceRead(service) || !_byService.TryGetValue(service, out List<ProxyReport>? all))
            return [];
        List<ProxyReport> found = all.FindAll(
            each => Rights.NodeRead(each.Node) && Root.Catalog.FindService(each.Node, each.Id) is not null);
        found.Sort(static (one, other) => string.CompareOrdinal(one.Name, other.Name));
        return found;
    }
}
