using Praetor.Core.State.Catalog;
using static Praetor.Tests.Grpc.Patches.TestProxy;

namespace Praetor.Tests.Grpc.Patches;

public sealed class LambdaTests
{
    private const string Arn = "arn:aws:lambda:eu-west-1:123456789012:function:pay";

    private static readonly EnvoyExtension s_lambda = Extension("aws/lambda", $"{{'ARN':'{Arn}'}}");

    [Fact]
    public void Callers_invoke_the_function_in_its_region()
    {
        string arguments = $"{{'arn':'{Arn}','payload_passthrough':true,'invocation_mode':'asynchronous'}}";

        TestProxy proxy = new TestProxy().WithCalled("pay", Extension("aws/lambda", arguments)).Patch();

        AssertJson($"{{'arn':'{Arn}','payloadPassthrough':true,'invocationMode':'ASYNCHRONOUS'}}", proxy.Added(Pay));
        Assert.True((bool)proxy.Last(Pay)["stripAnyHostPort"]!);
        Assert.Matches(
            @"LOGICAL_DNS.*'lambda\.eu-west-1\.amazonaws\.com','portValue':443.*'egress_gateway':true.*'sni':'\*\.amazonaws\.com'",
            Quoted(proxy.Cluster("pay.dc1")));
        Assert.DoesNotContain(proxy.Resources.Endpoints, each => (string?)each["clusterName"] == "pay.dc1");
        Assert.Equal("router", proxy.HttpFilters(Shop));
    }

    [Fact]
    public void A_terminating_gateway_invokes_it_for_all_subsets_and_keeps_the_host()
    {
        TestProxy proxy = new TestProxy().WithCalled("shop", s_lambda);
        proxy.Proxy = proxy.Proxy with { Kind = ServiceKinds.TerminatingGateway };

        proxy.Patch();

        Assert.Equal(("aws_lambda router", "router"), (proxy.HttpFilters(Shop), proxy.HttpFilters(Pay)));
        Assert.All(["v1.shop", "v2.shop"], name => Assert.Equal("LOGICAL_DNS", (string?)proxy.Cluster(name)["type"]));
        Assert.DoesNotContain("autoHostRewrite", proxy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_service_of_a_peer_with_the_same_name_is_no_function()
    {
        var proxy = new TestProxy();
        proxy.Envoy = proxy.Envoy with { Called = [new("pay", ["v1.shop"], []), new("pay", ["pay.dc1"], [s_lambda])] };

        proxy.Patch();

        Assert.Equal(("EDS", "LOGICAL_DNS"), ((string?)proxy.Cluster("v1.shop")["type"], (string?)proxy.Cluster("pay.dc1")["type"]));
    }

    [Fact]
    public void The_sidecar_of_the_service_itself_is_not_changed() =>
        Assert.Equal(new TestProxy().Text, new TestProxy().With(s_lambda).Patch().Text);

    [Fact]
    public void A_TCP_service_cannot_be_a_function() =>
        Assert.EndsWith(
            "must be http, http2 or grpc", new TestProxy().WithCalled("db", s_lambda).Problem(), StringComparison.Ordinal);

    [Fact]
    public void One_listener_cannot_lead_to_two_functions() => Assert.EndsWith(
        "two functions", new TestProxy().WithCalled("pay", s_lambda, s_lambda).Problem(), StringComparison.Ordinal);

    [Fact]
    public void A_failure_names_the_called_service() => Assert.Equal(
        "failed to construct extension \"builtin/aws/lambda\" for service \"pay\": ARN is required",
        new TestProxy().WithCalled("pay", Extension("aws/lambda", "{}")).Problem());
}
