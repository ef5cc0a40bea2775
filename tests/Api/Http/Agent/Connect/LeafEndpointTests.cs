using System.Globalization;
using System.Text;
using System.Text.Json;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Agent.Connect;

/// <summary>Roots and certificates from the agent (mesh 1.3, 1.5).</summary>
public sealed class LeafEndpointTests
{
    private const string Web = "/v1/agent/connect/ca/leaf/web";
    private const string Roots = "/v1/agent/connect/ca/roots";

    [Fact]
    public async Task A_certificate_has_the_fields_of_the_reference_and_is_cached()
    {
        await using MeshAgent agent = await MeshAgent.StartAsync();

        Reply first = await agent.Server.GetAsync(Web);
        Reply second = await agent.Server.GetAsync(Web);

        Assert.Equal(200, first.Status);
        JsonElement leaf = JsonDocument.Parse(first.Body).RootElement;
        Assert.Equal(["SerialNumber", "CertPEM", "PrivateKeyPEM", "Service", "ServiceURI", "ValidAfter", "ValidBefore", "CreateIndex", "ModifyIndex"], leaf.EnumerateObject().Select(static field => field.Name));
        Assert.Equal("web", leaf.GetProperty("Service").GetString());
        Assert.EndsWith("Z", leaf.GetProperty("ValidBefore").GetString(), StringComparison.Ordinal);
        Assert.Equal(leaf.GetProperty("ModifyIndex").GetInt64().ToString(CultureInfo.InvariantCulture), first.Header("X-Consul-Index"));
        Assert.Equal(("MISS", null), (first.Header("X-Cache"), first.Header("Age")));
        Assert.Equal(("HIT", "0"), (second.Header("X-Cache"), second.Header("Age")));
        Assert.Equal(first.Body, second.Body);
    }

    [Fact]
    public async Task A_blocking_read_returns_the_same_certificate_at_its_end_and_a_new_one_at_once()
    {
        await using MeshAgent agent = await MeshAgent.StartAsync();
        Reply first = await agent.Server.GetAsync(Web);
        string index = first.Header("X-Consul-Index")!;

        Assert.Equal(first.Body, (await agent.Server.GetAsync($"{Web}?index={index}&wait=10ms")).Body);
        Task<Reply> waiting = agent.Server.GetAsync($"{Web}?index={index}");
        agent.Datacenter.Rotate();
        while (!waiting.IsCompleted)
            await agent.Server.GetAsync(Web);

        Assert.NotEqual(first.Body, (await waiting).Body);
    }

    [Theory]
    [InlineData("/v1/agent/connect/ca/leaf/", 500, "URI must be either service, agent, server, or kind")]
    [InlineData(Web + "?ns=x", 400, "Invalid query parameter: \"ns\" - Namespaces are a Consul Enterprise feature")]
    [InlineData(Web + "?index=x", 400, "Invalid index")]
    [InlineData(Roots + "?partition=x", 400, "Invalid query parameter: \"partition\" - Partitions are a Consul Enterprise feature")]
    public async Task A_wrong_request_is_refused(string target, int status, string text)
    {
        await using MeshAgent agent = await MeshAgent.StartAsync();

        Reply refused = await agent.Server.GetAsync(target);

        Assert.Equal((status, text), (refused.Status, refused.Body));
    }

    [Theory]
    [InlineData(429, "Rate limit reached, try again later")]
    [InlineData(500, "root expired: certificate expired, expiration date: x")]
    public async Task The_refusal_of_the_authority_is_passed_on(int status, string text)
    {
        await using MeshAgent agent = await MeshAgent.StartAsync();
        agent.Datacenter.Refuse = () => new DatacenterAnswer(status, 0, Encoding.UTF8.GetBytes(text));

        Reply refused = await agent.Server.GetAsync(Web);

        Assert.Equal((status, text), (refused.Status, refused.Body));
    }

    [Fact]
    public async Task Every_reader_of_a_private_key_needs_the_right_to_the_service()
    {
        await using MeshAgent agent = await MeshAgent.StartAsync(new()
        {
            ["writer"] = """service "web" { policy = "write" }""",
            ["reader"] = """service "web" { policy = "read" }""",
        });

        Assert.Equal(200, (await agent.Server.GetAsync(Web, ("X-Consul-Token", "writer"))).Status);

        Reply refused = await agent.Server.GetAsync(Web, ("X-Consul-Token", "reader"));
        Assert.Equal(403, refused.Status);
        Assert.EndsWith("lacks permission 'service:write' on \"web\"", refused.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Everybody_may_read_the_roots_from_the_cache_and_wait_for_new_ones()
    {
        await using MeshAgent agent = await MeshAgent.StartAsync([]);
        agent.Server.ChecksAnswers = false;

        Reply first = await agent.Server.GetAsync(Roots);
        Reply second = await agent.Server.GetAsync(Roots);
        Task<Reply> waiting = agent.Server.GetAsync($"{Roots}?index={first.Header("X-Consul-Index")}");
        agent.Datacenter.Rotate();

        Assert.Equal("""{"TrustDomain":"td.consul","Roots":[{"SigningKeyID":"aa:01","Active":true}]}""", first.Body);
        Assert.Equal(("1", "MISS", null), (first.Header("X-Consul-Index"), first.Header("X-Cache"), first.Header("Age")));
        Assert.Equal((first.Body, "HIT", "0"), (second.Body, second.Header("X-Cache"), second.Header("Age")));
        Assert.Contains("aa:02", (await waiting).Body, StringComparison.Ordinal);
    }
}
