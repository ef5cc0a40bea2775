using System.Net;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Grpc.SamePlace;

/// <summary>Finds where a request can go, and what the instance learns of its client, from nothing but Envoy's resources.</summary>
internal sealed class RoutingEnvoy(EnvoyResources all)
{
    /// <summary>With this share of healthy instances, in percent, a level of a failover takes all calls.</summary>
    private const double FullHealth = 100 / 1.4;

    /// <summary>Returns the possible results in the form of <see cref="EchoingInstances"/>, and the address that is hashed.</summary>
    public (string[] Results, string? Hashed) Send(string listener, Visit visit)
    {
        Dictionary<string, string> headers = new() { [":method"] = "GET", [":path"] = "/" };
        if (visit.Forged is not null)
            headers["x-forwarded-for"] = headers["x-real-ip"] = visit.Forged;
        JsonNode[] chains = [.. all.Listeners.Single(each => Strict.NameOf(each) == listener).All("filterChains")];
        JsonNode chain = Array.Find(chains, each => each.All("serverNames").Texts().Contains(visit.ServerName))
            ?? chains.Single(static each => each["filterChainMatch"] is null);
        JsonNode manager = chain["filters"]!.AsArray()[^1]!["typedConfig"]!;
        if (manager["cluster"] is { } cluster)
            return ([.. Results((string)cluster! is { Length: > 0 } name ? name : visit.ServerName, headers)], null);

        string last = visit.Forged?.Split(',')[^1].Trim() ?? "";
        string remote = manager["useRemoteAddress"] is null && IPAddress.TryParse(last, out _) ? last : RoutedMesh.Client;
        if (manager["useRemoteAddress"] is not null && manager["skipXffAppend"] is null)
            Append(headers, "x-forwarded-for", RoutedMesh.Client);
        JsonNode routes = manager["routeConfig"]
            ?? all.Routes.Single(each => Strict.NameOf(each) == (string?)manager["rds"]!["routeConfigName"]);
        if (HostOf(routes, visit.Host) is not { } host)
            return (["404"], null);
        JsonNode route = new RbacModel("", "/", headers).RouteIn(host), action = route["route"]!;
        JsonNode[] shares = action["cluster"] is { } only ? [new JsonObject { ["name"] = (string?)only }] : [.. action.All("clusters")];
        return ([.. shares.SelectMany(share => Results(Strict.NameOf(share), Changed(headers, remote, share, route, host)))],
            action.All("sourceIp").Any() ? remote : null);
    }

    /// <summary>A whole name counts first, then the longest end, then the longest start. A star stands for at least one sign.</summary>
    private static JsonNode? HostOf(JsonNode routes, string host)
    {
        host = (routes["ignorePortInHostMatching"] is null ? host : host.Split(':')[0]).ToLowerInvariant();
        return (from each in routes["virtualHosts"]!.AsArray()
                from domain in each["domains"]!.AsArray().Select(static domain => ((string)domain!).ToLowerInvariant())
                let rank = domain == host ? 1
                    : domain == "*" ? 4
                    : host.Length < domain.Length ? 0
                    : domain[0] == '*' ? (host.EndsWith(domain[1..], StringComparison.Ordinal) ? 2 : 0)
                    : domain[^1] == '*' && host.StartsWith(domain[..^1], StringComparison.Ordinal) ? 3 : 0
                where rank > 0
                orderby rank, domain.Length descending
                select each).FirstOrDefault();
    }

    private static Dictionary<string, string> Changed(Dictionary<string, string> sent, string remote, params JsonNode[] levels)
    {
        var headers = new Dictionary<string, string>(sent, StringComparer.OrdinalIgnoreCase);
        foreach (JsonNode level in levels)
        {
            foreach (JsonNode? name in level["requestHeadersToRemove"]?.AsArray() ?? [])
                headers.Remove((string)name!);
            foreach (JsonNode? option in level["requestHeadersToAdd"]?.AsArray() ?? [])
            {
                string name = (string)option!["header"]!["key"]!;
                if (option["appendAction"] is not null)
                    headers.Remove(name);
                Append(headers, name, ((string)option["header"]!["value"]!)
                    .Replace("%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%", remote, StringComparison.Ordinal)
                    .Replace("%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%", RoutedMesh.Client, StringComparison.Ordinal));
            }
        }

        return headers;
    }

    private static void Append(Dictionary<string, string> headers, string name, string value) =>
        headers[name] = headers.TryGetValue(name, out string? earlier) ? $"{earlier},{value}" : value;

    private static bool IsHealthy(JsonNode endpoint) => (string?)endpoint["healthStatus"] == "HEALTHY";

    private IEnumerable<string> Results(string cluster, Dictionary<string, string> headers) => Chosen(Cluster(cluster))
        .Select(each => EchoingInstances.Result((int)each.All("portValue").Single(), name => headers.GetValueOrDefault(name)))
        .DefaultIfEmpty(EchoingInstances.Nobody);

    private JsonObject Cluster(string name) => all.Clusters.Single(each => Strict.NameOf(each) == name);

    private List<JsonNode> Chosen(JsonObject cluster)
    {
        List<JsonNode> chosen = [];
        double health = 0;
        foreach (JsonObject level in cluster["clusterType"]?.All("clusters").Texts().Select(Cluster) ?? [cluster])
        {
            string name = (string?)level["edsClusterConfig"]?["serviceName"] ?? Strict.NameOf(level);
            JsonNode[] known =
                [.. (level["loadAssignment"] ?? all.Endpoints.Single(each => Strict.NameOf(each) == name)).All("lbEndpoints")];
            Assert.True((string?)level["type"] != "LOGICAL_DNS" || known.Length == 1, "a logical cluster has exactly one endpoint");
            JsonNode[] healthy = Array.FindAll(known, IsHealthy);
            bool panics = !level.All("healthyPanicThreshold").Any() && healthy.Length * 2 < known.Length;
            chosen.AddRange(panics ? known : healthy);
            if ((health += 100.0 * healthy.Length / Math.Max(1, known.Length)) >= FullHealth)
                break;
        }

        return chosen;
    }
}
