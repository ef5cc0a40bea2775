using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Simulation.Xds;

namespace Praetor.Tests.Grpc.Simulation;

/// <summary>
/// Makes each call on a new connection, and on an idle one of each draining listener. It judges the result by the configurations from
/// the last one that the connection must have to the newest. This folder's README has the demands and the exceptions.
/// </summary>
internal sealed class RightsJudge(ModelProxy proxy, string kind, Action<string> count)
{
    private readonly Probes _probes = Probes.Of(kind);
    private readonly List<(MeshSettings Settings, Verdict[] Verdicts)> _history = [];

    /// <summary>For each version of a listener and each call, the oldest configuration that may still decide.</summary>
    private readonly Dictionary<ModelParent, int[]> _oldest = [];
    private readonly HashSet<ModelResource> _ofLastRelease = [];
    private int _atRest;

    private bool IsApiGateway => kind == ServiceKinds.ApiGateway;

    private IEnumerable<ModelParent> Listeners =>
        proxy.Active.Values.Concat(proxy.Draining).Where(static each => each.Resource.Type == XdsType.Listener);

    public void Add(MeshSettings settings)
    {
        if (_history.Count == 0 || _history[^1].Settings != settings)
            _history.Add((settings, _probes.Verdicts(settings)));
    }

    /// <summary>The listeners at work have come from release f3b66dab.</summary>
    public void NoteUpgrade() => _ofLastRelease.UnionWith(Listeners.Select(static each => each.Resource));

    /// <summary>Nothing is on its way, and no cluster warms.</summary>
    public void NoteRest()
    {
        _atRest = _history.Count - 1;
        Judge(isQuiet: true, isAtRest: true);
    }

    /// <param name="isQuiet">Nothing is on its way, but clusters may wait for DNS.</param>
    /// <param name="isAtRest">None does.</param>
    public void Judge(bool isQuiet = false, bool isAtRest = false)
    {
        Dictionary<string, string> arrivals = [];
        foreach (ModelParent listener in Listeners)
        {
            Chain?[] chains = _probes.ChainsOf(listener.Resource);
            if (!_oldest.TryGetValue(listener, out int[]? oldest))
                _oldest[listener] = oldest = Array.ConvertAll(chains, _ => _atRest);
            for (int at = 0; at < chains.Length; at++)
            {
                if (chains[at] is not { } chain)
                    continue;
                bool isExcepted = isQuiet && IsExcepted(listener, chain, _history[^1].Verdicts[at]);
                if (isAtRest && !isExcepted)
                    oldest[at] = _atRest;
                ModelResource? routes =
                    Array.Find(listener.Children, child => child.Type == XdsType.Route && child.Name == chain.Routes)?.Value;
                string? arrival = null;
                if (_probes.ClusterOf(chain, routes, at) is { } cluster && !arrivals.TryGetValue(cluster, out arrival))
                    arrivals[cluster] = arrival = Probes.Arrival(cluster, Find);
                if (Violation(chain, at, oldest[at], arrival, mustBeNewest: isQuiet && !isExcepted) is { } violation)
                {
                    string place = proxy.Draining.Contains(listener) ? "an open connection" : "a new connection";
                    Assert.Fail($"{violation} on {place}: {_probes.All[at]} by {chain.Routes} gives {arrival ?? "a refusal"} under\n"
                        + string.Join('\n', _history.Skip(oldest[at]).Select(static each => each.Settings)));
                }
            }
        }
    }

    private (ModelResource?, ModelResource?) Find(string name)
    {
        ModelParent? cluster = proxy.Active.GetValueOrDefault((XdsType.Cluster, name));
        return (cluster?.Resource, cluster?.HasFailedCheck == true ? null : cluster?.Endpoints);
    }

    /// <summary>The chain cannot follow the newest rules, and may keep its last ones.</summary>
    private bool IsExcepted(ModelParent listener, Chain chain, Verdict newest)
    {
        if (!proxy.Draining.Contains(listener))
            return false;
        // The port leads elsewhere by now, but a connection stays with its entrance.
        if (newest.Service is not null && newest.Entrance != chain.Entrance)
            return true;
        bool isExcepted = _ofLastRelease.Contains(listener.Resource)
            ? newest.Needs.Count > 0 || (chain.Routes.Length == 0 && listener.Resource.IsHttp)
            : newest.Needs.Any(need => chain.Made.TryGetValue(need.Key, out string? made) ? made != need.Value : !IsApiGateway);
        count(isExcepted ? "open connection that may keep its rules" : "open connection that must follow");
        return isExcepted;
    }

    private string? Violation(Chain chain, int probe, int oldest, string? arrival, bool mustBeNewest)
    {
        bool isAllowed = false, isDenied = false, isRight = false;
        for (int at = oldest; at < _history.Count; at++)
        {
            string? service = _history[at].Verdicts[probe].Service;
            (isAllowed, isDenied, isRight) = (isAllowed || service is not null, isDenied || service is null, isRight || service == arrival);
        }

        if (arrival is null or ['!', ..])
            return isDenied || IsExcused(chain, probe, oldest, arrival) ? null : "lost call";
        return !isAllowed ? "denied call passes"
            : !isRight ? "wrong service"
            : mustBeNewest && _history[^1].Verdicts[probe].Service is null ? "late deny"
            : null;
    }

    private bool IsExcused(Chain chain, int probe, int oldest, string? arrival)
    {
        IEnumerable<(MeshSettings Settings, Verdict[] Verdicts)> since = _history.Skip(oldest);
        string? excuse = arrival switch
        {
            null when IsApiGateway && since.Any(each => each.Verdicts[probe].Needs.Keys.Any(key => !chain.Made.ContainsKey(key))) =>
                "token on a chain without its provider",
            ['!', 'm', ..] when IsApiGateway && since.Select(static each => each.Settings.GatewayTokens())
                .Concat(oldest == 0 && _ofLastRelease.Count > 0 ? [""] : []).Distinct().Count() > 1 =>
                "new rules of a gateway before its new cluster",
            ['!', 'n', ..] when proxy.Active.Values.Any(static each => each is { IsExcused: true, Endpoints: null }) =>
                "endpoints that a new stream does not know",
            _ => null,
        };
        if (excuse is not null)
            count(excuse);
        return excuse is not null;
    }
}
