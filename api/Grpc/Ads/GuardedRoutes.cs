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
/// there, too. Rules may read what earlier filters have made, so the name of the routes lists that for <see cref="RouteStandIns"/>.
/// It comes after the user's changes, which find inbound routes in their listener. Use once.
/// </summary>
internal sealed class GuardedRoutes(string kind, AdsResources shared)
{
    // Envoy finds the name of routes in its metrics only if that has no other signs than these.
    public const string Mark = "/with-";
    public const string OfPort = EntranceName.Public + "/";

    /// <summary>In a name: the chain has the filter without which Envoy ignores the rules of routes. Older ones may lack it.</summary>
    public const string Enforcer = "rbac";

    /// <summary>An item of the list is a digest of the key in the metadata, and one of how its value is made.</summary>
    public const int KeyLength = 8;

    /// <summary>The item for the filter of an extension is only one digest.</summary>
    public const int DigestLength = 12;

    private readonly List<PresentRoutes> _present = [];

    /// <summary>The intentions of the public listener, or of each service of a terminating gateway, as JSON by family.</summary>
    private readonly Dictionary<string, string> _intentions = [];

    /// <summary>A hash of the intentions or the tokens of routes, with their providers. Patches are no part of it.</summary>
    public int Intentions { get; private set; }

    public static string Digest(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, DigestLength / 2);

    /// <summary>Returns the name of routes without its list.</summary>
    public static string FamilyOf(string routes) => routes.Split(Mark)[0];

    /// <summary>Returns the list in the name of routes.</summary>
    public static string[] ItemsOf(string routes) => [.. routes[FamilyOf(routes).Length..].Split('-').Skip(1)];

    /// <summary>True for the routes of a sidecar's public listener. An upstream may have that name, but its routes have no list.</summary>
    public static bool ArePublic(string routes) =>
        FamilyOf(routes) is var family && family != routes && family.Split('/')[0] == EntranceName.Public;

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

    /// <summary>Returns the digest of the key that a condition on metadata reads; null for any other condition.</summary>
    public static string? KeyReadBy(JsonObject condition) => condition["sourcedMetadata"]?["metadataMatcher"] is JsonObject test
        ? KeyOf(test.Text("filter"), test.Items("path").First().Text("key"))
        : null;

    /// <summary>Returns the rules of a virtual host or a route; null if it has none.</summary>
    public static JsonObject? RulesIn(JsonObject? part) =>
        part?["typedPerFilterConfig"]?[HttpFilters.Rbac]?["rbac"]?["rules"] as JsonObject;

    /// <summary>Gives a virtual host or a route a copy of some rules.</summary>
    public static void SetRules(JsonObject part, JsonNode rules) => (part["typedPerFilterConfig"] ??= Message())[HttpFilters.Rbac] =
        Typed("filters.http.rbac.v3.RBACPerRoute", ("rbac", Message(("rules", rules.DeepClone()))));

    /// <summary>
    /// Notes the intentions of all entrances, before the user's changes. An older chain for HTTP may work in the place of one for TCP, or
    /// of the user's listener.
    /// </summary>
    public void NoteIntentions(EnvoyResources generated)
    {
        bool isGateway = kind == ServiceKinds.TerminatingGateway;
        IEnumerable<JsonObject> guarded = generated.Listeners.Where(each => isGateway || Roles.IsPublicName(each.Text("name")));
        foreach (JsonObject chain in guarded.SelectMany(Patches.Shapes.Chains))
        {
            string family = isGateway ? $"{chain["filterChainMatch"]?["serverNames"]?[0]}" : EntranceName.Public;
            JsonObject? filter = Patches.Shapes.Filters(chain)
                .FirstOrDefault(static each => each.Text("name") is HttpFilters.Rbac or "envoy.filters.network.rbac");
            if (filter?["typedConfig"]?["rules"] is not { } rules || _intentions.ContainsKey(family))
                continue;
            _intentions[family] = rules.ToJsonString();
            Intentions = HashCode.Combine(Intentions, _intentions[family], ProvidersOf(Patches.Shapes.ManagerOf(chain)));
        }

        if (kind != ServiceKinds.ApiGateway)
            return;
        IEnumerable<string?> providers = generated.Listeners.SelectMany(Patches.Shapes.Managers).Select(ProvidersOf);
        Intentions = HashCode.Combine(string.Concat(providers), string.Join(' ', generated.Routes.Select(RulesOf).Except([0])));
    }

    /// <summary>A user's own listener keeps its routes: if Envoy refused these apart from it, it would go to work without any.</summary>
    public void AddTo(EnvoyResources all, Roles roles)
    {
        if (kind == ServiceKinds.ConnectProxy && !all.Listeners.Exists(roles.IsPublic))
            _intentions.Clear();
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
            string[] made = [.. MadeBy(manager)], filters = [.. GuardsOf(manager)], guards = Array.ConvertAll(filters, Digest);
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
                SetRules(host, filter["rules"]!);

            // Rules do not wait for clusters, and a listener whose routes are refused goes to work without any.
            if (routes["validateClusters"]?.ToJsonString() == "true" && RulesOf(routes) != 0)
                routes.Remove("validateClusters");
            string[] required = [.. filters.Where(roles.RequiredFilters.Contains).Select(Digest)];
            _present.Add(new(family, name, made.Length == 0 ? [] : NeededBy(routes, made), guards, required));
        }
    }

    /// <param name="resources">The whole configuration, encoded.</param>
    public RouteStandIns StandInsAmong(XdsResource[] resources) => new(kind, shared, resources, _present, _intentions);

    private static bool IsOfPort(string cluster) => cluster.StartsWith(MeshPorts.LocalPrefix, StringComparison.Ordinal);

    private static string? ProvidersOf(JsonObject? manager) => ConfigOf(manager, JwtProviders.FilterName)?.ToJsonString();

    private static JsonObject? ConfigOf(JsonObject? manager, string filter) =>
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

    /// <summary>Returns the filters of extensions as JSON. A caller may be admitted only because these judge it, too.</summary>
    private static IEnumerable<string> GuardsOf(JsonObject manager) =>
        from filter in manager.Items("httpFilters").Concat(manager.Parent!.Parent!.AsArray().OfType<JsonObject>())
        where filter.Text("name").Split('.')[^1] is "ext_authz" or "lua" or "wasm"
        select filter.ToJsonString();

    private static string[] NeededBy(JsonObject routes, string[] made)
    {
        HashSet<string?> read = [.. Patches.Shapes.Objects(routes).Select(KeyReadBy)];
        return Array.FindAll(made, each => read.Contains(each[..KeyLength]));
    }
}

/// <summary>Routes with rules in the present configuration.</summary>
/// <param name="Family">Their name without its list.</param>
/// <param name="Name">Their whole name.</param>
/// <param name="Needs">The items of the list whose metadata their rules read.</param>
/// <param name="Guards">The items for filters of extensions.</param>
/// <param name="RequiredGuards">Those of them whose extension is required.</param>
internal sealed record PresentRoutes(string Family, string Name, string[] Needs, string[] Guards, string[] RequiredGuards);
