using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Tests.Host;
using Praetor.Tests.Support;

namespace Praetor.Tests.Import;

/// <summary>Compares the answers of an agent with those that Consul gave when it saved a fixture. Every accepted difference is named here.</summary>
internal static partial class Listing
{
    /// <summary>Patterns of differences, each a line "path place: Consul's value != ours".</summary>
    private static readonly Regex s_accepted = new(string.Join('|',
    [
        // Times have 100 ns here.
        @": (""[\d-]+T[\d:]+\.\d+?)0*\d\d?Z"" != \1Z""$",
        // The old server is no server here, and its agent is awaited.
        @"\.Output: ""Agent alive and reachable"" != ""Imported from Consul\.",
        // Later versions of Consul add these fields, and have dropped this endpoint.
        @"\.(PeerName|Peer|SamenessGroup|ServiceLocality|Targets|AccessLogs): ""absent"" != (""""|null|{})$",
        @"^/v1/(config|catalog/gateway-services)/.*\.(Hash|ServiceKind|AutoHostRewrite): ""absent""",
        @"TaggedAddresses: ""absent"" != {""consul-virtual",
        @"^/v1/acl/list status",
        // Later versions of Consul answer an empty list, also without access control.
        @"^/v1/catalog/gateway-services/[\w-]+ ?: null != \[\]$",
        // Hashes are computed again. They differ for tokens with a legacy type, and for intentions.
        @"^/v1/(acl/tokens \[[046]\]|acl/token/(4fc3e839|01a893f5|53d75ccd).*|connect/intentions .*)\.Hash:",
        // The report lists these: the legacy token, global-management, federation states.
        @"^/v1/acl/(tokens \[6\]|token/53d75ccd.*)\.(Legacy|Rules|Policies):",
        @"^/v1/acl/(policies \[1\]|policy/00000000-.*)\.(Hash|Rules):",
        @"^/v1/internal/federation-states ",
        // Praetor never shows this secret.
        @"\.Config\.PrivateKey: .* != ""hidden""$",
    ]));

    public static async Task AssertAsync(string fixture, HostedAgent agent)
    {
        JsonNode listing = JsonNode.Parse(File.ReadAllText(ConsulArchives.PathOf($"{fixture}.json")))!;
        List<string> differences = [];
        foreach ((string path, JsonNode? answer) in listing["answers"]!.AsObject())
        {
            Reply reply = await agent.SendAsync("GET", path, header: $"X-Consul-Token: {listing["managementToken"]}");
            Compare($"{path} status", answer!["status"], reply.Status, differences);
            if (reply.Status == 200 && (int)answer["status"]! == 200)
                Compare($"{path} ", answer["body"], JsonNode.Parse(reply.Bytes), differences);
            if (reply.Header("X-Consul-Index") is { Length: > 0 } && reply.Index < (long?)answer["index"])
                differences.Add($"{path} index: {answer["index"]} != {reply.Index}");
        }

        differences.RemoveAll(s_accepted.IsMatch);
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static void Compare(string place, JsonNode? theirs, JsonNode? ours, List<string> differences)
    {
        if (theirs is JsonObject left && ours is JsonObject right)
        {
            foreach (string name in left.Concat(right).Select(static member => member.Key).Distinct().Where(static name => name != "consul"))
                Compare($"{place}.{name}", left.ContainsKey(name) ? left[name] : "absent", right.ContainsKey(name) ? right[name] : "absent", differences);
        }
        else if (theirs is JsonArray before && ours is JsonArray after)
        {
            (JsonNode?[] expected, JsonNode?[] actual) = (Items(before), Items(after));
            for (int i = 0; i < Math.Max(expected.Length, actual.Length); i++)
                Compare($"{place}[{i}]", expected.ElementAtOrDefault(i), actual.ElementAtOrDefault(i), differences);
        }
        else if (!JsonNode.DeepEquals(theirs, ours))
        {
            differences.Add($"{place}: {theirs?.ToJsonString() ?? "null"} != {ours?.ToJsonString() ?? "null"}");
        }

        // The tags of a service name have no order.
        JsonNode?[] Items(JsonArray all) => [.. all.Where(static item => !OfOneCluster().IsMatch(item!.ToJsonString()))
            .OrderBy(item => place.StartsWith("/v1/catalog/services", StringComparison.Ordinal) ? item!.ToString() : "", StringComparer.Ordinal)];
    }

    /// <summary>The new agents, the service of either side's servers, and the two policies that Consul 1.10 lacks.</summary>
    [GeneratedRegex("""
        "Node":"[sc]\d"|"Service(Name)?":"consul"|"Name":"(builtin/global-read-only|legacy-[^"]+)","Description"
        """)]
    private static partial Regex OfOneCluster();
}
