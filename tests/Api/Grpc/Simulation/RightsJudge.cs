using System.Text.Json.Nodes;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Simulation.Xds;

namespace Praetor.Tests.Grpc.Simulation;

/// <summary>
/// Makes each call on a new connection, and on an idle one of each draining listener. It judges the result by the configurations from
/// the last one that the connection must have to the newest. This folder's README has the demands and the exceptions.
/// </summary>
internal sealed class RightsJudge(ModelProxy proxy, string kind, Action<string> count)
{
    /// <summary>That of the user's own listener.</summary>
    private const string OwnEntrance = "s ";

    private readonly Probes _probes = Probes.Of(kind);
    private readonly List<Stage> _history = [];

    /// <summary>For each version of a listener and each call, the oldest configuration that may still decide.</summary>
    private readonly Dictionary<ModelParent, int[]> _oldest = [];

    /// <summary>The listeners from Consul, whose routes have no marks.</summary>
    private readonly HashSet<ModelResource> _unmarked = [];

    /// <summary>The listeners whose last rules the present stream may not know.</summary>
    private readonly HashSet<ModelParent> _inherited = [];

    /// <summary>For each call, the chain in which a pooled connection has been since the last rest.</summary>
    private readonly Dictionary<int, Chain> _pooled = [];
    private int _atRest;

    /// <summary>True from an upgrade until Envoy has come to rest with a listener of this release.</summary>
    private bool _isUpgrading;

    /// <summary>The calls that had a listener at the last rest.</summary>
    private HashSet<int> _taken = [];

    private bool IsApiGateway => kind == ServiceKinds.ApiGateway;

    private IEnumerable<ModelParent> Listeners =>
        proxy.Active.Values.Concat(proxy.Draining).Where(static each => each.Resource.Type == XdsType.Listener);

    /// <param name="settings">By which calls must end from now on.</param>
    /// <param name="mayClose">True if inbound calls may as well be refused.</param>
    public void Add(MeshSettings settings, bool mayClose)
    {
        if (_history.Count == 0 || _history[^1].Settings != settings || _history[^1].MayClose != mayClose)
            _history.Add(new(settings, _probes.Verdicts(settings), mayClose));
    }

    /// <summary>
    /// The proxy has stayed without a registration. A mesh gateway has no rules that could be behind, but the listener of an earlier
    /// release does not tell that.
    /// </summary>
    public void NoteForgotten() => Add(_history[^1].Settings, mayClose: kind != ServiceKinds.MeshGateway || _isUpgrading);

    /// <summary>The listeners at work have come from Consul.</summary>
    public void NoteUpgrade()
    {
        _isUpgrading = true;
        _unmarked.UnionWith(Listeners.Select(static each => each.Resource));
    }

    /// <summary>No deny could reach a forgotten proxy, so no call passes that intentions would decide.</summary>
    public void JudgeClosed()
    {
        foreach (ModelParent listener in kind is ServiceKinds.ConnectProxy or ServiceKinds.TerminatingGateway ? Listeners : [])
        {
            Chain?[] chains = _probes.ChainsOf(listener.Resource);
            bool isDraining = proxy.Draining.Contains(listener);
            for (int at = 0; at < chains.Length; at++)
            {
                if (chains[at] is not { } chain || !_probes.All[at].IsInbound || (isDraining && _unmarked.Contains(listener.Resource)))
                    continue;
                count("call to a forgotten proxy");
                if (!isDraining || _probes.ClusterOf(chain, RoutesOf(listener, chain), at) is not null)
                    Assert.Fail($"a forgotten proxy stays open: {_probes.All[at]} by {chain.Routes}");
            }
        }
    }

    public void NoteNewStream() => _inherited.UnionWith(Listeners.Concat(proxy.Warming));

    /// <summary>Nothing is on its way, and nothing warms.</summary>
    public void NoteRest()
    {
        _atRest = _history.Count - 1;
        _isUpgrading &= _history[^1].Settings.HasBadLog;
        // A fresh Envoy would lack a listener that it refuses, too.
        _taken = [.. Enumerable.Range(0, _probes.All.Length)
            .Where(at => _history[^1].Verdicts[at].Listener?.IsBad == false || HasListener(at))];
        Judge(isQuiet: true, isAtRest: true);
        foreach (ModelParent listener in Listeners.Where(IsNewest))
        {
            _inherited.Remove(listener);
            JudgePools(listener);
        }
    }

