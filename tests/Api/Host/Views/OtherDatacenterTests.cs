using System.Net;
using System.Text.Json;
using Praetor.Tests.Dns;
using Praetor.Tests.Support;
using static Praetor.Tests.Host.Views.RelayedSites;

namespace Praetor.Tests.Host.Views;

/// <summary>Views of another datacenter, through a local server (views 7).</summary>
public sealed class OtherDatacenterTests(RelayedSites sites) : IClassFixture<RelayedSites>
{
    private static readonly string[] s_headers =
    [
        "X-Consul-KnownLeader", "X-Consul-Results-Filtered-By-ACLs", "X-Consul-Default-ACL-Policy", "Content-Security-Policy",
        "X-Content-Type-Options",
    ];

    [Theory]
    [InlineData("/v1/health/service/web?passing")]
    [InlineData("/v1/health/connect/web?consistent")]
    [InlineData("/v1/catalog/service/web?tag=a")]
    [InlineData("/v1/catalog/services?pretty")]
    [InlineData("/v1/catalog/node/n1?")]
    [InlineData("/v1/kv/same/?recurse")]
    public async Task A_view_has_the_bytes_and_index_of_the_other_datacenter_and_the_headers_of_a_forwarded_answer(string path)
    {
        (string few, _) = await sites.TokenAsync("""
            node "n1" { policy = "read" }
            service "web" { policy = "read" }
            key_prefix "same/a" { policy = "read" }
            """);
        await sites.RegisterAsync("web", 1);
        await sites.RegisterAsync("web", 2);
        await PutAsync(sites.Far, "/v1/kv/same/a", "shown");
        await PutAsync(sites.Far, "/v1/kv/same/b", "hidden");

        foreach (string token in new[] { "root", few })
        {
            Reply viewed = await FollowAsync(sites.Client, $"{path}&dc=far", token);

            Reply there = await ViewCluster.GetAsync(sites.Far, path, token);
            Reply forwarded = await ViewCluster.GetAsync(sites.Client, $"{path}&datacenter=far", token);
            Assert.Equal((200, there.Body, there.Index), (viewed.Status, viewed.Body, viewed.Index));
            Assert.Equal(s_headers.Select(forwarded.Header), s_headers.Select(viewed.Header));
        }
    }

