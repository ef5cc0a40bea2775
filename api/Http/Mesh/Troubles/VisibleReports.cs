using Praetor.Api.Proxy.Observing;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>The reports that one caller may see, by service. For one request.</summary>
/// <param name="reports">All recent ones.</param>
/// <param name="lives">Says whether their proxies still run.</param>
/// <param name="root">The whole state.</param>
/// <param name="rights">Of the caller.</param>
/// <param name="now">The time.</param>
internal sealed class VisibleReports(
    IEnumerable<ProxyReport> reports, ProxyLives lives, StateRoot root, Authorizer rights, Moment now)
{
    private readonly ILookup<string, ProxyReport> _byService =
        reports.ToLookup(static each => each.Service, StringComparer.OrdinalIgnoreCase);

    private readonly Dictionary<string, ILookup<string, ProxyReport>> _byName = new(StringComparer.OrdinalIgnoreCase);

    public StateRoot Root => root;

    public Authorizer Rights => rights;

    /// <summary>The leader's term.</summary>
    public long? Term { get; init; }

    public ProxyTokens Tokens => field ??= new(this, lives, now);

    /// <summary>Returns the <see cref="ProxyReport.Name"/> of a proxy.</summary>
    public static string NameOf(ServiceRecord proxy) => $"{proxy.Node}/{proxy.Id}";

    /// <summary>Returns a report without content, which names a proxy in a trouble.</summary>
    public ProxyReport Blank(ServiceRecord proxy) =>
        new(proxy.Node, proxy.Id, ProxyRights.ServiceOf(proxy), "", [.. "{}"u8], now) { Kind = proxy.Kind };

    /// <summary>Returns the readable services whose reports pass a test. That spares the others all further work.</summary>
    public List<string> ServicesWith(Func<IEnumerable<ProxyReport>, bool> test) =>
        [.. _byService.Where(each => test(each) && Rights.ServiceRead(each.Key)).Select(static each => each.Key)];

    /// <summary>Returns the reports of a service's running proxies, sorted by node and id.</summary>
    public List<ProxyReport> Of(string service) => Registered(service).FindAll(report =>
        IsRunning(report) && lives.Of(Root, Root.Catalog.FindService(report.Node, report.Id)!, report, now) == Life.Reports);

    public Life LifeOf(ServiceRecord proxy)
    {
        Life life = lives.Of(Root, proxy, ReportsOf(proxy).LastOrDefault(IsRunning), now);
        if (life == Life.Reports || LastOf(proxy) is not { IsOfEnvoy: true, Facts.TokenRefusal: { } refusal } envoy || !IsRecent(envoy))
            return life;
        // The port of a closed Envoy fails its check, although it runs.
        return life < Life.Closed || refusal.Protection is Protection.Closed or Protection.None ? Life.Refused : life;
    }

    /// <summary>True if the checks of a proxy's port fail.</summary>
    public bool HasClosedPort(ServiceRecord proxy) => lives.Of(Root, proxy, report: null, now) == Life.Closed;

    /// <summary>Returns the report of what may hold the ports of a proxy. That can be an Envoy without a stream.</summary>
    public ProxyReport? LastOf(ServiceRecord proxy)
    {
        ProxyReport? own = ReportsOf(proxy).FirstOrDefault(static each => !each.IsOfEnvoy);
        ProxyReport? envoy = ReportsOf(proxy).FirstOrDefault(static each => each.IsOfEnvoy);
        return envoy is not null && (own is null || own.Facts.LacksPort || IsRunning(envoy)) ? envoy : own;
    }

    /// <summary>The reports of built-in proxies are dropped when they are too old, but those about Envoys stay.</summary>
    public bool IsRecent(ProxyReport report) => !report.IsOfEnvoy || EnvoyReportRules.IsRecent(report, now);

    public bool IsRunning(ProxyReport report) => IsRecent(report) && (!report.IsOfEnvoy || report.Facts.IsConnected);

    /// <summary>Returns all reports about a service's registered proxies, sorted by node and id.</summary>
    public List<ProxyReport> Registered(string service) => !Rights.ServiceRead(service) ? []
        : [.. _byService[service].Where(each => Rights.NodeRead(each.Node) && Root.Catalog.FindService(each.Node, each.Id) is not null)
            .OrderBy(static each => each.Name, StringComparer.Ordinal)];

    /// <summary>Returns the trouble of those of a service's proxies that do not run; null if it has none.</summary>
    public Trouble? Stopped(IEnumerable<ServiceRecord> proxies)
    {
        IEnumerable<ServiceRecord> stopped = proxies.Where(proxy => LifeOf(proxy) >= Life.Closed);
        (int all, int affected) = (0, 0);
        foreach (ServiceRecord each in proxies)
            (all, affected) = (all + 1, affected + (LifeOf(each) >= Life.Closed ? 1 : 0));
        if (affected == 0)
            return null;
        bool areAll = affected == all;
        // Failed nodes stay in the catalog for days, and their services have usually failed with them.
        ServiceRecord? closed = stopped.FirstOrDefault(proxy => LifeOf(proxy) == Life.Closed && (areAll || !HasFailedService(proxy)));
        if ((closed ?? (areAll ? stopped.FirstOrDefault() : null)) is not { } first)
            return null;
        string why = closed is null ? "it is a part of its agent, which has failed" : "it sends no report, and the check of its port fails";
        return new Trouble(Blank(first), new ProxyFault(TroubleCause.Proxy, $"does not run: {why}", Harm.Outage),
            areAll ? Harm.Outage : Harm.Partial, affected, all);
    }

    /// <summary>Returns the Envoys of a service that get no changes, and whose ports no built-in proxy has taken over.</summary>
    /// <param name="service">The service.</param>
    /// <param name="mayRun">Leaves out those whose port is known to be closed.</param>
    public List<Trouble> Disconnected(string service, bool mayRun = true)
    {
        List<ProxyReport> all = Registered(service);
        HashSet<string> own = [.. all.Where(static each => !each.IsOfEnvoy && !each.Facts.LacksPort).Select(static each => each.Name)];
        return [.. from envoy in all
                   where envoy.IsOfEnvoy && !own.Contains(envoy.Name)
                   let life = LifeOf(Root.Catalog.FindService(envoy.Node, envoy.Id)!)
                   where (life != Life.Reports || !IsRunning(envoy)) && (life < Life.Closed || !mayRun)
                   let why = life == Life.Refused ? ProxyFacts.TokenRefused : envoy.Facts.Refusal
                   let cause = why == ProxyFacts.TokenRefused ? TroubleCause.Token : TroubleCause.Configuration
                   let text = $"{ProxyFacts.NotConnected}{(why.Length > 0 ? ": " : "")}{why}"
                   select new Trouble(envoy, new ProxyFault(cause, text, Harm.Risk) { Since = envoy.Facts.Behind }, Harm.Risk, 1, 1)];
    }

    public bool HasEnvoy(string service) => Of(service).Exists(static each => each.IsOfEnvoy) || Disconnected(service).Count > 0;

    /// <summary>Returns the readable services that have Envoys.</summary>
    public List<string> ServicesWithEnvoys() => ServicesWith(static all => all.Any(static each => each.IsOfEnvoy));

    /// <summary>Returns the running proxies of readable services whose facts pass a test.</summary>
    public IEnumerable<ProxyReport> With(Func<ProxyFacts, bool> test) =>
        ServicesWith(all => all.Any(each => test(each.Facts))).Order(StringComparer.Ordinal).SelectMany(Of).Where(each => test(each.Facts));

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

    private IEnumerable<ProxyReport> ReportsOf(ServiceRecord proxy)
    {
        string service = ProxyRights.ServiceOf(proxy);
        if (!_byName.TryGetValue(service, out ILookup<string, ProxyReport>? all))
            _byName[service] = all = _byService[service].ToLookup(static each => each.Name);
        return all[NameOf(proxy)];
    }
}
