using System.Text.Json.Nodes;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Translates the entrances of one listener. A chain without filters closes its connections. Use once.</summary>
internal sealed class FilterChains(Translation work, PlanListener listener)
{
    private readonly ChainMatches _matches = new(work);
    private readonly List<JsonObject> _chains = [];
    private bool _hasOpen;
    private bool _hasFailed;

    /// <summary>Adds the chains to Envoy's listener. Returns false if none of the entrances could be opened.</summary>
    public bool AddTo(JsonObject made)
    {
        var ports = new List<int>();
        foreach (PlanEntrance entrance in listener.Entrances)
        {
            if (entrance.DestinationPort > 0 && !ports.Contains(entrance.DestinationPort))
                ports.Add(entrance.DestinationPort);
        }

        foreach (PlanEntrance entrance in listener.Entrances.SelectMany(ByAddress))
        {
            if (entrance.IsByServerName)
                AddServerNames();
            if (_matches.Claim(entrance, entrance.DestinationPort) is not { } match)
                continue;
            JsonObject chain = Chain(entrance);
            // Envoy chooses by the port first and never turns back: then only the default chain is left.
            if (match.Count == 0 && listener is { IsTransparent: true, IsInbound: false })
                made["defaultFilterChain"] = chain;
            else
                _chains.Add(chain.With(("filterChainMatch", IfFilled(match))));
            foreach (int port in entrance is { DestinationPort: 0, Addresses.Count: > 0 } ? ports : [])
            {
                if (_matches.Claim(entrance, port) is { } onPort)
                    _chains.Add(chain.DeepClone().AsObject().With(("filterChainMatch", onPort)));
            }
        }

        // Envoy refuses a listener without any chain.
        made.With(("filterChains", Repeated(_chains) ?? (made.ContainsKey("defaultFilterChain") ? null : Repeated(Message()))));
        return _hasOpen || !_hasFailed;
    }

    /// <summary>Gives each instance that is dialed directly a chain. A change of one list of addresses would drain them all.</summary>
    private static IEnumerable<PlanEntrance> ByAddress(PlanEntrance entrance) =>
        entrance.Cluster.StartsWith(PlanCluster.DirectPrefix, StringComparison.Ordinal)
            ? entrance.Addresses.Select(address => entrance with { Addresses = [address] })
            : [entrance];

    /// <summary>The clusters that the filter for server names must not choose, and those that it cannot find.</summary>
    private void AddServerNames()
    {
        // A cluster with TLS would lend the identity of the gateway to anyone who knows its name.
        static bool HasTls(PlanCluster cluster) => cluster.Tls is not null || cluster.Members.Count > 0;
        string[] guarded = [.. work.Plan.Clusters.Where(HasTls).Select(static cluster => cluster.Name)];
        if (guarded.Length > 0 && _matches.Claim(new PlanEntrance { ServerNames = guarded }, 0) is { } closed)
            _chains.Add(Message(("filterChainMatch", closed)));
        foreach (PlanCluster cluster in work.Plan.Clusters.Where(static each => !HasTls(each) && each.Name.Any(char.IsAsciiLetterUpper)))
        {
            var entrance = new PlanEntrance { ServerNames = [cluster.Name], Cluster = cluster.Name };
            if (_matches.Claim(entrance, 0) is { } match)
                _chains.Add(Chain(entrance).With(("filterChainMatch", match)));
        }
    }

    /// <summary>True for the entrance of the named ports that a service does not have.</summary>
    private static bool IsOfUnknownPorts(PlanEntrance entrance) =>
        entrance.Cluster == MeshPorts.LocalPrefix || entrance.Hosts is [{ Routes: [{ Shares: [{ Cluster: MeshPorts.LocalPrefix }] }] }];

    private JsonObject Chain(PlanEntrance entrance)
    {
        // It must keep no connection: a caller's pool would stay in it after the port is added, since that does not drain this chain.
        if (IsOfUnknownPorts(entrance))
            return Message();
        JsonObject? socket = entrance.Tls is { } tls ? new TlsSockets(work).Server(tls, entrance.Protocol, CertificatesOf(tls)) : null;
        if (entrance.Tls is not null && socket is null)
        {
            work.Report($"listener {listener.Name} refuses connections: the TLS of {entrance.Tls.Certificate} cannot be set up");
            _hasFailed = true;
            return Message();
        }

        _hasOpen = true;
        return Message(("filters", Repeated(Filters(entrance))), ("transportSocket", socket));
    }

    /// <summary>
    /// The entrances of an API gateway differ only in their certificates. The last one is for all other names (dataplane 7.3).
    /// </summary>
    private string[] CertificatesOf(PlanServerTls tls)
    {
        if (work.Plan.Kind != ServiceKinds.ApiGateway)
            return [tls.Certificate];
        string[] all = [.. listener.Entrances.Select(static entrance => entrance.Tls!.Certificate)];
        return [all[^1], .. all[..^1]];
    }

    private IEnumerable<JsonObject> Filters(PlanEntrance entrance)
    {
        var name = EntranceName.Of(work, listener, entrance);
        if (entrance is { Hosts: null, Access: { } access })
        {
            JsonObject rules = new RbacRules(work, access, entrance.Tls, hasRequests: false).Rules();
            yield return Filter("rbac", "RBAC", ("statPrefix", "connect_authz"), ("rules", rules));
        }

        if (listener.MaxConnections > 0)
            yield return Filter("connection_limit", "ConnectionLimit",
                ("statPrefix", "inbound_connection_limit"), ("maxConnections", listener.MaxConnections));
        if (entrance.IsByServerName)
            yield return Filter("sni_cluster", "SniCluster");
        yield return entrance.Hosts is not null ? new HttpFilters(work, entrance, name).Manager()
            : Filter("tcp_proxy", "TcpProxy", ("statPrefix", name.Stats), ("cluster", entrance.Cluster),
                ("accessLog", AccessLoggers.OfFilter(work, work.ConnectionFormats)),
                ("idleTimeout", Limit(work.Plan.IdleTimeoutNs) ?? Limit(work.Setup.TcpIdleTimeoutNs)));
    }

    private static JsonObject Filter(string name, string type, params ReadOnlySpan<(string Name, JsonNode? Value)> fields) =>
        Named($"envoy.filters.network.{name}", Typed($"filters.network.{name}.v3.{type}", fields));
}
