using Praetor.Api.Proxy.Observing;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>Judges a call by the state, and by what the proxies on its way report (mesh 14). Use once.</summary>
internal sealed class CallVerdict
{
    private readonly VisibleReports _reports;
    private readonly CallQuestion _call;
    private readonly List<string> _obstacles;
    private readonly List<Trouble> _troubles = [];
    private readonly SortedSet<string> _doubts = new(StringComparer.Ordinal);
    private readonly ProxyReceipts _receipts;
    private readonly HashSet<string> _disconnected = new(StringComparer.Ordinal);
    private readonly CallExplanation _judged;
    private readonly Harm _harm;
    private readonly bool _hasGoodCalls;

    /// <param name="explained">What the state says.</param>
    /// <param name="example">Its request.</param>
    /// <param name="reports">What the proxies say.</param>
    public CallVerdict(CallExplanation explained, ExampleRequest example, VisibleReports reports)
    {
        (_reports, _call, _obstacles) = (reports, explained.Call, [.. explained.Obstacles]);
        _receipts = new ProxyReceipts(reports, _call.Datacenter, _call.Otherwise);
        var names = new HashSet<string>(explained.Proxies.Select(static each => $"{each.Node}/{each.Id}"), StringComparer.Ordinal);
        List<ProxyReport> callers = _call.SourcePeer.Length > 0 ? []
            : reports.Of(_call.Source).FindAll(each => names.Count == 0 || names.Contains(each.Name));
        List<string> lost = FindEnvoys(explained);
        Harm stopped = Keep(reports.Stopped(explained.Proxies) is { } trouble ? [trouble] : []);
        // A closed sidecar still makes calls, so a refusal at the caller fails none by itself.
        Harm refused = Keep(Refusals(_call.SourcePeer.Length > 0 ? [] : [_call.Source], names, names.Count)
            .ConvertAll(static each => each with { Harm = Harm.Risk }));
        Harm atSource = Worse(stopped, refused);
        var parts = new List<CallPart>();
        var open = new List<CallPart>();
        foreach (CallPart part in explained.Parts.Select(each => example.IsUnnamed ? ForAnyRequest(callers, each) : each))
        {
            Harm harm = part.Percent == 0 ? Harm.None
                : Worse(Worse(atSource, AtAllCallers(explained, part, AtCaller(callers, part, example))),
                    Worse(AtGateways(explained, part), AtEnd(part)));
            parts.Add(harm == Harm.Outage ? part with { Arrives = false } : part);
            bool isOpen = harm != Harm.Outage && (part is { Arrives: true } or { HasWay: true, IsUndecided: true }
                || (part.Percent > 0 && explained.CanCall && NoteOutdated(LagsAtEnd(part), "intentions")));
            if (part.Percent > 0 && isOpen)
                open.Add(part);
            _harm = Worse(_harm, part.Percent > 0 && !isOpen ? Harm.Partial : harm);
        }

        if (!explained.CanCall || open.Count == 0)
        {
            // The caller's proxy may still have a way that the state has lost. That does not help against a deny at the end.
            bool mayHaveWay = !_troubles.Exists(static each => each.Harm == Harm.Outage)
                && (parts.Count == 0 || parts.Exists(part => part.IsAllowed != false || LagsAtEnd(part).Count > 0));
            _harm = mayHaveWay && _call.SourcePeer.Length == 0 && NoteOutdated(_receipts.AtCallers(_call.Source), "routes")
                ? Harm.Risk
                : Harm.Outage;
        }

        if (_harm == Harm.Risk && _troubles.Exists(each => each.Proxy.IsOfEnvoy || _disconnected.Contains(each.Proxy.Name)))
            _doubts.Add(CallSummary.Incomplete);
        _troubles = [.. _troubles.DistinctBy(static each => each.Text).Order(Comparer<Trouble>.Create(Trouble.Compare))];
        _obstacles.AddRange(_troubles.Select(static each => each.Text));
        _obstacles.AddRange(lost);
        _obstacles.AddRange(ClosedBeside(explained));
        _hasGoodCalls = open.Exists(part => HasGoodCalls(callers, part));
        if (_harm < Harm.Partial)
            NoteDoubts(explained, example.Doubt, callers, open);
        else if (_harm == Harm.Partial && explained.Proxies.All(each => reports.LifeOf(each) >= Life.Unknown))
            NoteSilent(explained.Proxies, CallSummary.Caller, CallSummary.Callers);
        bool arrives = _harm != Harm.Outage && (open.Exists(static part => part.Arrives) || (_harm == Harm.Partial && _hasGoodCalls));
        // That some calls fail for another reason does not show that the intentions allow the rest.
        if (_harm == Harm.Partial && !arrives)
            _doubts.Add(CallSummary.Allow);
        _judged = explained with { Arrives = arrives, Parts = parts, Obstacles = [.. _obstacles.Distinct()] };
    }

