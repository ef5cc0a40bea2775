using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Schema;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>Encodes resources for the streams of one agent. Equal ones are in memory once. Thread-safe.</summary>
internal sealed class AdsResources
{
    private const string Aggregate = "envoy.extensions.clusters.aggregate.v3.ClusterConfig";

    private static readonly JsonObject s_ownStream = Messages.OwnStream();

    private readonly SharedResources _shared = new();

    /// <summary>Encodes a message, and returns the resource that other streams have if it is the same.</summary>
    /// <exception cref="FormatException">The message does not fit the schema.</exception>
    /// <exception cref="ArgumentException">It has no name.</exception>
    public XdsResource Share(XdsType type, JsonObject message) => _shared.Share(Encode(type, message));

    /// <summary>Returns the endpoints of a cluster as Envoy gets them. They are encoded once for all streams.</summary>
    public XdsResource Endpoints(string cluster, IReadOnlyList<PlanEndpoint> endpoints)
    {
        EndpointSet set = EndpointSet.Of(endpoints);
        return set.Translated is XdsResource last && last.Name == cluster ? last : Translate(cluster, set);
    }

    /// <summary>The same for any assignment. It is made only if there is none yet for this source.</summary>
    public XdsResource Endpoints(string cluster, string source, Func<JsonObject> make) =>
        _shared.Get(XdsType.Endpoints, cluster, source, () => Encode(XdsType.Endpoints, make()));

    /// <summary>Returns the same routes under another name. The name is the first field of the bytes.</summary>
    /// <param name="routes">The routes.</param>
    /// <param name="name">The other name.</param>
    /// <param name="keepsClusters">See <see cref="XdsResource.KeepsClusters"/>.</param>
    public XdsResource Renamed(XdsResource routes, string name, bool keepsClusters) =>
        _shared.Get(XdsType.Route, name, $"{routes.Version} {keepsClusters}", () =>
        {
            static ReadOnlyMemory<byte> Named(string name) => Encode(XdsType.Route, Messages.Message(("name", name))).Bytes;
            byte[] bytes = [.. Named(name).Span, .. routes.Bytes.Span[Named(routes.Name).Length..]];
            return new(XdsType.Route, name, bytes)
            {
                Clusters = routes.Clusters,
                Rules = routes.Rules,
                Json = routes.Json,
                KeepsClusters = keepsClusters,
            };
        });

    /// <summary>Encodes routes that follow others as far as an older chain can. They have the version of those.</summary>
    /// <param name="made">The routes.</param>
    /// <param name="followed">The others.</param>
    /// <param name="keepsClusters">See <see cref="XdsResource.KeepsClusters"/>.</param>
    public XdsResource StandIn(JsonObject made, XdsResource followed, bool keepsClusters)
    {
        XdsResource own = Encode(XdsType.Route, made);
        return _shared.Get(XdsType.Route, own.Name, $"{own.Version} for {followed.Version}", () => new(XdsType.Route, own.Name, own.Bytes)
        {
            Clusters = own.Clusters,
            Rules = followed.Rules,
            Version = followed.Version,
            Json = own.Json,
            KeepsClusters = keepsClusters,
        });
    }

    /// <summary>Returns routes that answer all requests with 503.</summary>
    public XdsResource ClosedRoutes(string name) => Share(XdsType.Route,
        Messages.Message(("name", name), ("virtualHosts", Messages.Repeated(NarrowedGateway.ClosedHost("closed", ["*"])))));

    public static string NameOf(XdsType type, JsonObject message) => message.Text(type == XdsType.Endpoints ? "clusterName" : "name");

    /// <summary>Returns the clusters that routes lead to.</summary>
    public static string[] ClustersOf(JsonObject? routes) =>
    [
        .. routes.Items("virtualHosts").SelectMany(static host => host.Items("routes"))
            .SelectMany(static route => Patches.Shapes.ClusterReferences(route["route"])).Select(static name => (string)name!).Distinct(),
    ];

    private XdsResource Translate(string cluster, EndpointSet set)
    {
        XdsResource resource = Endpoints(cluster, set.Hash, () => EndpointResources.Assignment(cluster, set));
        set.Translated = resource;
        return resource;
    }

