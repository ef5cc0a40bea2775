using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.ProxyConfig;

/// <summary>What a proxy does with a member of a failover in another datacenter or a peer, for its reports (mesh 14). Immutable.</summary>
/// <param name="Name">Of its cluster in reports.</param>
/// <param name="IsAvoided">True if it is lost, or has no healthy instance.</param>
/// <param name="LostPeer">The name of its peer while that is lost. Otherwise empty.</param>
internal sealed record FarMember(string Name, bool IsAvoided, string LostPeer)
{
    /// <summary>The member of a report's <c>Details</c> that lists them.</summary>
    public const string Member = "FarMembers";

    /// <summary>Returns the members that only their proxy can judge. An Envoy may have its own instances of an unknown one.</summary>
    public static FarMember[] AllOf(ProxyPlan? plan) => [.. (plan?.Clusters ?? [])
        .Where(static each => each is { IsLost: true } or { IsFailoverMember: true, IsFar: true, IsUnknown: false }).Select(Of)];

    /// <inheritdoc cref="LostPeer"/>
    public static string LostPeerOf(PlanCluster cluster) => cluster is { IsLost: true, Tls: { } tls } ? tls.Peer : "";

    /// <summary>Reads those of an Envoy's report, or the upstreams in that of a built-in proxy. Owners can send any object.</summary>
    public static IEnumerable<FarMember> In(SortedList<string, object?> report)
    {
        object? listed = (report.GetValueOrDefault("Details") as SortedList<string, object?>)?.GetValueOrDefault(Member);
        return from each in ((listed ?? report.GetValueOrDefault("Upstreams")) as List<object?> ?? []).OfType<SortedList<string, object?>>()
               let isAvoided = each.GetValueOrDefault("Avoided") is true || each.GetValueOrDefault("Healthy") is 0.0
               select new FarMember(TextOf(each, nameof(Name)).Split('~')[^1], isAvoided, TextOf(each, nameof(LostPeer)));
    }

    public object ToJson() => JsonValues.Object(("Name", Name), ("Avoided?", IsAvoided), ("LostPeer?", LostPeer));

    private static FarMember Of(PlanCluster member) =>
        new(PlanWay.NameOf(member), member.IsLost || !member.Endpoints.Any(static each => each.IsHealthy), LostPeerOf(member));

    private static string TextOf(SortedList<string, object?> item, string name) => item.GetValueOrDefault(name) as string ?? "";
}
