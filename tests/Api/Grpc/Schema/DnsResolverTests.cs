using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Schema;

namespace Praetor.Tests.Grpc.Schema;

public sealed class DnsResolverTests
{
    private const string Cluster = "envoy.config.cluster.v3.Cluster";

    private static JsonObject WithResolver => JsonNode.Parse("""
        {"name": "own", "type": "STRICT_DNS", "typed_dns_resolver_config": {"name": "envoy.network.dns_resolver.cares", "typed_config": {
          "@type": "type.googleapis.com/envoy.extensions.network.dns_resolver.cares.v3.CaresDnsResolverConfig",
          "resolvers": [{"socket_address": {"address": "127.0.0.1", "port_value": 8600}}], "use_resolvers_as_fallback": true}}}
        """)!.AsObject();

    [Fact]
    public void The_resolver_of_a_cluster_is_sent_as_its_own_type() =>
        Assert.DoesNotContain("TypedStruct", Encoding.Latin1.GetString(ProtoJson.Encode(Cluster, WithResolver)), StringComparison.Ordinal);

    [Fact]
    public void Its_bytes_pass_the_schema_of_Envoy() => RealEnvoy.Check(Cluster, WithResolver);
}