    /// <param name="json">Gets the members.</param>
    /// <param name="hasHidden">True if the explanation has met rows that the token may not read, which seem to be missing.</param>
    public void WriteMembers(GoJsonWriter json, bool hasHidden)
    {
        _judged.WriteMembers(json);
        json.Member("Verdict"u8, CallSummary.VerdictOf(_harm, _doubts));
        json.Member("Summary"u8, CallSummary.Of(_call.FullSource, _call.FullDestination, _harm, _doubts)
            + (hasHidden && _harm == Harm.Outage ? ", as far as the token may read" : ""));
        json.Name("Troubles"u8);
        json.ObjectList(_troubles, trouble => trouble.WriteMembers(json));
        json.Name("Doubts"u8);
        json.StringListOrEmpty([.. _doubts]);
        json.Member("GoodCalls"u8, _hasGoodCalls);
    }

    private static bool HasGoodCalls(List<ProxyReport> callers, CallPart part) => callers.Exists(caller => caller.Facts.Upstreams.Any(
        each => MeshPorts.Split(each.Name).Target == PlanWay.Short(part.Cluster) && each.Calls > each.Failures
            && each.Forbidden == Harm.None));

    /// <summary>The user has named no request. That <c>GET /</c> is denied then says little about calls that are seen to work.</summary>
    private CallPart ForAnyRequest(List<ProxyReport> callers, CallPart part)
    {
        if (part.IsAllowed != false || !HasGoodCalls(callers, part) || !_reports.DependsOnRequests(_call.Source, part.Service))
            return part;
        _obstacles.Add($"whether {part.Service} allows {_call.FullSource} depends on the request, and recent ones have worked");
        return part with { IsUndecided = true };
    }

    /// <summary>That no call is known to fail proves nothing where nobody would tell.</summary>
    private void NoteDoubts(CallExplanation explained, string gatewayDoubt, List<ProxyReport> callers, List<CallPart> open)
    {
        if (gatewayDoubt.Length > 0)
            Note(CallSummary.Gateway, gatewayDoubt);
        NoteSilent(explained.Proxies, CallSummary.Caller, CallSummary.Callers);
        if (callers.Exists(static each => each.IsOfEnvoy))
            _doubts.Add(CallSummary.Envoy);
        foreach (CallPart part in open)
        {
            if (part.IsUndecided)
                _doubts.Add(part.Arrives ? CallSummary.Deny : CallSummary.Allow);
            List<ProxyLag> lags = !part.Arrives || part.Service.Length == 0 ? []
                : _receipts.AtEnds(part.Service, part.Instances.Where(static each => each.IsHealthy));
            NoteLag(CallSummary.Unconfirmed, lags.FindAll(static each => !each.IsSilent), "intentions");
            // Calls that work speak for a proxy that is silent, but not for one that is known to be behind.
            if (HasGoodCalls(callers, part))
                continue;
            if (part.IsRemote)
                _doubts.Add(CallSummary.Datacenter);
            IEnumerable<ServiceRecord?> ends = part.Instances.Where(each => each.IsHealthy && part.Service.Length > 0)
                .Select(each => _reports.Root.Catalog.FindService(each.Node, each.Id));
            NoteSilent([.. ends.OfType<ServiceRecord>()], CallSummary.End, CallSummary.Instances);
            if (lags.Exists(static each => each.IsSilent) && !_doubts.Contains(CallSummary.End))
                _doubts.Add(CallSummary.Unconfirmed);
        }
    }

    /// <summary>A service that speaks mutual TLS itself has no proxy that could report.</summary>
    private void NoteSilent(IReadOnlyList<ServiceRecord> proxies, string ifAll, string ifSome)
    {
        List<ServiceRecord> silent = [.. proxies.Where(each => each.Kind.Length > 0 && _reports.LifeOf(each) != Life.Reports)];
        if (silent is not [var first, ..])
            return;
        bool areAll = silent.Count == proxies.Count && !silent.Exists(each => _reports.LifeOf(each) == Life.Listens);
        string cause = _reports.LastOf(first)?.Facts.TokenRefusal is null ? "its token is deleted or has expired" : ProxyFacts.TokenRefused;
        string more = _reports.LifeOf(first) switch
        {
            Life.Refused => $" and learns of no change: {cause}",
            _ when areAll => ", and no check shows that it runs",
            _ => "",
        };
        Note(areAll ? ifAll : ifSome, $"{first.Node}/{first.Id} sends no report{more}"
            + (proxies.Count > 1 ? $" ({silent.Count} of {proxies.Count} proxies)" : ""));
    }

    private void Note(string doubt, string obstacle)
    {
        _doubts.Add(doubt);
        _obstacles.Add(obstacle);
    }

