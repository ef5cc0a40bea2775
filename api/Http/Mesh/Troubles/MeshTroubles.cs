using Praetor.Api.Proxy.Observing;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;
using Praetor.Runtime.Cluster;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>All that is wrong in the mesh, and the traffic around a service (mesh 14). For one request.</summary>
/// <param name="reports">What the caller may see.</param>
/// <param name="datacenter">Of the servers.</param>
/// <param name="otherwise">The decision about calls without a matching intention.</param>
internal sealed class MeshTroubles(VisibleReports reports, string datacenter, IntentionDecision otherwise)
{
    /// <summary>Of one answer.</summary>
    public const int MaxTroubles = 200;

    private readonly string _localEnd = $".default.{datacenter}";
    private readonly ProxyReceipts _receipts = new(reports, datacenter, otherwise);
    private readonly Dictionary<string, ProxyLag?> _lags = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Writes the troubles, the worst first.</summary>
    public void Write(GoJsonWriter json)
    {
        List<Trouble> all = [.. Find(), .. new HiddenCalls(reports, otherwise).Find()];
        all.Sort(Trouble.Compare);
        json.BeginObject();
        json.Name("Troubles"u8);
        json.ObjectList(all.GetRange(0, Math.Min(all.Count, MaxTroubles)), trouble => trouble.WriteMembers(json));
        json.Member("More"u8, Math.Max(0, all.Count - MaxTroubles));
        json.EndObject();
    }

    /// <summary>Writes the calls to a service and from it; for null, all calls between the services of this datacenter.</summary>
    public void WriteTraffic(GoJsonWriter json, string? service)
    {
        bool IsIt(string name) => service is null || name.Equals(service, StringComparison.OrdinalIgnoreCase);
        List<string> sources = reports.ServicesWith(
            all => all.Any(report => IsIt(report.Service) || report.Facts.Upstreams.Any(each => IsIt(each.Service))));
        sources.Sort(StringComparer.Ordinal);
        List<Trouble> troubles = Find().FindAll(static each => each.Harm > Harm.Risk);
        ILookup<string, Trouble> ofProxies = troubles.ToLookup(static each => each.Proxy.Service), ofTargets = troubles.ToLookup(Target);
        json.BeginArray();
        foreach (string source in sources)
        {
            // The clusters of exposed paths and of other datacenters' gateways have the proxy's own service, and are no edges.
            IEnumerable<IGrouping<string, ReportedUpstream>> edges = reports.Of(source).SelectMany(static report => report.Facts.Upstreams)
                .Where(each => reports.Rights.ServiceRead(each.Service) && (service is not null || IsHere(each.Name)))
                .GroupBy(static each => MeshPorts.IsApplication(each.Name) ? "" : each.Service)
                .Where(edge => edge.Key != source && (IsIt(source) || IsIt(edge.Key)));
            foreach (IGrouping<string, ReportedUpstream> edge in edges.OrderBy(static edge => edge.Key, StringComparer.Ordinal))
            {
                (string from, string to) = edge.Key.Length > 0 ? (source, edge.Key) : ("", source);
                WriteEdge(json, from, to, [.. edge], [.. ofProxies[from], .. ofTargets[to]]);
            }
        }

        json.EndArray();
    }

    private static void WriteEdge(
        GoJsonWriter json, string source, string destination, List<ReportedUpstream> upstreams, List<Trouble> troubles)
    {
        (double calls, double failures) = (upstreams.Sum(static each => each.Calls), upstreams.Sum(static each => each.Failures));
        troubles.Sort(Trouble.Compare);
        Trouble? cause = troubles.Find(each => Hits(each, source, destination));
        // The far sidecar answers a denied request with 403, which the caller cannot tell from the service's own.
        if (cause is { Fault.Cause: TroubleCause.Intention })
            failures = calls;
        json.BeginObject();
        json.Member("Source"u8, source);
        json.Member("Destination"u8, destination);
        json.Member("Protocol"u8, upstreams[0].Protocol);
        json.Member("CallsPerSecond"u8, Math.Round(calls, 2));
        json.Member("FailuresPerSecond"u8, Math.Round(failures, 2));
        json.Member("ErrorPercent"u8, ReportedUpstream.PercentOf(failures, calls));
        json.Member("Failing"u8, cause is not null);
        json.Member("Harm"u8, Trouble.NameOf(cause?.Harm ?? Harm.None));
        json.Member("Text"u8, cause?.Text ?? "");
        json.EndObject();
    }

