using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Mesh.Xds;

/// <summary>A configuration with a cluster that is empty only because its endpoints are not known (dataplane 5.6).</summary>
public sealed class UnknownEndpointsTests
{
    private static readonly XdsResource s_cluster = new(XdsType.Cluster, "api", new byte[] { 1 }, "api");
    private static readonly XdsResource s_known = new(XdsType.Endpoints, "api", new byte[] { 2 });
    private static readonly XdsResource s_empty = new(XdsType.Endpoints, "api", new byte[] { 3 });

    private readonly DeltaStream _stream = new();

    [Fact]
    public void The_endpoints_that_this_stream_has_set_stay()
    {
        _stream.Receive(Request(XdsType.Cluster));
        _stream.Configure([s_cluster, s_known]);

        _stream.Configure([s_cluster, s_empty], unknown: ["api"]);

        Assert.Equal([s_known], SubscribeToEndpoints());
    }

    [Fact]
    public void A_fresh_Envoy_gets_the_empty_cluster()
    {
        _stream.Receive(Request(XdsType.Cluster));

        _stream.Configure([s_cluster, s_empty], unknown: ["api"]);

        Assert.Equal([s_empty], SubscribeToEndpoints());
    }

    [Fact]
    public void A_cluster_of_an_earlier_stream_is_neither_replaced_nor_removed()
    {
        _stream.Receive(Request(XdsType.Cluster) with { InitialVersions = new Dictionary<string, string> { ["api"] = "earlier" } });
        _stream.Receive(Request(XdsType.Listener));

        Queue<XdsResponse> responses = new(_stream.Configure([s_cluster, s_empty], unknown: ["api"]).Responses);

        while (responses.TryDequeue(out XdsResponse? response))
        {
            Assert.Equal((0, 0), (response.Resources.Count, response.Removed.Count));
            foreach (XdsResponse next in _stream.Receive(Request(response.Type) with { Nonce = response.Nonce }).Responses)
                responses.Enqueue(next);
        }

        Assert.Empty(SubscribeToEndpoints());
    }

    private static DeltaRequest Request(XdsType type) => new(type.Url()) { Node = XdsScript.Envoy };

    private XdsResource[] SubscribeToEndpoints() =>
        [.. _stream.Receive(Request(XdsType.Endpoints) with { Subscribe = ["api"] }).Responses.SelectMany(static each => each.Resources)];
}