    private static Harm Worse(Harm one, Harm other) => one > other ? one : other;

    private static bool IsSame(string one, string other) => one.Equals(other, StringComparison.OrdinalIgnoreCase);

    /// <summary>True for a fault on the way out of a proxy to the target of a part.</summary>
    private bool LeadsTo(ProxyFault fault, CallPart part) => !fault.IsInbound && (fault.Cluster.Length > 0
        ? fault.Cluster == PlanWay.Short(part.Cluster)
        : fault.Called.Length == 0 || IsSame(fault.Called, _call.Destination)
            || IsSame(fault.Called, LiveReports.ServiceOf(part.Cluster) ?? ""));

    private Harm AtCaller(List<ProxyReport> callers, CallPart part, ExampleRequest example)
    {
        string upstream = _call.DestinationPeer.Length > 0 ? $"{_call.Destination}?peer={_call.DestinationPeer}" : _call.Destination;
        List<Trouble> found = Find(callers, callers.Count, part, fault => LeadsTo(fault, part)
            && (fault.Listener is "" or "outbound_listener" || IsSame(fault.Listener.Split("?port=")[0], upstream)));
        if (found.Exists(static each => each is { Harm: Harm.Outage, Fault.Listener.Length: > 0 }))
            _obstacles.Add("the caller's proxies report that they cannot listen for this upstream");
        else if (found.Exists(static each => each is { Harm: Harm.Outage, Fault.LacksLeaf: true }))
            _obstacles.Add($"the caller's proxies report that they have no certificate for {_call.Source}");
        // If a named request is allowed, the refused requests are others. At a gateway, visitors choose them.
        if (part is { IsAllowed: true } && example is not { IsUnnamed: true, Entry: null })
            found = found.ConvertAll(static each => each.Fault.Cause == TroubleCause.Intention ? each with { Harm = Harm.Partial } : each);
        return Worse(Keep(found), AtNamedPorts(callers, part));
    }

    /// <summary>Callers that report do not speak for a silent one: it may still pass a deny, at a proxy that lacks it.</summary>
    private Harm AtAllCallers(CallExplanation explained, CallPart part, Harm reported)
    {
        bool MayCallUnseen(ServiceRecord proxy) => _reports.LifeOf(proxy) is Life.Listens or Life.Unknown or Life.Refused;
        return reported == Harm.Outage && part.IsAllowed == false && explained.Proxies.Any(MayCallUnseen) && LagsAtEnd(part).Count > 0
            ? Harm.Partial
            : reported;
    }

    /// <summary>The calls to a named port are all calls only if the caller has no other way to the target.</summary>
    private Harm AtNamedPorts(List<ProxyReport> callers, CallPart part)
    {
        string target = PlanWay.Short(part.Cluster);
        bool IsOfTarget(string cluster) => cluster.Length > 0 && MeshPorts.Split(cluster).Target == target;
        bool HasOtherWay(string cluster) =>
            callers.Exists(caller => caller.Facts.Upstreams.Any(each => each.Name != cluster && IsOfTarget(each.Name)));
        List<Trouble> found = Find(callers, callers.Count, part, fault => fault.Cluster != target && IsOfTarget(fault.Cluster));
        return Keep(found.ConvertAll(each => HasOtherWay(each.Fault.Cluster) ? each with { Harm = Harm.Partial } : each));
    }

    private Harm AtGateways(CallExplanation explained, CallPart part)
    {
        List<ProxyReport> gateways = [.. explained.MeshGateways.SelectMany(_reports.Of)];
        // A mesh gateway has names of its own for its clusters.
        Harm reported = Keep(Find(gateways, gateways.Count, part with { Cluster = "" }, fault => LeadsTo(fault, part)));
        return Worse(reported, Keep(Refusals(explained.MeshGateways, names: null, gateways.Count)));
    }

    /// <summary>Only instances that get calls count. If there is none, the others may tell why.</summary>
    private Harm AtEnd(CallPart part)
    {
        bool hasHealthy = part.Instances.Any(static instance => instance.IsHealthy);
        List<CallInstance> instances = [.. part.Instances.Where(instance => instance.IsHealthy || !hasHealthy)];
        var names = new HashSet<string>(instances.Select(static instance => $"{instance.Node}/{instance.Id}"), StringComparer.Ordinal);
        List<ProxyReport> ends = [.. ServicesAt(part).SelectMany(_reports.Of).Where(report => names.Contains(report.Name))];
        bool IsOfSidecar(ProxyFault fault) => fault is { IsInbound: true } or { Called: "", Listener: "" };
        List<ProxyReport> sidecars = ends.FindAll(static each => each.Kind == ServiceKinds.ConnectProxy);
        List<Trouble> found =
        [
            .. Find(sidecars, instances.Count, part with { Cluster = "" }, IsOfSidecar),
            .. Find(ends.FindAll(static each => each.Kind != ServiceKinds.ConnectProxy), instances.Count, part,
                fault => LeadsTo(fault, part)),
            .. Refusals(ServicesAt(part), names, instances.Count),
        ];
        foreach (Trouble trouble in found.FindAll(static each => each.Fault.LacksLeaf))
            _obstacles.Add($"{trouble.Proxy.Name} reports that it has no certificate for {part.Service}");
        // The errors that a service answers with, and all at its further ports, may be those of other callers.
        static bool MayBeOfOthers(ProxyFault fault) =>
            fault is { IsInbound: true, Cluster.Length: > 0 }
            && (fault.Cause == TroubleCause.Errors || fault.Cluster != MeshPorts.LocalApp);
        return Keep(found.ConvertAll(static each => MayBeOfOthers(each.Fault) ? each with { Harm = Harm.Partial } : each));
    }

