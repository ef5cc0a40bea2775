using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using static Praetor.Api.Grpc.Patches.Shapes;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Gives an override of the public listener the TLS and intentions of the generated one; refuses ways around them.</summary>
internal static class PublicListenerGuard
{
    private const string NetworkRbac = "envoy.extensions.filters.network.rbac.v3.RBAC";
    private const string HttpRbac = "envoy.extensions.filters.http.rbac.v3.RBAC";
    private const string JwtAuthn = "envoy.extensions.filters.http.jwt_authn.v3.JwtAuthentication";

    /// <summary>Fields of a listener by which traffic passes none of the chains that are written in it.</summary>
    public static IReadOnlyList<string> Detours { get; } = ["apiListener", "udpListenerConfig", "useOriginalDst", "fcdsConfig"];

    /// <summary>Refuses what cannot be protected. The protocol of the service plays no part, as it may change later.</summary>
    /// <exception cref="FormatException">The cause.</exception>
    public static void Check(JsonObject listener)
    {
        if (!Chains(listener).Any())
            throw new FormatException("a filter chain is required");
        foreach (string field in Detours)
            Refuse(listener[field] is { } value && value.ToJsonString() != "false", field);
        IEnumerable<JsonObject> addresses = Objects(listener["address"]).Concat(Objects(listener["additionalAddresses"]));
        Refuse(addresses.Any(static address => address.Text("protocol") == "UDP"), "a UDP address");
        foreach (JsonObject manager in Managers(listener))
            CheckManager(manager);
    }

    /// <summary>Changes a checked listener, and returns it.</summary>
    /// <exception cref="FormatException">The generated listener has nothing to protect it with.</exception>
    public static JsonObject Protect(JsonObject listener, JsonObject generated, Action<string> warn)
    {
        // Not the plain chain of permissive mTLS.
        JsonObject? model = Chains(generated).FirstOrDefault(static chain => chain["transportSocket"] is not null);
        JsonObject? modelManager = model is null ? null : ManagerOf(model);
        JsonObject? httpRules = modelManager.Items("httpFilters").Select(static filter => ConfigOf(filter, HttpRbac)).FirstOrDefault(IsSet);
        JsonObject? network = model.Items("filters").FirstOrDefault(static filter => ConfigOf(filter, NetworkRbac) is not null);
        if (model is null || (network is null && httpRules?["rules"] is null))
            throw new FormatException("the generated listener has no TLS or no intentions to give to it");

        listener["trafficDirection"] = "INBOUND";
        foreach (JsonObject manager in Managers(listener))
            AddDefaults(manager);
        foreach (JsonObject chain in Chains(listener))
        {
            chain["transportSocket"] = model["transportSocket"]!.DeepClone();
            if (httpRules is not null && ManagerOf(chain) is { } manager)
            {
                ProtectRequests(manager, modelManager!, httpRules);
                continue;
            }

            network ??= ForConnections((JsonObject)httpRules!["rules"]!, warn);
            chain.ListAt("filters").Insert(0, network.Copy());
        }

        return listener;
    }

    private static void CheckManager(JsonObject manager)
    {
        // A route can switch a filter off, so all routes must be in sight.
        // A listener from Envoy's /config_dump has discovered routes.
        Refuse(Spellings(manager, "rds").Count > 0, "rds", ": write a route_config that leads to the cluster local_app");
        foreach (string field in (string[])["scopedRoutes", "earlyHeaderMutationExtensions"])
            Refuse(Spellings(manager, field).Count > 0, field);
        Refuse(manager["routeConfig"]?["vhds"] is not null, "vhds");
        foreach (JsonObject part in Objects(manager["routeConfig"]))
        {
            foreach (string name in (string[])["envoy.filters.http.rbac", "envoy.filters.http.jwt_authn", RequestConditions.JoinedHeaders])
                Refuse((part["typedPerFilterConfig"] as JsonObject)?.ContainsKey(name) == true, $"typedPerFilterConfig for {name}");
        }

        // Envoy takes a single filter for a list of one.
        if (manager.Items("upgradeConfigs").Any(static upgrade => upgrade["filters"] is not (null or JsonArray)))
            throw new FormatException("upgradeConfigs: filters must be a list");
    }

    /// <summary>As in the generated listener: a deny waits for no cluster, and a WebSocket ends no connection of HTTP/2.</summary>
    private static void AddDefaults(JsonObject manager)
    {
        if (manager["routeConfig"] is JsonObject routes && Spellings(routes, "validateClusters").Count == 0)
            routes["validateClusters"] = false;
        if (manager.Items("upgradeConfigs").Any() && (manager["http2ProtocolOptions"] ??= new JsonObject()) is JsonObject http2
            && Spellings(http2, "allowConnect").Count == 0)
        {
            http2["allowConnect"] = true;
        }
    }

    private static void ProtectRequests(JsonObject manager, JsonObject model, JsonObject rules)
    {
        // The rules read the verified claims and the joined headers.
        JsonObject[] guards = [.. model.Items("httpFilters")
            .Where(static filter => IsSet(ConfigOf(filter, JwtAuthn) ?? ConfigOf(filter, HttpRbac))
                || filter.Text("name") == RequestConditions.JoinedHeaders)];
        foreach (JsonArray filters in HttpFilterLists(manager))
        {
            for (int i = 0; i < guards.Length; i++)
                filters.Insert(i, guards[i].Copy());
        }

        // Rules about paths and headers hold only for normalized requests (dataplane 12.2).
        foreach (string field in (string[])["normalizePath", "mergeSlashes", "pathWithEscapedSlashesAction", "stripTrailingHostDot"])
        {
            if (model[field] is not null)
                TakeOver(manager, model, field);
        }

        if (model["commonHttpProtocolOptions"]?["headersWithUnderscoresAction"] is { } action)
            (manager["commonHttpProtocolOptions"] ??= new JsonObject())["headersWithUnderscoresAction"] = action.DeepClone();

        // The service would believe these headers, which no filter has checked.
        if (model["routeConfig"]?["requestHeadersToRemove"] is JsonArray removed && manager["routeConfig"] is JsonObject routes)
        {
            foreach (JsonNode? header in removed)
                routes.ListAt("requestHeadersToRemove").Add(header!.DeepClone());
        }

        // Callers from peers are known by this header, which Envoy would remove or replace before the rules see it.
        if (!Objects(rules).Any(static part => part.Text("name") == "x-forwarded-client-cert"))
            return;
        TakeOver(manager, model, "forwardClientCertDetails");
        TakeOver(manager, model, "setCurrentClientCertDetails");
    }

    private static void TakeOver(JsonObject manager, JsonObject model, string field)
    {
        Spellings(manager, field).ForEach(name => manager.Remove(name));
        if (model[field] is { } value)
            manager[field] = value.DeepClone();
    }

    private static JsonObject ForConnections(JsonObject httpRules, Action<string> warn)
    {
        JsonObject rules = ConnectionRules.Of(httpRules);
        if (!JsonNode.DeepEquals(rules, httpRules))
            warn("a filter chain does not end in an HTTP connection manager, so it denies callers whose intentions depend on requests");
        return Named("envoy.filters.network.rbac", NetworkRbac, Message(("statPrefix", "connect_authz"), ("rules", rules)));
    }

    private static bool IsSet(JsonObject? part) => part is not null;

    private static void Refuse(bool isUsed, string what, string advice = "")
    {
        if (isUsed)
            throw new FormatException($"{what} is not allowed, because calls could get past the intentions{advice}");
    }
}