    [Fact]
    public async Task An_agent_that_translates_addresses_does_so_for_the_other_datacenter_only()
    {
        await sites.RegisterAsync("translated", 3);
        await PutAsync(sites.Server, "/v1/catalog/register", """
            {"Node": "n3", "Address": "10.1.0.3", "TaggedAddresses": {"wan": "192.0.2.33"}, "Service": {"Service": "translated"}}
            """);

        Reply far = await FollowAsync(sites.Translating, "/v1/catalog/service/translated?dc=far");
        Reply near = await FollowAsync(sites.Translating, "/v1/catalog/service/translated?dc=near");

        Assert.Contains("\"Address\":\"192.0.2.3\"", far.Body, StringComparison.Ordinal);
        Assert.Contains("\"Address\":\"10.1.0.3\"", near.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("named.service.far.consul", "SRV", "192.0.2.4")]
    [InlineData("a.tagged.service.far.consul", "AAAA", "NOERROR")]
    [InlineData("n4.node.far.consul", "A", "192.0.2.4")]
    public async Task A_name_in_the_other_datacenter_has_the_records_that_a_server_gives(string name, string type, string part)
    {
        await sites.RegisterAsync("named", 4);
        await sites.RegisterAsync("tagged", 4);
        string forwarded = await RecordsAsync(sites.Translating, name, type);

        string viewed = await FollowAsync(sites.Client, () => RecordsAsync(sites.Client, name, type));
        string translated = await FollowAsync(sites.Translating, () => RecordsAsync(sites.Translating, name, type));

        Assert.Equal(await RecordsAsync(sites.Server, name, type), viewed);
        Assert.Equal(forwarded, translated);
        Assert.Contains(part, translated, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_default_read_has_every_write_and_a_stale_one_those_of_its_agent()
    {
        await PutAsync(sites.Far, "/v1/kv/own", "first");
        await FollowAsync(sites.Client, "/v1/kv/own?dc=far");

        for (int i = 0; i < 20; i++)
        {
            await PutAsync(sites.Far, "/v1/kv/own", $"there {i}");
            Assert.Equal($"there {i}", (await sites.Client.GetAsync("/v1/kv/own?dc=far&raw")).Body);
            await PutAsync(sites.Client, "/v1/kv/own?dc=far", $"here {i}");
            Assert.Equal($"here {i}", (await sites.Client.GetAsync("/v1/kv/own?dc=far&raw&stale")).Body);
        }
    }

    [Fact]
    public async Task A_change_there_wakes_a_blocking_query_here()
    {
        await PutAsync(sites.Far, "/v1/kv/woken", "old");
        long index = (await FollowAsync(sites.Client, "/v1/kv/woken?dc=far")).Index;

        Task<Reply> waiting = sites.Client.GetAsync($"/v1/kv/woken?dc=far&raw&index={index}");
        await PutAsync(sites.Server, "/v1/kv/woken", "of the wrong datacenter");
        await PutAsync(sites.Far, "/v1/kv/woken", "new");

        Assert.Equal("new", (await waiting).Body);
    }

    [Fact]
    public async Task A_token_that_is_deleted_there_is_refused_here()
    {
        (string secret, string accessor) = await sites.TokenAsync("""key "guarded" { policy = "read" }""");
        await PutAsync(sites.Far, "/v1/kv/guarded", "value");
        long index = (await FollowAsync(sites.Client, "/v1/kv/guarded?dc=far", secret)).Index;
        Task<Reply> waiting = ViewCluster.GetAsync(sites.Client, $"/v1/kv/guarded?dc=far&stale&index={index}", secret);

        await PutAsync(sites.Far, $"/v1/acl/token/{accessor}", "", "DELETE");

        Assert.Equal(403, (await ViewCluster.GetAsync(sites.Client, "/v1/kv/guarded?dc=far", secret)).Status);
        Assert.Equal(403, (await waiting).Status);
    }

    [Fact]
    public async Task A_local_token_has_the_rights_of_the_anonymous_one_there_until_it_is_deleted()
    {
        const string Path = "/v1/kv/public/?keys&dc=far";
        (string policy, _) = await sites.TokenAsync("""key "public/open" { policy = "read" }""");
        await PutAsync(sites.Far, "/v1/acl/token/00000000-0000-0000-0000-000000000002", $$"""{"Policies": [{"Name": "{{policy}}"}]}""");
        await PutAsync(sites.Far, "/v1/kv/public/open", "");
        await PutAsync(sites.Far, "/v1/kv/public/closed", "");
        await sites.Server.UntilBodyAsync($"/v1/acl/policy/name/{policy}", "public/open");
        JsonElement local = JsonDocument.Parse(await PutAsync(sites.Server, "/v1/acl/token", """
            {"Local": true, "Policies": [{"Name": "global-management"}]}
            """)).RootElement;
        string secret = local.GetProperty("SecretID").GetString()!;

        Assert.Equal("""["public/open"]""", (await FollowAsync(sites.Client, Path, secret)).Body.Trim());

        await PutAsync(sites.Server, $"/v1/acl/token/{local.GetProperty("AccessorID")}", "", "DELETE");
        Assert.Equal(403, (await ViewCluster.GetAsync(sites.Client, Path, secret)).Status);
    }

    [Fact]
    public async Task Invented_datacenters_are_refused_as_without_views_and_leave_nothing()
    {
        await Parallel.ForAsync(0, 200, async (i, _) =>
        {
            Reply reply = await sites.Translating.GetAsync($"/v1/health/service/web?cached&dc=invented{i}");
            Assert.Equal((500, "No path to datacenter", null), (reply.Status, reply.Body, reply.Header("Content-Security-Policy")));
        });

        await UntilMetricAsync(sites.Translating, "views_datacenters", static count => count <= 1);
        await UntilMetricAsync(sites.Translating, "views_ended{reason=\"unreachable\"}", static count => count > 0);
        Assert.InRange(await MetricAsync(sites.Server, "views_relay_datacenters"), 0, 1);
    }

    [Theory]
    [InlineData("GET", "/v1/health/service/web?cached&dc=NAME", null)]
    [InlineData("GET", "/v1/kv/a?index=1&dc=NAME", null)]
    [InlineData("PUT", "/v1/kv/a?dc=NAME", "1")]
    [InlineData("GET", "/v1/snapshot?dc=NAME", null)]
    [InlineData("GET", "/v1/watch?type=nodes&dc=NAME", null)]
    [InlineData("PUT", "/v1/catalog/register", """{"Node": "n", "Address": "10.0.0.1", "Datacenter": "NAME"}""")]
    public async Task A_huge_name_of_a_datacenter_is_refused_and_reaches_no_metric(string method, string target, string? body)
    {
        string name = new('d', 100_000);
        foreach (HostedAgent agent in new[] { sites.Client, sites.Server })
        {
            Reply reply = await agent.SendAsync(
                method, target.Replace("NAME", name, StringComparison.Ordinal), body?.Replace("NAME", name, StringComparison.Ordinal));

            Assert.Equal((500, "No path to datacenter"), (reply.Status, reply.Body));
            Reply metrics = await agent.GetAsync("/v1/agent/metrics?format=prometheus");
            Assert.DoesNotContain(name[..600], metrics.Body, StringComparison.Ordinal);
        }
    }

    private static async Task<string> RecordsAsync(HostedAgent agent, string name, string type)
    {
        DnsMessage reply = await DnsClient.AskAsync(new IPEndPoint(IPAddress.Parse(agent.Address), 8600), new DnsQuery(name, type), "tcp");
        return $"{reply.Code}: {string.Join("; ", reply.Answers.Concat(reply.Additional))}";
    }
}

/// <summary>The same for what needs datacenters of its own.</summary>
public sealed class OtherDatacenterLifeTests : IAsyncLifetime
{
    private const string Path = "/v1/kv/key?raw&dc=far";

    private readonly RelayedSites _sites = new();

    public ValueTask InitializeAsync() => _sites.InitializeAsync();

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [Fact]
    public async Task Two_agents_are_one_view_there_which_a_restore_ends()
    {
        await PutAsync(_sites.Far, "/v1/kv/key", "archived");
        byte[] archive = (await _sites.Far.GetAsync("/v1/snapshot")).Bytes;
        await PutAsync(_sites.Far, "/v1/kv/key", "later");
        await _sites.Server.UntilAsync(async () =>
        {
            await Task.WhenAll(_sites.Client.GetAsync(Path), _sites.Translating.GetAsync(Path));
            return await MetricAsync(_sites.Server, "views_relay_views") == 2 && await MetricAsync(_sites.Far, "views_server_views") == 1;
        }, "two views here that are one there");

        Assert.Equal(200, (await _sites.Far.SendAsync("PUT", "/v1/snapshot", archive)).Status);

        Assert.Equal("archived", (await _sites.Client.GetAsync(Path)).Body);
        Assert.Equal("archived", (await FollowAsync(_sites.Translating, Path)).Body);
    }

    [Fact]
    public async Task Without_the_other_datacenter_even_a_stale_read_fails_as_a_forwarded_one()
    {
        await PutAsync(_sites.Far, "/v1/kv/key", "value");
        await FollowAsync(_sites.Client, Path);

        await _sites.Far.StopAsync();

        await UntilMetricAsync(_sites.Client, "views_datacenters", static count => count == 0);
        await UntilMetricAsync(_sites.Server, "views_relay_bytes", static bytes => bytes == 0);
        Assert.Equal(500, (await _sites.Client.GetAsync($"{Path}&stale")).Status);
    }
}
