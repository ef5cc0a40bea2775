using System.Runtime.InteropServices;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Grpc.Ads;

/// <summary>The far clusters of one Envoy, and who may have them. Immutable.</summary>
/// <param name="Node">Of its proxy.</param>
/// <param name="Id">Of its proxy.</param>
/// <param name="Reader">A digest of the token that has read them.</param>
/// <param name="Stream">The same for the token of its stream; empty once that was refused.</param>
/// <param name="Clusters">As <see cref="KeptFarFile.PartOf"/> returns them.</param>
internal sealed record KeptFar(string Node, string Id, string Reader, string Stream, IReadOnlyList<PlanCluster> Clusters)
{
    /// <summary>When an earlier process has last served it, in milliseconds since 1970. Null if this process has.</summary>
    public long? SeenMs { get; init; }
}

/// <summary>The far clusters of all Envoys as bytes. A cluster that many have is written once. Pure.</summary>
internal static class KeptFarFile
{
    /// <summary>Compares the clusters of <see cref="PartOf"/>.</summary>
    public static IEqualityComparer<PlanCluster> Comparer { get; } = EqualityComparer<PlanCluster>.Create(
        static (one, other) => AreSame(one!, other!), static each => HashCode.Combine(each.Name, each.Endpoints.Count));

    /// <summary>Returns what a later supply needs of a plan. Without a proxy's own settings, many can share it.</summary>
    public static PlanCluster[] PartOf(ProxyPlan plan) =>
        [.. plan.Clusters.Where(static each => each is { IsLost: true } or { IsFar: true, IsUnknown: false }).Select(Reduced)];

    /// <summary>Returns a plan that has nothing but clusters.</summary>
    public static ProxyPlan PlanOf(IReadOnlyList<PlanCluster> clusters) => new()
    {
        Node = "",
        Id = "far",
        Kind = "",
        Service = "",
        Datacenter = "",
        TrustDomain = "",
        Identity = "",
        Roots = [],
        Listeners = [],
        Clusters = clusters,
    };

    public static byte[] Write(IReadOnlyList<KeptFar> proxies, long nowMs) => CompactJson.BytesOf(json =>
    {
        var places = new Dictionary<PlanCluster, int>(Comparer);
        List<PlanCluster> distinct = [];
        json.BeginObject();
        json.Name("Proxies"u8);
        json.ObjectList(proxies, proxy =>
        {
            json.Member("Node"u8, proxy.Node);
            json.Member("ID"u8, proxy.Id);
            json.Member("Reader"u8, proxy.Reader);
            json.Member("Stream"u8, proxy.Stream);
            json.Member("Seen"u8, proxy.SeenMs ?? nowMs);
            json.Name("Clusters"u8);
            json.BeginArray();
            foreach (PlanCluster cluster in proxy.Clusters)
                json.Any((double)PlaceOf(cluster));
            json.EndArray();
        });
        json.Name("Plan"u8);
        PlanJson.Write(json, PlanOf(distinct));
        json.EndObject();

        int PlaceOf(PlanCluster cluster)
        {
            if (places.TryGetValue(cluster, out int place))
                return place;
            distinct.Add(cluster);
            return places[cluster] = distinct.Count - 1;
        }
    });

    /// <summary>Throws if the bytes are damaged.</summary>
    public static KeptFar[] Read(byte[] bytes)
    {
        using var json = JsonDocument.Parse(bytes);
        IReadOnlyList<PlanCluster> all = PlanReader.Read(JsonMarshal.GetRawUtf8Value(json.RootElement.GetProperty("Plan"))).Clusters;
        KeptFar ProxyOf(JsonElement proxy)
        {
            PlanCluster[] clusters = [.. proxy.Field("Clusters").Elements().Select(place => all[place.GetInt32()])];
            return new(proxy.Text("Node"), proxy.Text("ID"), proxy.Text("Reader"), proxy.Text("Stream"), clusters)
            {
                SeenMs = proxy.Number("Seen"),
            };
        }

        return [.. json.RootElement.Field("Proxies").Elements().Select(ProxyOf)];
    }

    /// <summary>The servers plan the instances of peers and the local gateways anew, so only their marks are kept.</summary>
    private static PlanCluster Reduced(PlanCluster cluster) => new(cluster.Name)
    {
        Query = cluster.Query,
        Remote = cluster.Remote is { } remote ? remote with { Subset = null } : null,
        Tls = cluster.Tls is { } tls ? new(tls.ServerName, "", cluster.Query.Length > 0 ? tls.Identities : []) { Peer = tls.Peer } : null,
        IsUnknown = cluster.IsUnknown,
        IsLost = cluster.IsLost,
        IsDown = cluster.IsDown,
        Endpoints = cluster is { Query.Length: > 0 } or { Remote.GatewayMode: not "local" } ? cluster.Endpoints : [],
    };

    private static bool AreSame(PlanCluster one, PlanCluster other) =>
        one.Name == other.Name && one.Query == other.Query && one.Remote == other.Remote
        && one.IsUnknown == other.IsUnknown && one.IsLost == other.IsLost && one.IsDown == other.IsDown
        && one.Tls?.ServerName == other.Tls?.ServerName && one.Tls?.Peer == other.Tls?.Peer
        && (one.Tls?.Identities ?? []).SequenceEqual(other.Tls?.Identities ?? [])
        && (ReferenceEquals(one.Endpoints, other.Endpoints) || one.Endpoints.SequenceEqual(other.Endpoints));
}
