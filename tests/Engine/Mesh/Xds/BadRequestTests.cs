using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Mesh.Xds;

/// <summary>What ends a stream (dataplane 2.4), and what cannot make it grow.</summary>
public sealed class BadRequestTests
{
    private readonly DeltaStream _stream = new();

    [Fact]
    public void Row_2_a_request_needs_a_type() => Assert.Equal("type URL is required for ADS", Refused(new("") { Node = XdsScript.Envoy }));

    [Fact]
    public void The_first_request_needs_a_node() =>
        Assert.Equal("the first request must have a node with an ID", Refused(new(XdsType.Cluster.Url())));

    [Theory]
    [InlineData("1.20.0")]
    [InlineData("1.32.99")]
    public void Row_14_an_old_envoy_is_refused(string version) => Assert.Equal(
        $"Envoy {version} is too old and is not supported by Consul",
        Refused(new(XdsType.Cluster.Url()) { Node = new("web", "envoy", Version.Parse(version)) }));

    [Theory]
    [InlineData("envoy", "1.33.0")]
    [InlineData("envoy", "1.40.9")]
    [InlineData("envoy", "2.0.0")]
    [InlineData("envoy", null)]
    [InlineData("gRPC Go", "1.20.0")]
    public void Other_clients_are_served(string agent, string? version)
    {
        _stream.Configure([]);
        var node = new XdsNode("web", agent, version is null ? null : Version.Parse(version));

        Assert.Single(_stream.Receive(new(XdsType.Cluster.Url()) { Node = node }).Responses);
    }

    [Fact]
    public void An_unknown_type_is_ignored()
    {
        _stream.Configure([]);

        Assert.Empty(_stream.Receive(new("type.googleapis.com/envoy.service.runtime.v3.Runtime") { Node = XdsScript.Envoy }).Responses);
        Assert.Empty(_stream.Status());
    }

    [Fact]
    public void Endless_subscriptions_end_the_stream()
    {
        Assert.Empty(_stream.Receive(Subscription(Names(0, 20_000))).Responses);

        Assert.StartsWith("too many names", Refused(Subscription(Names(20_000, 20_000))), StringComparison.Ordinal);
    }

    [Fact]
    public void A_huge_name_ends_the_stream() =>
        Assert.StartsWith("too many names", Refused(Subscription([new('x', ResourceLedger.MaxUnknownBytes)])), StringComparison.Ordinal);

    [Fact]
    public void Endless_initial_versions_end_the_stream() => Assert.StartsWith(
        "too many names",
        Refused(new(XdsType.Cluster.Url())
        {
            Node = XdsScript.Envoy,
            InitialVersions = Names(0, 40_000).ToDictionary(name => name),
        }),
        StringComparison.Ordinal);

    [Fact]
    public void Names_that_are_given_up_do_not_count()
    {
        for (int round = 0; round < 4; round++)
            _stream.Receive(Subscription(Names(round * 10_000, 10_000)) with { Unsubscribe = Names((round - 1) * 10_000, 10_000) });

        Assert.Equal(10_000, Assert.Single(_stream.Status()).Missing.Count);
    }

    [Fact]
    public void A_proxy_that_reads_nothing_gets_one_response_and_a_bounded_ledger()
    {
        int responses = _stream.Receive(new(XdsType.Cluster.Url()) { Node = XdsScript.Envoy }).Responses.Count;

        for (int i = 0; i < 3 * XdsStream.MaxRetired; i += 8)
            responses += _stream.Configure([.. Names(i, 8).Select(name => XdsScript.Resource($"C:{name}1"))]).Responses.Count;

        Assert.Equal(1, responses);
        Assert.InRange(Assert.Single(_stream.Status()).Pending.Count, 8, XdsStream.MaxRetired + 24);
    }

    [Fact]
    public void A_configuration_with_a_name_twice_changes_nothing()
    {
        XdsScript script = DeltaStreamTests.Running("");

        Assert.Throws<ArgumentException>(() => script.Play("set C:a2 C:a3"));

        script.Play("retry");
    }

    private static string[] Names(int from, int count) => [.. Enumerable.Range(from, count).Select(i => $"service-{i}")];

    private static DeltaRequest Subscription(string[] names) => new(XdsType.Endpoints.Url())
    {
        Node = XdsScript.Envoy,
        Subscribe = names,
    };

    private string Refused(DeltaRequest request) => Assert.Throws<XdsRequestException>(() => _stream.Receive(request)).Message;
}
