using System.Net;
using System.Text.Json;
using Praetor.Tests.Dns;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Proxies;

/// <summary>Sidecars without any address, inside a client agent that is bound to IPv6 (mesh 6.1).</summary>
public sealed class DualStackTests(DualStackTests.Agents agents) : IClassFixture<DualStackTests.Agents>
{
    private static readonly HttpClient s_http = new(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero, UseProxy = false });

    private HostedAgent Client => agents.Client;

    [Theory]
    [InlineData("four", "127.0.0.1")]
    [InlineData("six", "::1")]
    public async Task Both_loopback_addresses_lead_to_a_service_on_either(string service, string address)
    {
        using var app = new NamedApp(service, address: IPAddress.Parse(address));
        int port = FreePort();
        await Client.RegisterAsync(service, $"'Port':{app.Port},'Connect':{{'SidecarService':{{'Port':{FreePort()},{Passing} }} }}");
        string proxy = $"'Proxy':{{'Upstreams':[{{'DestinationName':'{service}','LocalBindPort':{port} }}]}}";
        await Client.RegisterAsync($"to-{service}", $"'Port':1,'Connect':{{'SidecarService':{{'Port':{FreePort()},{proxy} }} }}");

        await UntilTextAsync(() => CallAsync($"http://127.0.0.1:{port}"), service);
        await UntilTextAsync(() => CallAsync($"http://[::1]:{port}"), service);
    }

    [Fact]
    public async Task The_check_of_a_sidecar_dials_the_family_of_its_callers()
    {
        int port = FreePort();
        await Client.RegisterAsync("checked", $"'Port':1,'Connect':{{'SidecarService':{{'Port':{port} }} }}");

        await Client.UntilBodyAsync("/v1/agent/checks", $"[::1]:{port}");
    }

    [Theory]
    [InlineData("A", "100.64.0.")]
    [InlineData("AAAA", "fd77::ffff:0:")]
    public async Task Virtual_addresses_are_in_the_ranges_of_the_leader_whatever_the_agent_has(string type, string start)
    {
        await Client.EntryAsync("service-defaults", "named", "'Protocol':'tcp'");
        var dns = new IPEndPoint(IPAddress.Parse(Client.Address), 8600);

        await UntilTextAsync(
            async () => string.Concat((await DnsClient.AskAsync(dns, new DnsQuery("named.virtual.consul", type))).AnswerData), start);
    }

    [Fact]
    public async Task The_agent_shows_its_bind_address()
    {
        JsonElement self = await Client.JsonAsync("/v1/agent/self");

        Assert.Equal("::1", self.GetProperty("Config").GetProperty("BindAddr").GetString());
    }

    private static async Task<string> CallAsync(string url)
    {
        try
        {
            return await s_http.GetStringAsync(new Uri(url));
        }
        catch (HttpRequestException)
        {
            return "";
        }
    }

    /// <summary>A server and a client agent at ::1, with access control. Only their APIs have IPv4 addresses.</summary>
    public sealed class Agents : IAsyncLifetime
    {
        private const string Shared = "'bind_addr':'::1','default_intention_policy':'allow',"
            + "'acl':{'enabled':true,'default_policy':'deny','tokens':{'initial_management':'root','default':'root'}},";

        private readonly AgentCluster _cluster = AgentCluster.Empty();

        internal HostedAgent Client => _cluster.Agents[1];

        public async ValueTask InitializeAsync()
        {
            string seed = $"[::1]:{FreePort()}";
            await _cluster.AddAsync(isServer: true, expect: 1, Settings(
                $"{Shared}'ports':{{'serf_lan':{seed[6..]},'serf_wan':-1,'server':{FreePort()} }},",
                "'drain_time':'0s','virtual_ip_cidr_v4':'100.64.0.0/10','virtual_ip_cidr_v6':'fd77::/64'"));
            await _cluster.AddAsync(isServer: false, settings: Settings(
                $"{Shared}'ports':{{'serf_lan':{FreePort()} }},'retry_join':['{seed}'],",
                "'drain_time':'0s','virtual_ip_cidr_v4':'10.0.0.0/8'"));
            await _cluster.WaitUntilWholeAsync();
        }

        public ValueTask DisposeAsync() => _cluster.DisposeAsync();
    }
}
