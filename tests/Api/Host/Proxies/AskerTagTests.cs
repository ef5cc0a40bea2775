using Praetor.Api.Hosting.Gossip;
using Praetor.Tests.Grpc.Ads;

namespace Praetor.Tests.Host.Proxies;

/// <summary>An agent lists the token of a proxy that only asks it, whichever way it asks (cli 13.2).</summary>
[Slow]
public sealed class AskerTagTests(EnvoyMesh mesh) : IClassFixture<EnvoyMesh>
{
    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task The_stream_of_an_Envoy_is_listed(Place place)
    {
        MeshedProxy web = await mesh.ProxyAsync(place) with { RegistrationToken = "root" };
        await web.RegisterAsync();

        await using ScriptedEnvoy envoy = await web.StartAsync();

        Assert.Equal([web.Agent.Name], await ListersAsync(web.Token));
    }

    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Server)]
    public async Task A_built_in_proxy_is_listed_by_the_agent_that_it_asks(Place place)
    {
        MeshedProxy web = await mesh.ProxyAsync(place);

        await using var proxy =
            new RunningProxy(web.Agent, $"-service={web.Service} -upstream=db:{web.Agent.Address}:9191 -token={web.Token}");

        Assert.Equal([web.Agent.Name], await ListersAsync(web.Token));
    }

    [Fact]
    public async Task A_built_in_proxy_at_a_port_of_gRPC_is_listed()
    {
        MeshedProxy web = await mesh.ProxyAsync(Place.Catalog);
        await web.RegisterAsync();
        using var client = new HttpClient
        {
            DefaultRequestVersion = new(2, 0),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            DefaultRequestHeaders = { { "X-Consul-Token", web.Token } },
        };

        var plan = new Uri($"http://{web.Agent.Address}:8502/v1/internal/mesh/plan/{web.Id}?node={web.Node}&since=");
        await client.GetStringAsync(plan, TestContext.Current.CancellationToken);

        Assert.Equal([web.Agent.Name], await ListersAsync(web.Token));
    }

    /// <summary>Waits for the members that list a proxy with a token.</summary>
    private async Task<string[]> ListersAsync(string token)
    {
        string entry = new Holding(Holder.Proxy, UsedSecrets.MarkOf(token)).Entry;
        string[] names = [];
        await mesh.Server.UntilAsync(async () =>
        {
            names = [.. (await mesh.Server.JsonAsync("/v1/agent/members")).EnumerateArray()
                .Where(member => member.GetRawText().Contains(entry, StringComparison.Ordinal))
                .Select(static member => member.GetProperty("Name").GetString()!)];
            return names.Length > 0;
        }, entry);
        return names;
    }
}
