using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Config;
using Praetor.Api.Grpc.Bootstrap;
using Praetor.Tests.Grpc.Schema;

namespace Praetor.Tests.Grpc.Bootstrap;

/// <summary>Makes bootstraps for tests, and judges each as far as that is possible without an Envoy.</summary>
internal static class Bootstraps
{
    /// <summary>A sidecar of cart. In its Proxy.Config, ' stands for " and ` for an escaped one.</summary>
    public static BootstrapRequest Cart(string config = "") => new()
    {
        ProxyId = "cart-sidecar-proxy",
        Service = "cart",
        Datacenter = "dc1",
        Agent = new ListenAddress(IPEndPoint.Parse("127.0.0.1:8502"), null),
        Admin = IPEndPoint.Parse("127.0.0.1:19000"),
        Config = JsonDocument.Parse("{" + config.Replace('\'', '"').Replace("`", "\\\"", StringComparison.Ordinal) + "}").RootElement,
        Variable = static name => name switch { "HOST_IP" => "10.0.0.7", "SINK" => "udp://[fd00::1]:8125", "KEY" => "s3cret", _ => null },
    };

    /// <summary>Returns the checked text. Without a list for warnings, none is allowed.</summary>
    public static string Text(BootstrapRequest request, List<string>? warnings = null)
    {
        string text = EnvoyBootstrap.Write(request, warnings is null ? Assert.Fail : warnings.Add);
        Checked(text);
        return text;
    }

    public static JsonNode Of(BootstrapRequest request, List<string>? warnings = null) => JsonNode.Parse(Text(request, warnings))!;

    /// <summary>Asserts Envoy's schema, and that each name of a cluster or a secret is defined once.</summary>
    public static JsonNode Checked(string text)
    {
        JsonNode read = RealEnvoy.CheckText("envoy.config.bootstrap.v3.Bootstrap", text);
        string[] clusters = Names(read["staticResources"]!["clusters"]), secrets = Names(read["staticResources"]!["secrets"]);
        Assert.Distinct(clusters);
        Assert.Distinct(Names(read["staticResources"]!["listeners"]));
        IEnumerable<JsonNode?> used = Below(read, "route").Select(static route => route["cluster"])
            .Concat(Below(read, "envoyGrpc").Select(static service => service["clusterName"]));
        Assert.All(used, name => Assert.Contains((string)name!, clusters));
        Assert.All(Below(read, "tlsCertificateSdsSecretConfigs").SelectMany(Names), name => Assert.Contains(name, secrets));
        Assert.All(Below(read, "validationContextSdsSecretConfig"), secret => Assert.Contains((string)secret["name"]!, secrets));
        return JsonNode.Parse(text)!;
    }

    public static string[] Names(JsonNode? list) => [.. (list?.AsArray() ?? []).Select(static item => (string)item!["name"]!)];

    /// <summary>The values of all members of that name, at any depth.</summary>
    public static IEnumerable<JsonNode> Below(JsonNode? node, string name) => node switch
    {
        JsonObject message => message.SelectMany(member => member.Key == name ? [member.Value!] : Below(member.Value, name)),
        JsonArray items => items.SelectMany(item => Below(item, name)),
        _ => [],
    };
}