    private static bool Hits(Trouble trouble, string source, string destination)
    {
        ProxyFault fault = trouble.Fault;
        if (trouble.Proxy.Service == source && !fault.IsInbound)
            return fault.Called.Length == 0 || fault.Called == destination;
        // Errors at the far end may be those of other callers.
        return Target(trouble) == destination
            && (source.Length == 0 || fault.Cause != TroubleCause.Errors || trouble.Callers.Contains(source));
    }

    /// <summary>Returns the service whose callers a trouble hurts; empty if it hurts only calls that a service makes.</summary>
    private static string Target(Trouble trouble) => trouble.Proxy.Kind switch
    {
        // Callers avoid the proxies that have stopped.
        _ when trouble is { Fault.Cause: TroubleCause.Proxy, Harm: Harm.Partial } => "",
        ServiceKinds.TerminatingGateway => trouble.Fault.Called,
        ServiceKinds.ConnectProxy when trouble.Fault is { IsInbound: true } or { Called: "", Listener: "" } => trouble.Proxy.Service,
        _ => "",
    };

    /// <summary>
    /// Failed calls become the callers of the trouble that explains them. Only those without one are troubles of their own.
    /// </summary>
    private List<Trouble> Find()
    {
        List<Trouble> all = [.. reports.ServicesWith(IsTroubled).SelectMany(Of), .. Stopped(), .. Disconnected(), .. Refused()];
        all.Sort(Trouble.Compare);
        var causes = new Dictionary<string, Trouble>(StringComparer.Ordinal);
        foreach (Trouble trouble in all.FindAll(static each => each.Harm > Harm.Risk))
        {
            if (!trouble.Fault.IsSymptom && !trouble.Fault.IsInbound)
                causes.TryAdd($"{trouble.Proxy.Service}\0{trouble.Fault.Called}", trouble);
            if (Target(trouble) is { Length: > 0 } target)
                causes.TryAdd($"\0{target}", trouble);
        }

        all.RemoveAll(trouble =>
        {
            (string caller, ProxyFault fault) = (trouble.Proxy.Service, trouble.Fault);
            if (fault.Called.Length == 0 || trouble.Harm == Harm.Risk || Target(trouble).Length > 0)
                return false;
            Trouble? cause = !fault.IsSymptom ? null : causes.GetValueOrDefault($"{caller}\0{fault.Called}")
                ?? causes.GetValueOrDefault($"{caller}\0")
                ?? (IsHere(fault.Cluster) ? causes.GetValueOrDefault($"\0{fault.Called}") : null);
            (cause ?? trouble).Callers.Add(caller);
            return cause is not null;
        });
        return all;
    }

    /// <summary>A stopped proxy has a failed check of its port, or its node has failed.</summary>
    private IEnumerable<Trouble> Stopped()
    {
        CatalogTables catalog = reports.Root.Catalog;
        IEnumerable<ServiceRecord> Suspects(CheckRecord check)
        {
            if (check.CheckId == MemberReconciliation.SerfCheckId)
                return catalog.ServicesOfNode(check.Node);
            return check.Type == "tcp" && catalog.FindService(check.Node, check.ServiceId) is { } instance ? [instance] : [];
        }
        return catalog.FailingChecks()
            .SelectMany(Suspects).Where(IsShown).Select(ProxyRights.ServiceOf).Distinct(StringComparer.OrdinalIgnoreCase)
            .Select(name => reports.Stopped(ProxiesOf(name))).OfType<Trouble>();
    }

    private bool IsShown(ServiceRecord each) => (each.Kind == ServiceKinds.ConnectProxy || ServiceKinds.IsGateway(each.Kind))
        && reports.Rights.ServiceRead(ProxyRights.ServiceOf(each)) && reports.Rights.NodeRead(each.Node);

    /// <summary>Returns the sidecars of a service, or the instances of a gateway.</summary>
    private IEnumerable<ServiceRecord> ProxiesOf(string name) => reports.Root.Catalog.EndpointsOf(name).Instances
        .Concat(reports.Root.Catalog.Service(name).Instances.Where(static each => each.Service.MeshDestination is null))
        .Select(static each => each.Service).Where(IsShown);