    /// <param name="isQuiet">Nothing is on its way, but clusters may wait for DNS, and listeners for keys.</param>
    /// <param name="isAtRest">None does.</param>
    public void Judge(bool isQuiet = false, bool isAtRest = false)
    {
        JudgePorts();
        Dictionary<string, string> arrivals = [];
        foreach (ModelParent listener in Listeners)
        {
            Chain?[] chains = _probes.ChainsOf(listener.Resource);
            if (!_oldest.TryGetValue(listener, out int[]? oldest))
                _oldest[listener] = oldest = Array.ConvertAll(chains, _ => _atRest);
            for (int at = 0; at < chains.Length; at++)
            {
                // The idle connections of a user's own listener keep routes of which the stream knows nothing.
                if (chains[at] is not { } chain || (chain.Entrance == OwnEntrance && proxy.Draining.Contains(listener)))
                    continue;
                bool isExcepted = isQuiet && IsExcepted(listener, chain, _history[^1].Verdicts[at]);
                if (isAtRest && !isExcepted)
                    oldest[at] = _atRest;
                ModelResource? routes = RoutesOf(listener, chain);
                string? arrival = null;
                if (_probes.ClusterOf(chain, routes, at) is { } cluster && !arrivals.TryGetValue(cluster, out arrival))
                    arrivals[cluster] = arrival = Probes.Arrival(cluster, Find);
                // A deleted host is no deny. Like a deleted route, it waits for the clusters.
                bool isDue = isQuiet && !(_history[^1].Verdicts[at].LacksHost && proxy.WarmingCount(XdsType.Cluster) > 0);
                string? violation = Violation(listener, chain, at, oldest[at], arrival, mustBeNewest: isDue && !isExcepted)
                    ?? (isDue && isExcepted ? PlainViolation(listener, chain, at, arrival) : null);
                if (violation is not null)
                {
                    string place = proxy.Draining.Contains(listener) ? "an open connection" : "a new connection";
                    Assert.Fail($"{violation} on {place}: {_probes.All[at]} by {chain.Routes} gives {arrival ?? "a refusal"} under\n"
                        + string.Join('\n', _history.Skip(oldest[at])));
                }
            }
        }
    }

    private static ModelResource? RoutesOf(ModelParent listener, Chain chain) =>
        Array.Find(listener.Children, child => child.Type == XdsType.Route && child.Name == chain.Routes)?.Value;

    private bool HasListener(int probe) =>
        proxy.Active.Values.Any(each => each.Resource.Type == XdsType.Listener && _probes.ChainsOf(each.Resource)[probe] is not null);

    private bool MayRefuse(Stage stage, int probe) =>
        stage.Verdicts[probe].Service is null || (stage.MayClose && _probes.All[probe].IsInbound);

    /// <summary>A new connection finds a listener: rule 36. Envoy cannot hand a port from one name to another without a gap.</summary>
    private void JudgePorts()
    {
        foreach (int at in _taken.Where(at => !HasListener(at)))
        {
            List<Stage> since = _history[_atRest..];
            if (since.Exists(each => MayRefuse(each, at)))
                continue;
            if (since.DistinctBy(each => each.Verdicts[at].Listener!.Name).Count() == 1)
                Assert.Fail($"lost call without a listener: {_probes.All[at]} under\n{string.Join('\n', since)}");
            count("port between two names");
        }
    }

    private (ModelResource?, ModelResource?) Find(string name)
    {
        ModelParent? cluster = proxy.Active.GetValueOrDefault((XdsType.Cluster, name));
        return (cluster?.Resource, cluster?.HasFailedCheck == true ? null : cluster?.Endpoints);
    }

    /// <summary>True for a listener at work that is just what the newest configuration has.</summary>
    private bool IsNewest(ModelParent listener) => !proxy.Draining.Contains(listener)
        && RealForms.Of(_history[^1].Settings, Faults.None).Find(XdsType.Listener, listener.Resource.Name) is { IsBad: false }
        && proxy.Newest(XdsType.Listener, listener.Resource.Name) == listener;

    /// <summary>A connection stays in its chain for as long as that is unchanged, also if new ones take another: rule 27.</summary>
    private void JudgePools(ModelParent listener)
    {
        Chain?[] chains = _probes.ChainsOf(listener.Resource);
        for (int at = 0; at < chains.Length; at++)
        {
            if (chains[at] is not { } chain)
                continue;
            if (_pooled.TryGetValue(at, out Chain? pooled) && pooled.Entrance != chain.Entrance
                && listener.Resource.Content.All("filterChains").Any(each => JsonNode.DeepEquals(each, pooled.Whole)))
            {
                Assert.Fail($"a pooled connection stays in the wrong chain: {_probes.All[at]} in {pooled.Entrance}");
            }

            _pooled[at] = chain;
        }
    }

    /// <summary>What a configuration says about a call if its script is left aside.</summary>
    private Verdict PlainVerdict(MeshSettings settings, int probe) =>
        _probes.Verdicts(settings.IsBroken ? settings : settings with { Script = Script.None })[probe];