    private static IEnumerable<string> ServicesAt(CallPart part) => part.Service.Length == 0 ? []
        : part.Instances.Select(instance => instance.Gateway.Length > 0 ? instance.Gateway : part.Service).Distinct();

    private List<Trouble> Find(List<ProxyReport> proxies, int total, CallPart part, Func<ProxyFault, bool> concerns) =>
        Trouble.Of(_reports, proxies, total, PlanWay.Short(part.Cluster), concerns);

    /// <summary>Returns the troubles of the refused proxies of some services; with names, only of those.</summary>
    private List<Trouble> Refusals(IEnumerable<string> services, HashSet<string>? names, int total) => RefusedProxy.TroublesOf(
        services.SelectMany(service => _reports.Tokens.RefusedOf(service).Values).Where(each => names?.Contains(each.Proxy.Name) != false),
        total);

    private Harm Keep(List<Trouble> found)
    {
        // An Envoy without a stream goes on serving at the ports that the agent's own proxy cannot open.
        found = found.ConvertAll(each =>
            each.Fault.Cause == TroubleCause.Port && _disconnected.Contains(each.Proxy.Name) ? each with { Harm = Harm.Risk } : each);
        _troubles.AddRange(found);
        return found.Aggregate(Harm.None, static (worst, each) => Worse(worst, each.Harm));
    }

    /// <summary>Notes the Envoys on the way that may run without a stream. Returns an obstacle for each that has no stream.</summary>
    private List<string> FindEnvoys(CallExplanation explained)
    {
        string[] ends = [_call.SourcePeer.Length > 0 ? "" : _call.Source, _call.DestinationPeer.Length > 0 ? "" : _call.Destination];
        string[] services = [.. ends.Concat(explained.Parts.SelectMany(ServicesAt)).Concat(explained.MeshGateways).Distinct()];
        _disconnected.UnionWith(services.SelectMany(service => _reports.Disconnected(service)).Select(static each => each.Proxy.Name));
        return [.. from service in services
                   from envoy in _reports.Disconnected(service, mayRun: false)
                   where !_reports.Tokens.RefusedOf(service).ContainsKey(envoy.Proxy.Name)
                   select envoy.Text];
    }

    /// <summary>A closed proxy is not healthy, so callers avoid it while there are others. The reader should still learn why.</summary>
    private IEnumerable<string> ClosedBeside(CallExplanation explained) =>
        from service in explained.Parts.SelectMany(ServicesAt).Distinct()
        let closed = _reports.Tokens.RefusedOf(service).Values.FirstOrDefault(static each => each.IsClosed)
        where closed is not null && !_troubles.Exists(each => each.Fault.Text == closed.Text)
        select $"{closed.Proxy.Title} {closed.Text}";

    /// <summary>Returns the called proxies that may decide otherwise than the state.</summary>
    private List<ProxyLag> LagsAtEnd(CallPart part)
    {
        if (part.Service.Length == 0 || !part.Instances.Any(static each => each.IsHealthy))
            return [];
        List<ProxyLag> lags = _receipts.AtEnds(part.Service, part.Instances);
        // If a setting stops the call, old intentions change nothing. Only an Envoy can have refused that setting.
        return part.HasWay ? lags : lags.FindAll(static each => each.Proxy.IsOfEnvoy);
    }

    private bool NoteOutdated(List<ProxyLag> lags, string what) => NoteLag(CallSummary.Outdated, lags, what);

    /// <summary>Names the first of some lags, and returns true if there is one. Waiting helps only if all are pending.</summary>
    private bool NoteLag(string doubt, List<ProxyLag> lags, string what)
    {
        if (lags is not [var first, ..])
            return false;
        if (first.IsPending)
            _doubts.Add(CallSummary.Pending);
        Note(doubt, first.TextOf(what) + (lags.Count > 1 ? $" (and {lags.Count - 1} more)" : ""));
        return true;
    }
}
