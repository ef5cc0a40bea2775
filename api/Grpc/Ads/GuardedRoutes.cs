using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Makes a deny hold on open connections (dataplane 5.4). These keep their filters, but follow discovered routes, so the rules stand
/// there, too. Rules may read what earlier filters have made. So the name of the routes lists that, and an older name gets the new
/// routes if its list has all that they need. It comes after the user's changes, which find inbound routes in their listener. Use once.
/// </summary>
internal sealed class GuardedRoutes(string kind, AdsResources shared)
{
    // Envoy finds the name of routes in its metrics only if that has no other signs than these.
    private const string Mark = "/with-";
    private const string OfPort = EntranceName.Public + "/";

    /// <summary>In a name: the chain has the filter without which Envoy ignores the rules of routes. Older ones may lack it.</summary>
    private const string Enforcer = "rbac";

    /// <summary>An item of the list is a digest of the key in the metadata, and one of how its value is made.</summary>
    private const int KeyLength = 8;

    private readonly List<Present> _present = [];

    public static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 6);

    /// <summary>Returns a hash of what routes refuse and where, or 0. Where they lead is no part of it. All agents agree on it.</summary>
    public static int RulesOf(JsonObject routes)
    {
        var all = new StringBuilder();
        foreach (JsonObject host in routes.Items("virtualHosts"))
        {
            foreach (JsonObject part in host.Items("routes").Append(host))
            {
                if ((part["typedPerFilterConfig"]?[HttpFilters.Rbac] ?? part["directResponse"]) is { } rules)
                    all.Append(host["domains"]).Append(part["match"]).Append(rules.ToJsonString());
            }
        }

        return all.Length == 0 ? 0 : Convert.ToInt32(Digest(all.ToString())[..KeyLength], 16) | 1;
    }

    /// <summary>A user's own listener keeps its routes: if Envoy refused these apart from it, it would go to work without any.</summary>
    public void AddTo(EnvoyResources all, Roles roles)
    {
        // Chains may share routes, and must still find them when these have their new name.
        ILookup<string, JsonObject> discovered = all.Routes.ToLookup(static each => each.Text("name"));
        foreach (JsonObject manager in all.Listeners.Where(each => !roles.GeneratedListeners.ContainsKey(each.Text("name")))
            .SelectMany(Patches.Shapes.Managers))
        {
            if (ConfigOf(manager, HttpFilters.Rbac) is not { } filter)
                continue;
            string family = (manager["rds"] as JsonObject).Text("routeConfigName");
            JsonObject routes = manager["routeConfig"] as JsonObject ?? discovered[family].First();
            if (manager.Remove("routeConfig"))
                family = AdsResources.ClustersOf(routes) is [.., string last] && IsOfPort(last) ? OfPort + last : EntranceName.Public;
            string[] made = [.. MadeBy(manager)], guards = [.. GuardsOf(manager)];
            // The chains of a terminating gateway have always had the filter.
            string[] listed = kind == ServiceKinds.TerminatingGateway ? made : [Enforcer, .. made, .. guards];
            string name = listed.Length == 0 ? family : family + Mark + string.Join('-', listed);
            manager["rds"] = Message(("routeConfigName", name), ("configSource", OwnStream()));
            if (_present.Exists(each => each.Name == name))
                continue;
            routes["name"] = name;
            if (!all.Routes.Contains(routes))
                all.Routes.Add(routes);
            foreach (JsonObject host in filter["rules"] is null ? [] : routes.Items("virtualHosts"))
            {
                JsonObject rules = Message(("rules", filter["rules"]!.DeepClone()));
                host["typedPerFilterConfig"] = Message((HttpFilters.Rbac, Typed("filters.http.rbac.v3.RBACPerRoute", ("rbac", rules))));
            }

            // Rules do not wait for clusters, and a listener whose routes are refused goes to work without any.
            if (routes["validateClusters"]?.ToJsonString() == "true" && RulesOf(routes) != 0)
                routes.Remove("validateClusters");
            _present.Add(new(family, name, made.Length == 0 ? [] : NeededBy(routes, made), guards));
        }
    }

    /// <inheritdoc cref="EnvoyConfiguration.StandIns"/>
    public Func<string, XdsResource?>? StandInsAmong(XdsResource[] resources) =>
        _present.Count > 0 || kind != ServiceKinds.ConnectProxy ? name => StandIn(name, resources) : null;

    private static bool IsOfPort(string cluster) => cluster.StartsWith(MeshPorts.LocalPrefix, StringComparison.Ordinal);

    private static JsonObject? ConfigOf(JsonObject manager, string filter) =>
        manager.Items("httpFilters").FirstOrDefault(each => each.Text("name") == filter)?["typedConfig"] as JsonObject;

    private static string KeyOf(string filter, string key) => Digest($"{filter} {key}")[..KeyLength];

    private static IEnumerable<string> MadeBy(JsonObject manager)
    {
        foreach (JsonObject rule in ConfigOf(manager, RequestConditions.JoinedHeaders).Items("requestRules"))
            yield return KeyOf(RequestConditions.JoinedHeaders, rule.Text("header")) + Digest(rule.ToJsonString());
        foreach ((_, JsonNode? provider) in ConfigOf(manager, JwtProviders.FilterName)?["providers"] as JsonObject ?? [])
        {
            foreach (JsonNode key in new[] { provider!["payloadInMetadata"], provider["headerInMetadata"] }.OfType<JsonNode>())
                yield return KeyOf(JwtProviders.FilterName, (string)key!) + Digest(provider.ToJsonString());
        }
    }

    /// <summary>An intention or a route may admit a caller only because a filter of an extension judges it, too.</summary>
    private static IEnumerable<string> GuardsOf(JsonObject manager) =>
        from filter in manager.Items("httpFilters").Concat(manager.Parent!.Parent!.AsArray().OfType<JsonObject>())
        where filter.Text("name").Split('.')[^1] is "ext_authz" or "lua" or "wasm"
        select Digest(filter.ToJsonString());

    private static string[] NeededBy(JsonObject routes, string[] made)
    {
        HashSet<string> read = [.. Patches.Shapes.Objects(routes).Select(static part => part["metadataMatcher"]).OfType<JsonObject>()
            .Select(static test => KeyOf(test.Text("filter"), test.Items("path").First().Text("key")))];
        return Array.FindAll(made, each => read.Contains(each[..KeyLength]));
    }

    private XdsResource? StandIn(string name, XdsResource[] resources)
    {
        XdsResource? Find(XdsType type, string wanted) => Array.Find(resources, each => each.Type == type && each.Name == wanted);

        string family = name.Split(Mark)[0];
        string[] listed = name[family.Length..].Split('-');
        if (_present.Find(each => each.Family == family) is { } present)
        {
            // The rules of an API gateway only ask for tokens, so a chain that lacks a provider altogether refuses, and admits no more.
            bool Refuses(string need) => kind == ServiceKinds.ApiGateway && listed.Contains(Enforcer)
                && !listed.Any(each => each.StartsWith(need[..KeyLength], StringComparison.Ordinal));
            XdsResource routes = Find(XdsType.Route, present.Name)!;
            bool isEnforced = (kind == ServiceKinds.TerminatingGateway || routes.Rules == 0 || listed.Contains(Enforcer))
                && !present.Guards.Except(listed).Any();
            return isEnforced && present.Needs.All(need => listed.Contains(need) || Refuses(need)) ? shared.Renamed(routes, name) : null;
        }

        // No later deny would reach the connections of an entrance that is gone, and its clusters would stay.
        bool isGone = kind switch
        {
            ServiceKinds.MeshGateway => true,
            ServiceKinds.TerminatingGateway => Find(XdsType.Cluster, family) is null,
            ServiceKinds.ConnectProxy => family.Split(OfPort) is ["", string port] && Find(XdsType.Cluster, port) is null,
            _ => !resources.Any(each => each.Type == XdsType.Listener && each.Name.Split(':')[^1] == family.Split('_')[0]),
        };
        if (!isGone)
            return null;
        JsonObject refusal = Message(("match", Message(("prefix", "/"))), ("directResponse", Message(("status", 503))));
        JsonObject host = Message(("name", "closed"), ("domains", Strings(["*"])), ("routes", Repeated(refusal)));
        return shared.Share(XdsType.Route, Message(("name", name), ("virtualHosts", Repeated(host))));
    }

    /// <summary>Routes of this configuration: their name without its list and with it, and the items that their rules rely on.</summary>
    private sealed record Present(string Family, string Name, string[] Needs, string[] Guards);
}
