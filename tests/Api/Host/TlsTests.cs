using System.Text.Json;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Host;

/// <summary>Calls between agents under TLS as operators configure it: verify_incoming, verify_outgoing, verify_server_hostname (config 5.6).</summary>
public sealed class TlsTests
{
    private const string ServerName = "server.dc1.consul";

    [Fact]
    public void A_reload_keeps_the_name_that_servers_must_prove()
    {
        var certificates = AgentCertificates.Load(Tests.Config.ConfigHarness.Good("{}"));

        Assert.Null(certificates.Reload(Tests.Config.ConfigHarness.Good("""{"domain": "other", "datacenter": "dc2"}""")));

        Assert.Equal(("dc1", "consul"), (certificates.Rpc.Settings.Datacenter, certificates.Rpc.Settings.Domain));
    }

    [Fact]
    public async Task A_cluster_with_TLS_works_like_one_without()
    {
        using var certificates = new Certificates();
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 3, clients: 1, settings: Settings(certificates, ServerName));

        Assert.Equal(200, (await cluster.Agents[^1].SendAsync("PUT", "/v1/kv/sealed", "v")).Status);
        foreach (HostedAgent agent in cluster.Agents)
            Assert.Equal("v", (await agent.GetAsync("/v1/kv/sealed?raw")).Body);
    }

    [Fact]
    public async Task Servers_refuse_calls_from_an_agent_without_a_certificate()
    {
        using var certificates = new Certificates();
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: Settings(certificates, ServerName));
        string address = Loopback.FreshAddress();
        await using HostedAgent bare = await HostedAgent.StartAsync("bare", address, isServer: false, [JsonSerializer.Serialize(new
        {
            node_name = "bare", data_dir = certificates.Folder, bind_addr = address, client_addr = address, retry_join = new[] { cluster.Agents[0].Address },
            performance = new { rpc_hold_timeout = "100ms" },
        })]);

        await cluster.Agents[0].UntilAsync(async () => await cluster.Agents[0].StatusOfAsync("bare") == "alive", "the member");
        await bare.UntilAsync(async () => (await bare.GetAsync("/v1/kv/sealed")).Body != "No known Consul servers", "known server");
        Reply refused = await bare.GetAsync("/v1/kv/sealed");

        Assert.Equal(500, refused.Status);
        Assert.Contains("rpc error making call", refused.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_verified_host_names_a_server_needs_a_server_certificate()
    {
        using var certificates = new Certificates();
        using var log = new LogLines();
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, settings: Settings(certificates, ServerName), log: log);
        HostedAgent impostor = await cluster.AddAsync(isServer: true, settings: Settings(certificates, "client.dc1.consul"));

        bool IsRefusal(string line) => line.Contains($"Not connected: to={impostor.Address}:", StringComparison.Ordinal)
            && line.Contains($"not {ServerName}", StringComparison.Ordinal);
        await cluster.Agents[0].UntilAsync(() => Task.FromResult(log.All.Any(IsRefusal)), "refusal of the certificate");

        // It never hears of the log: nobody calls a server that cannot prove to be one.
        Assert.Equal("\"\"", (await impostor.GetAsync("/v1/status/leader")).Body);
        Assert.Equal(200, (await cluster.Agents[0].SendAsync("PUT", "/v1/kv/a", "v")).Status);
    }

    [Theory]
    [InlineData("{}", "verify_incoming is not set: every program")]
    [InlineData("""{"tls": {"internal_rpc": {"verify_server_hostname": true}}}""", "verify_incoming is not set: every program")]
    [InlineData("""{"tls": {"internal_rpc": {"verify_incoming": true}}}""", "verify_server_hostname is not set: every holder of a certificate")]
    [InlineData("""{"tls": {"internal_rpc": {"verify_incoming": true, "verify_server_hostname": true}}}""", null)]
    public void A_server_warns_at_its_start_about_missing_verification(string settings, string? expected)
    {
        var input = new ConfigInput { Fragments = ["""{"server": true, "data_dir": "/tmp", "bind_addr": "127.0.0.1"}""", settings] };
        ConfigLoad load = ConfigLoader.Load(input, HostFacts.OfThisMachine());
        Assert.Null(load.Error);

        Assert.Equal(expected is null ? null : $"tls.internal_rpc.{expected}", AgentCertificates.UnprovenServers(load.Config!)?[..(17 + expected!.Length)]);
    }

    private static string Settings(Certificates certificates, string name)
    {
        (string cert, string key) = certificates.Issue(name, file: name);
        return JsonSerializer.Serialize(new
        {
            tls = new
            {
                defaults = new { ca_file = certificates.CaFile, cert_file = cert, key_file = key, verify_incoming = true, verify_outgoing = true },
                internal_rpc = new { verify_server_hostname = true },
            },
        });
    }
}