    /// <summary>Even a chain that cannot follow all rules must obey what needs neither metadata nor a script.</summary>
    private string? PlainViolation(ModelParent listener, Chain chain, int probe, string? arrival)
    {
        Verdict plain = PlainVerdict(_history[^1].Settings, probe);
        bool isElsewhere = plain.Service is not null && plain.Entrance != chain.Entrance;
        bool isPlain = plain.Needs.Count == 0 || _probes.All[probe].Caller == "b";
        if (arrival is null or ['!', ..] || !isPlain || isElsewhere)
            return null;
        count(proxy.Draining.Contains(listener) ? "plain verdict on an open connection" : "plain verdict on an older listener at work");
        if (plain.Service is null)
            return "late plain deny";
        // Routes that leave the tokens as they are wait for the clusters.
        bool isOld = arrival != plain.Service && arrival != _history[^1].Settings.Target;
        return IsApiGateway && isOld && proxy.WarmingCount(XdsType.Cluster) == 0 ? "deleted or moved route" : null;
    }

    /// <summary>The chain cannot follow the newest rules, and may keep its last ones where these are not plain.</summary>
    private bool IsExcepted(ModelParent listener, Chain chain, Verdict newest)
    {
        if (newest.Entrance is not null && newest.Script != chain.Script)
            return true;
        if (IsNewest(listener))
            return false;
        // The port leads elsewhere by now, but a connection stays with its entrance.
        if (newest.Service is not null && newest.Entrance != chain.Entrance)
            return true;
        bool isExcepted =
            newest.Needs.Any(need => chain.Made.TryGetValue(need.Key, out string? made) ? made != need.Value : !IsApiGateway);
        count(isExcepted ? "open connection that may keep its rules" : "open connection that must follow");
        return isExcepted;
    }

    private string? Violation(ModelParent listener, Chain chain, int probe, int oldest, string? arrival, bool mustBeNewest)
    {
        // A chain without the script follows moved routes. A call for a route that it lacks still takes the one for all paths.
        bool HasLackedRoute(Stage each) => PlainVerdict(each.Settings, probe).Service is not ("vault" or "shop");
        bool IsMovedThere(MeshSettings each) => each.Script != Script.None && (PlainVerdict(each, probe).Service == arrival
            || (IsApiGateway && each.Target == arrival && _history.Skip(oldest).Any(HasLackedRoute)));

        bool isAllowed = false, isDenied = false, isRight = false;
        for (int at = oldest; at < _history.Count; at++)
        {
            string? service = _history[at].Verdicts[probe].Service;
            isAllowed |= service is not null;
            isDenied |= MayRefuse(_history[at], probe);
            isRight |= service == arrival;
        }

        if (arrival is null or ['!', ..])
            return isDenied || IsExcused(listener, chain, probe, oldest, arrival) ? null : "lost call";
        return !isAllowed ? "denied call passes"
            : !isRight && !_history.Skip(oldest).Any(each => IsMovedThere(each.Settings)) ? "wrong service"
            : mustBeNewest && _history[^1].Verdicts[probe].Service is null ? "late deny"
            : null;
    }

    private bool IsExcused(ModelParent listener, Chain chain, int probe, int oldest, string? arrival)
    {
        IEnumerable<Stage> since = _history.Skip(oldest);
        bool LacksMetadata(Verdict verdict) =>
            verdict.Needs.Any(need => chain.Made.GetValueOrDefault(need.Key) != need.Value);
        bool LacksGuard(Verdict verdict) =>
            verdict.Script != chain.Script && verdict.Script.Contains(MeshSettings.Guard, StringComparison.Ordinal);
        string? excuse = arrival switch
        {
            null when IsApiGateway && since.Any(each => LacksMetadata(each.Verdicts[probe])) => "token on a chain without its provider",
            null when _inherited.Any(old => old.Children.Intersect(listener.Children).Any(child => child.Name == chain.Routes))
                && since.Any(each => LacksMetadata(each.Verdicts[probe]) || LacksGuard(each.Verdicts[probe])) =>
                "last rules that a new stream does not know",
            ['!', 'm', ..] when IsApiGateway && since.Select(static each => each.Settings.GatewayTokens()).Distinct().Count() > 1 =>
                "new rules of a gateway before its new cluster",
            ['!', 'm', ..] when IsApiGateway && _inherited.Contains(listener)
                && since.Any(static each => each.Settings.HasBadLog && each.Settings.GatewayTokens().Length > 0) =>
                "new listener of a gateway before its new cluster",
            ['!', 'n', ..] when proxy.Active.Values.Any(static each => each is { IsExcused: true, Endpoints: null }) =>
                "endpoints that a new stream does not know",
            _ => null,
        };
        if (excuse is not null)
            count(excuse);
        return excuse is not null;
    }

    /// <summary>One configuration, with what it says about each call.</summary>
    private sealed record Stage(MeshSettings Settings, Verdict[] Verdicts, bool MayClose)
    {
        public override string ToString() => MayClose ? $"{Settings}, or closed" : $"{Settings}";
    }
}
