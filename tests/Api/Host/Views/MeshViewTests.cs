using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary>Proxies at a client agent follow their plans and endpoint sets in views, each with a token of its own.</summary>
public sealed class MeshViewTests : IAsyncLifetime
{
    private readonly EnvoyMesh _mesh = new();
    private readonly List<ScriptedEnvoy> _envoys = [];

    public ValueTask InitializeAsync() => _mesh.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (ScriptedEnvoy envoy in _envoys)
            await envoy.DisposeAsync();
        await _mesh.DisposeAsync();
    }

    [Fact]
    public async Task A_further_sidecar_that_calls_the_same_service_adds_only_the_view_of_its_plan()
    {
        await StartAsync(await _mesh.ProxyAsync(Place.Client));
        int views = await ViewsAsync();

        for (int i = 0; i < 4; i++)
            await StartAsync(await _mesh.ProxyAsync(Place.Client));
        await _mesh.InstanceAsync("pay", "10.1.0.1");

        await Task.WhenAll(_envoys.Select(static envoy => UntilEndpointAsync(envoy, "10.1.0.1")));
        Assert.Equal(views + 4, await ViewsAsync());
    }

    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task A_shared_set_goes_on_when_the_token_that_began_it_is_deleted(Place place)
    {
        MeshedProxy first = await _mesh.ProxyAsync(place);
        (ScriptedEnvoy deleted, ScriptedEnvoy other) = (await StartAsync(first), await StartAsync(await _mesh.ProxyAsync(place)));

        await _mesh.Server.WriteAsync($"/v1/acl/token/{first.Accessor}", method: "DELETE");
        await _mesh.InstanceAsync("pay", "10.1.0.1");

        await UntilEndpointAsync(other, "10.1.0.1");
        await deleted.EndAsync();
        Assert.DoesNotContain("10.1.0.1", deleted.Text(XdsType.Endpoints), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task A_token_that_loses_a_node_under_its_stream_loses_that_endpoint_and_its_neighbour_does_not(Place place)
    {
        await _mesh.InstanceAsync("pay", "10.1.0.1");
        MeshedProxy first = await _mesh.ProxyAsync(place);
        (ScriptedEnvoy limited, ScriptedEnvoy other) = (await StartAsync(first), await StartAsync(await _mesh.ProxyAsync(place)));

        await _mesh.Server.WriteAsync("/v1/acl/policy", """{"Name":"less","Rules":"node \"pay-10-1-0-1\" { policy = \"deny\" }"}""");
        await _mesh.Server.WriteAsync($"/v1/acl/token/{first.Accessor}",
            $"{{'Policies':[{{'Name':'less'}}],'ServiceIdentities':[{{'ServiceName':'{first.Service}'}}]}}");
        await _mesh.InstanceAsync("pay", "10.1.0.2");

        Assert.DoesNotContain("10.1.0.1", await UntilEndpointAsync(limited, "10.1.0.2"), StringComparison.Ordinal);
        Assert.Contains("10.1.0.1", await UntilEndpointAsync(other, "10.1.0.2"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Changes_arrive_after_a_restore_has_ended_all_views()
    {
        ScriptedEnvoy envoy = await StartAsync(await _mesh.ProxyAsync(Place.Client));

        Reply saved = await _mesh.Server.GetAsync("/v1/snapshot");
        Assert.Equal(200, (await _mesh.Server.SendAsync("PUT", "/v1/snapshot", saved.Bytes)).Status);
        await _mesh.InstanceAsync("pay", "10.1.0.1");

        await UntilEndpointAsync(envoy, "10.1.0.1");
    }

    [Theory]
    [InlineData("0", "")]
    [InlineData("64KB", "the plan has no view, and comes by blocking queries: it does not fit into views.max_bytes")]
    public async Task An_agent_without_room_for_a_set_asks_for_whole_plans(string budget, string logged)
    {
        HostedAgent small = await _mesh.AddClientAsync($$"""{"views":{"max_bytes":"{{budget}}"} }""");
        ScriptedEnvoy envoy = await StartAsync(await _mesh.ProxyAsync(Place.Client) with { Agent = small });

        for (int i = 1; i <= 60; i++)
            await _mesh.InstanceAsync("pay", $"10.1.0.{i}");
        await UntilEndpointAsync(envoy, "10.1.0.60");
        await _mesh.InstanceAsync("pay", "10.1.0.61");

        await UntilEndpointAsync(envoy, "10.1.0.61");
        await _mesh.LinesAsync(logged);
    }

    [Fact]
    public async Task A_proxy_with_a_process_of_its_own_gets_from_its_agent_the_version_that_a_server_has()
    {
        MeshedProxy web = await _mesh.ProxyAsync(Place.Client);
        await web.RegisterAsync(MeshedProxy.Upstreams("pay"));
        string plan = $"/v1/internal/mesh/plan/{web.Id}?since=";
        string before = VersionOf(await _mesh.Client.UntilBodyAsync(plan, "Version"));

        // A server would answer at once, since the index is long past.
        Task<Reply> waiting = _mesh.Client.SendAsync("GET", $"{plan}{before}&index=1&wait=60s", header: $"X-Praetor-Proxy: {web.Id}");
        await _mesh.Client.UntilAsync(async () => await ViewsAsync() == 2, "views of plan and set");
        await _mesh.InstanceAsync("pay", "10.1.0.1");

        Assert.DoesNotContain("\"Plan\"", (await waiting).Body, StringComparison.Ordinal);
        Assert.Equal(VersionOf(await _mesh.Client.GetAsync(plan)), VersionOf(await waiting));
    }

    [Fact]
    public async Task A_server_answers_a_proxy_whose_plan_its_agent_does_not_know()
    {
        MeshedProxy web = await _mesh.ProxyAsync(Place.Client);
        await web.RegisterAsync();
        string plan = $"/v1/internal/mesh/plan/{web.Id}?since=";
        await _mesh.Client.UntilBodyAsync(plan, "Version");

        Reply answer = await _mesh.Client.SendAsync("GET", $"{plan}newer&index=1", header: $"X-Praetor-Proxy: {web.Id}");

        Assert.Equal((200, 0), (answer.Status, await ViewCluster.MetricAsync(_mesh.Client, "views_hits")));
    }

    private static string VersionOf(Reply changes) => Uri.EscapeDataString(changes.Body.Split('"')[3]);

    private static async Task<string> UntilEndpointAsync(ScriptedEnvoy envoy, string address)
    {
        await envoy.UntilAsync(() => envoy.Text(XdsType.Endpoints).Contains(address, StringComparison.Ordinal));
        return envoy.Text(XdsType.Endpoints);
    }

    private async Task<int> ViewsAsync() => (int)await ViewCluster.MetricAsync(_mesh.Client, "views_count");

    private async Task<ScriptedEnvoy> StartAsync(MeshedProxy proxy)
    {
        await proxy.RegisterAsync(MeshedProxy.Upstreams("pay"));
        _envoys.Add(await proxy.StartAsync());
        return _envoys[^1];
    }
}