    private IEnumerable<Trouble> Refused() => reports.Tokens.Services()
        .SelectMany(service => RefusedProxy.TroublesOf(reports.Tokens.RefusedOf(service).Values, ProxiesOf(service).Count()));

    private IEnumerable<Trouble> Disconnected() =>
        from service in reports.ServicesWithEnvoys()
        let lost = reports.Disconnected(service).FindAll(each => !reports.Tokens.RefusedOf(service).ContainsKey(each.Proxy.Name))
        where lost.Count > 0
        let total = reports.Of(service).UnionBy(lost.Select(static each => each.Proxy), static each => each.Name).Count()
        from same in lost.GroupBy(static each => each.Fault.Text)
        select same.First() with { Affected = same.Count(), Total = total };

    private bool IsHere(string cluster) => cluster.EndsWith(_localEnd, StringComparison.Ordinal);

    private bool IsTroubled(IEnumerable<ProxyReport> all) => all.Any(static each => each.Facts.Faults.Count > 0) || Denials([.. all]).Any();

    private List<Trouble> Of(string service)
    {
        List<ProxyReport> proxies = reports.Of(service);
        List<Trouble> found = Trouble.Of(reports, proxies, proxies.Count, "", static fault => !fault.IsInbound);
        // The visitors of a gateway choose their requests, so their refusal proves no outage.
        found = found.ConvertAll(static each =>
            each.Fault.Cause == TroubleCause.Intention && ServiceKinds.IsGateway(each.Proxy.Kind) ? each with { Harm = Harm.Risk } : each);
        // As in a verdict, calls go only to healthy instances. Checks show the others already.
        HashSet<string> healthy = [.. reports.Root.Catalog.EndpointsOf(service).Instances
            .Where(instance => instance.NotCritical && reports.Rights.NodeRead(instance.Node.Name))
            .Select(static each => $"{each.Node.Name}/{each.Service.Id}")];
        List<ProxyReport> serving = healthy.Count == 0 ? proxies : proxies.FindAll(proxy => healthy.Contains(proxy.Name));
        found.AddRange(Trouble.Of(reports, serving, Math.Max(healthy.Count, serving.Count), "", static fault => fault.IsInbound));
        return [.. found, .. Denials(proxies)];
    }

    /// <summary>The upstreams of a service's proxies to which intentions deny all calls, as far as the caller may know.</summary>
    private IEnumerable<Trouble> Denials(List<ProxyReport> proxies)
    {
        var judged = new HashSet<string>(StringComparer.Ordinal);
        return from proxy in proxies
               where proxy.Kind is not (ServiceKinds.TerminatingGateway or ServiceKinds.MeshGateway)
               from upstream in proxy.Facts.Upstreams.Where(each => IsHere(each.Name) && judged.Add(each.Service))
               let called = upstream.Service
               let decision = IntentionMatches.Decide(reports.Root.ConfigEntries, proxy.Service, called, otherwise)
               where !decision.IsAllowed && (decision.Intention?.Permissions is null || upstream.Protocol == "tcp")
               where reports.Rights.ServiceRead(called) && reports.Rights.Allows(new AclRight(AclResource.Intention, AclLevel.Read, called))
               let hasCalls = proxies.Exists(other => other.Facts.Upstreams.Any(each => each.Service == called && each.Calls > 0))
               let lag = LagAt(called)
               let rule = $"{called} does not allow {proxy.Service}: {decision.Reason}"
               let text = lag is null ? $"is refused, because {rule}" : $"may be admitted, although {rule}; {lag.TextOf("intentions")}"
               select new Trouble(proxy, new ProxyFault(TroubleCause.Intention, text, Harm.Outage) { Called = called },
                   hasCalls && lag is null ? Harm.Outage : Harm.Risk, proxies.Count, proxies.Count);
    }

    /// <summary>Returns a proxy before a service that may admit what the intentions deny; null if there is none.</summary>
    private ProxyLag? LagAt(string called)
    {
        if (_lags.TryGetValue(called, out ProxyLag? known))
            return known;
        IEnumerable<CallInstance> instances = MeshView.Endpoints(reports.Root, called).View.Instances.Where(each => IsShown(each.Service))
            .Select(static each => new CallInstance(each.Node.Name, each.Service.Id, "", 0, each.NotCritical));
        return _lags[called] = _receipts.AtEnds(called, instances).FirstOrDefault();
    }
}
