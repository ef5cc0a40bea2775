using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Grpc.SamePlace;

/// <summary>Compares a model of Envoy, which reads the real resources, with the running built-in proxy (dataplane 12).</summary>
public sealed class SamePlaceTests(BuiltInResults builtIn) : IClassFixture<BuiltInResults>
{
    /// <summary>Each takes one precaution out of the resources.</summary>
    private static readonly Dictionary<string, Action<EnvoyResources>> s_sabotages = new()
    {
        ["the hash follows X-Forwarded-For"] = static all => Remove(all.Listeners, "useRemoteAddress"),
        ["the operators follow X-Forwarded-For"] = static all => Array.ForEach([.. all.Routes.All("header")], static header =>
            header["value"] = (string?)header["key"] == "x-real-ip" ? "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%" : $"{header["value"]}"),
        ["Envoy may panic"] = static all => Remove(all.Clusters, "commonLbConfig"),
        ["one host name stands for all"] = static all => all.Clusters.FindAll(static each => (string?)each["type"] == "STRICT_DNS")
            .ForEach(static cluster => RemoveItems(cluster.All("lbEndpoints").Skip(1))),
        ["the port is a part of the host"] = static all => Remove(all.Routes, "ignorePortInHostMatching"),
        ["no host has any port"] = static all => RemoveItems(all.Routes.All("domains").Where(static each => $"{each}" is [.., ':', '*'])),
        ["no host has a final dot"] = static all => RemoveItems(all.Routes.All("domains").Where(static each => $"{each}".EndsWith('.'))),
    };

    public static TheoryData<string> Sabotages => [.. s_sabotages.Keys];

    [Fact]
    public void Both_proxies_choose_among_the_same_instances_and_show_them_the_same_client()
    {
        string[] all = [.. Differences(Strict.CheckReferences)];
        Assert.True(all.Length == 0, $"{all.Length} calls differ\n\n{string.Join("\n\n", all.Take(3))}");
    }

    [Theory]
    [MemberData(nameof(Sabotages))]
    public void The_comparison_finds_a_missing_precaution(string sabotage) =>
        Assert.NotNull(Differences(s_sabotages[sabotage]).FirstOrDefault());

    private static void Remove(List<JsonObject> resources, string field) =>
        Array.ForEach([.. resources.All(field)], each => each.Parent!.AsObject().Remove(field));

    private static void RemoveItems(IEnumerable<JsonNode> items) =>
        Array.ForEach([.. items], static each => each.Parent!.AsArray().Remove(each));

    private IEnumerable<string> Differences(Action<EnvoyResources> change)
    {
        foreach ((RoutedMesh mesh, ProxySetup setup, string listener, List<HashSet<string>> results) in builtIn.Meshes)
        {
            EnvoyResources all = ProxyResources.Of(setup);
            change(all);
            foreach ((Visit visit, HashSet<string> got) in mesh.Visits.Zip(results))
            {
                (string[] possible, string? hashed) = new RoutingEnvoy(all).Send(listener, visit);
                // The two have different functions for the hash, so only its key can be compared.
                if (hashed is null ? !got.SetEquals(possible) : hashed != RoutedMesh.Client || got.Count > 1 || !got.IsSubsetOf(possible))
                    yield return $"{mesh}\n{visit}\nbuilt-in: {string.Join(" | ", got)}\nEnvoy: {string.Join(" | ", possible)} {hashed}";
            }
        }
    }
}
