namespace Praetor.Tests.Grpc.Xds;

/// <summary>Envoy counts aged HTTP/2 connections that still have a stream. They must not use up a limit (dataplane 12.7).</summary>
public sealed class AgedLimitTests
{
    [Theory]
    [InlineData("grpc", "remote", "'MaxConnections':3", "1027")]
    [InlineData("http2", "local", "'MaxConnections':3,'MaxConcurrentRequests':10", "13")]
    [InlineData("grpc", "remote", "'MaxConcurrentRequests':5000", "6024")]
    [InlineData("grpc", "remote", "'MaxConnections':4294967295", "4294967295")]
    [InlineData("http", "remote", "'MaxConnections':3", "3")]
    [InlineData("grpc", "none", "'MaxConnections':3", "3")]
    public void Only_an_aged_HTTP2_cluster_gets_a_connection_more_for_each_request(
        string protocol, string mode, string limits, string expected)
    {
        Scene scene = Scene.Sidecar()
            .Entry("service-defaults", "db", $"'Protocol':'{protocol}','MeshGateway':{{'Mode':'{mode}'}}")
            .Entry("service-defaults", "web", $"'UpstreamConfig':{{'Overrides':[{{'Name':'db','Limits':{{{limits}}}}}]}}")
            .Resolver("db", "'Redirect':{'Datacenter':'dc2'}");

        Assert.Equal(expected, Assert.Single(scene.Resources().Clusters.All("maxConnections")).ToJsonString());
    }
}