    private static XdsResource Encode(XdsType type, JsonObject message)
    {
        string url = type.Url(), name = NameOf(type, message);
        if (type is XdsType.Cluster or XdsType.Listener)
            UnifySourcesOfSecrets(message);
        byte[] bytes = BytesOf(message);
        return type switch
        {
            XdsType.Cluster => new(type, name, bytes, EndpointsOf(message, name)) { Members = MembersOf(message) },
            XdsType.Listener => new(type, name, bytes, RoutesOf(message)) { Rules = RulesOf(message) },
            XdsType.Route => Routes(message, name, bytes),
            XdsType.Secret when Respelled(message) is { } other => new(type, name, bytes) { Respelled = new(type, name, BytesOf(other)) },
            _ => new(type, name, bytes),
        };

        byte[] BytesOf(JsonObject each) => ProtoJson.Encode(url[(url.IndexOf('/', StringComparison.Ordinal) + 1)..], each);
    }

    /// <summary>Routes that can have rules keep their JSON, from which <see cref="RouteStandIns"/> works.</summary>
    private static XdsResource Routes(JsonObject message, string name, byte[] bytes)
    {
        int rules = GuardedRoutes.RulesOf(message);
        bool isGuarded = rules != 0 || name.Contains(GuardedRoutes.Mark, StringComparison.Ordinal);
        return new(XdsType.Route, name, bytes)
        {
            Clusters = ClustersOf(message),
            Rules = rules,
            Json = isGuarded ? Encoding.UTF8.GetBytes(message.ToJsonString()) : null,
        };
    }

    /// <summary>Returns a secret with another spelling of the path of its certificate; null if it names no file.</summary>
    private static JsonObject? Respelled(JsonObject secret)
    {
        if ((secret["tlsCertificate"]?["certificateChain"] as JsonObject).Text("filename") is not { Length: > 0 } path)
            return null;
        JsonObject other = secret.Copy();
        other["tlsCertificate"]!["certificateChain"]!["filename"] = path.Insert(path.LastIndexOf('/') + 1, "./");
        return other;
    }

    /// <summary>Envoy awaits a secret that it holds under another source, and never asks for it. A user's JSON may name one.</summary>
    private static void UnifySourcesOfSecrets(JsonObject message)
    {
        IEnumerable<JsonObject> owners = Patches.Shapes.Chains(message).Concat(message.Items("transportSocketMatches")).Append(message);
        foreach (JsonObject part in owners.SelectMany(static owner => Patches.Shapes.Objects(owner["transportSocket"])))
        {
            if (part["sdsConfig"] is JsonObject source && ComesByAds(source) && !JsonNode.DeepEquals(source, s_ownStream))
                part["sdsConfig"] = Messages.OwnStream();
        }
    }

    private static string[] MembersOf(JsonObject cluster) =>
        Patches.Shapes.ConfigOf(cluster["clusterType"] as JsonObject, Aggregate)?["clusters"] is JsonArray members
            ? [.. members.Select(static member => member?.ToString() ?? "")]
            : [];

    private static int RulesOf(JsonObject listener)
    {
        int hash = 0;
        foreach (JsonObject filter in Patches.Shapes.Chains(listener).SelectMany(static chain => chain.Items("filters"))
            .Concat(Patches.Shapes.Managers(listener).SelectMany(static manager => manager.Items("httpFilters"))))
        {
            if (filter["typedConfig"] is JsonObject { Count: > 1 } config
                && config.Text("@type").Split('.')[^1] is "RBAC" or "JwtAuthentication")
            {
                hash = HashCode.Combine(hash, config.ToJsonString()) | 1;
            }
        }

        return hash;
    }

    private static string[] EndpointsOf(JsonObject cluster, string name) =>
        cluster["edsClusterConfig"] is JsonObject eds && ComesByAds(eds["edsConfig"])
            ? [eds.Text("serviceName") is { Length: > 0 } other ? other : name]
            : [];

    private static string[] RoutesOf(JsonObject listener) =>
    [
        .. Patches.Shapes.Managers(listener).Append(listener["apiListener"]?["apiListener"] as JsonObject)
            .Select(static manager => manager?["rds"] as JsonObject)
            .Where(static rds => ComesByAds(rds?["configSource"]))
            .Select(static rds => rds.Text("routeConfigName"))
            .Distinct(StringComparer.Ordinal),
    ];

    private static bool ComesByAds(JsonNode? source) => (source?["ads"] ?? source?["self"]) is not null;
}
