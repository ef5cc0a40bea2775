using System.Text.Json;
using Praetor.Runtime.Archives;
using Praetor.Tests.Cli;
using Praetor.Tests.Config;
using Praetor.Tests.Import;
using Praetor.Tests.Migration;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Acl;

/// <summary>acl.initial_tokens, mostly in a cluster from the files of init (acl 1).</summary>
public sealed class InitialTokenTests : IDisposable
{
    private const string Secret = "0f6d2c0e-5b1a-4c58-9f0b-2f4d1a7c9e11";
    private const string Other = "1f6d2c0e-5b1a-4c58-9f0b-2f4d1a7c9e11";

    private readonly TemporaryDirectory _directory = new();
    private readonly string _network = Loopback.FreshNetwork();

    private string ServerAddress => $"{_network}.1";

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_client_registers_at_its_first_start_and_visitors_see_nothing()
    {
        await InitAsync();
        await using HostedAgent server = await StartServerAsync();
        await using HostedAgent client = await StartAsync("clients", $"{_network}.2", """node_name = "c1" node_meta { synced = "yes" }""");

        await client.UntilBodyAsync($"/v1/catalog/nodes?node-meta=synced:yes&token={TokenOf("management")}", "c1");

        Assert.Equal(0, (await client.JsonAsync("/v1/catalog/nodes")).GetArrayLength());
        Assert.Equal(403, (await client.GetAsync("/v1/agent/metrics")).Status);
        Assert.Equal(200, (await client.GetAsync($"/v1/agent/metrics?format=prometheus&token={TokenOf("metrics")}")).Status);
    }

    [Fact]
    public async Task The_token_of_the_clients_cannot_change_the_node_of_a_server()
    {
        await InitAsync();
        await using HostedAgent server = await StartServerAsync();
        string token = (await ReadTokenAsync(server, "clients")).GetProperty("SecretID").GetString()!;
        string node = $$"""{"Node":"server-{{ServerAddress.Replace('.', '-')}}"}""";

        Assert.Equal(403, (await server.SendAsync("PUT", "/v1/catalog/deregister", node, $"X-Consul-Token: {token}")).Status);
    }

    [Fact]
    public async Task A_deleted_token_stays_deleted_under_the_next_leader()
    {
        await InitAsync();
        await using (HostedAgent first = await StartServerAsync())
        {
            string accessor = (await ReadTokenAsync(first, "metrics")).GetProperty("AccessorID").GetString()!;
            Assert.Equal(200, (await first.SendAsync("DELETE", $"/v1/acl/token/{accessor}?token={TokenOf("management")}")).Status);
        }

        // The leader writes this token after the initial ones.
        await using HostedAgent server = await StartServerAsync($$"""acl { tokens { initial_management = "{{Secret}}" } }""");
        await server.UntilBodyAsync($"/v1/acl/token/self?token={Secret}", "Initial Management Token");

        Assert.Equal(403, (await server.GetAsync($"/v1/acl/token/self?token={TokenOf("metrics")}")).Status);
    }

    [Theory]
    [InlineData("PUT agent/service/register {\"Name\":\"web\"}", true)]
    [InlineData("PUT kv/a b", false)]
    [InlineData("PUT acl/token {}", false)]
    [InlineData("PUT config {\"Kind\":\"service-defaults\",\"Name\":\"web\"}", false)]
    [InlineData("PUT catalog/register {\"Node\":\"printer\",\"Address\":\"192.0.2.1\"}", false)]
    public async Task A_cluster_of_init_is_unused_until_a_client_writes_what_no_agent_brings_back(string request, bool isUnused)
    {
        await InitAsync();
        await using HostedAgent server = await StartServerAsync();
        string token = $"?token={TokenOf("management")}";
        string[] words = request.Split(' ', 3);
        Assert.Equal(200, (await server.SendAsync(words[0], $"/v1/{words[1]}{token}", words[2])).Status);

        using var archive = new MemoryStream((await server.GetAsync($"/v1/snapshot{token}")).Bytes);

        Assert.Equal(isUnused, ArchiveReader.ReadMeta(archive).IsUnused);
    }

    [Fact]
    public async Task An_import_keeps_the_tokens_that_were_not_deleted()
    {
        await InitAsync();
        await using HostedAgent server = await StartServerAsync();
        string accessor = (await ReadTokenAsync(server, "metrics")).GetProperty("AccessorID").GetString()!;
        await server.SendAsync("DELETE", $"/v1/acl/token/{accessor}?token={TokenOf("management")}");

        var run = await server.RunAsync("snapshot", "restore", $"-token={TokenOf("management")}", ConsulArchives.PathOf("small.snap"));

        Assert.True(run.Code == 0, run.Error);
        Assert.Equal("clients", (await ReadTokenAsync(server, "clients")).GetProperty("Policies")[0].GetProperty("Name").GetString());
        Assert.Equal(403, (await server.GetAsync($"/v1/acl/token/self?token={TokenOf("metrics")}")).Status);
    }

    [Fact]
    public async Task An_import_keeps_min_quorum_and_brings_the_other_settings_of_autopilot()
    {
        await InitAsync();
        await using HostedAgent server = await StartServerAsync();
        string read = $"/v1/operator/autopilot/configuration?token={TokenOf("management")}";
        await server.UntilBodyAsync(read, "MinQuorum");

        await server.RunAsync("snapshot", "restore", $"-token={TokenOf("management")}", ConsulArchives.PathOf("small.snap"));

        Assert.Contains("\"MaxTrailingLogs\":300,\"MinQuorum\":1,", (await server.GetAsync(read)).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Migrate_needs_no_force_keeps_the_tokens_beside_a_policy_of_their_name_and_carries_none_back()
    {
        await InitAsync();
        await using HostedAgent server = await StartServerAsync();
        await using AgentCluster cluster = AgentCluster.Empty();
        const string Acl = """{"acl": {"tokens": {"initial_management": "old-root"}, "enabled": true, "default_policy": "deny"}}""";
        HostedAgent old = await cluster.AddAsync(isServer: true, expect: 1, Acl, "old");
        await ClusterPair.UntilReadyAsync(old);
        await ClusterPair.SendAsync(old, """PUT acl/policy {"Name":"metrics"}""");
        string[] forward = ["migrate", $"-from={old.Address}:8500", "-from-token=old-root", $"-token={TokenOf("management")}"];

        var first = await server.RunAsync(forward);
        var second = await server.RunAsync(forward);
        var back = await old.RunAsync("migrate", "-back", $"-from={server.Address}:8500", "-from-token=old-root", "-token=old-root");

        Assert.True(first.Code == 0, first.Output + first.Error);
        Assert.All([second, back], static run => Assert.EndsWith("Migrated: 0 added, 0 changed, 0 removed\n", run.Output + run.Error));
        Assert.Equal(200, (await server.GetAsync($"/v1/agent/metrics?format=prometheus&token={TokenOf("metrics")}")).Status);
        Assert.Equal("", (await server.JsonAsync("/v1/acl/policy/name/metrics?token=old-root")).GetProperty("Rules").GetString());
    }

    [Theory]
    [InlineData("a b", Other, "\"rules\":\"\"", "[1]: name must have")]
    [InlineData("global-management", Other, "\"rules\":\"\"", "[1]: name is that of a built-in policy")]
    [InlineData("a", "hunter2", "\"rules\":\"\"", "[1]: secret must be a random UUID")]
    [InlineData("a", Secret, "\"rules\":\"\"", "[1]: an earlier token has the same name or secret")]
    [InlineData("a", Other, "\"management\":false", "[1]: set either rules or management = true")]
    [InlineData("a", Other, "\"rules\":\"node {\"", "[1]: ")]
    [InlineData("a", Other, "\"management\":true", ": exactly one token must have management = true")]
    public void A_bad_token_is_refused_without_its_secret(string name, string secret, string rights, string expected)
    {
        string error = ConfigHarness.Error($$"""
            {"acl": {"initial_tokens": [
              {"name":"m","secret":"{{Secret}}","management":true}, {"name":"{{name}}","secret":"{{secret}}",{{rights}} }]} }
            """);

        Assert.Contains($"acl.initial_tokens{expected}", error, StringComparison.Ordinal);
        Assert.DoesNotContain(secret, error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_client_agent_warns_that_it_creates_none() => Assert.Contains("acl.initial_tokens has no effect",
        ConfigHarness.Warnings($$"""{"acl": {"initial_tokens": [{"name":"m","secret":"{{Secret}}","management":true}]} }"""),
        StringComparison.Ordinal);

    [Fact]
    public void A_server_of_a_secondary_has_them_without_a_warning() => Assert.DoesNotContain("initial_tokens", ConfigHarness.Warnings($$"""
        {"server": true, "datacenter": "dc2", "primary_datacenter": "dc1",
         "acl": {"enabled": true, "initial_tokens": [{"name":"m","secret":"{{Secret}}","management":true}]} }
        """), StringComparison.Ordinal);

    private async Task InitAsync() =>
        Assert.Equal(0, await new TestConsole { Directory = _directory.Path }.RunAsync("init", $"-servers={ServerAddress}"));

    private string TokenOf(string name) => File.ReadAllText(Path.Join(_directory.Path, "cluster", $"{name}.token")).Trim();

    private async Task<JsonElement> ReadTokenAsync(HostedAgent server, string name) =>
        (await server.JsonAsync($"/v1/acl/tokens?token={TokenOf("management")}")).EnumerateArray()
            .Single(token => token.GetProperty("Description").GetString() == name);

    private async Task<HostedAgent> StartServerAsync(string more = "")
    {
        HostedAgent server = await StartAsync($"servers/{ServerAddress}", ServerAddress, more);
        await server.UntilBodyAsync($"/v1/connect/ca/configuration?token={TokenOf("management")}", "Provider");
        return server;
    }

    /// <summary>Starts an agent whose files stay where init wrote them.</summary>
    private async Task<HostedAgent> StartAsync(string folder, string address, string more)
    {
        string files = Path.Join(_directory.Path, "cluster", folder);
        string settings = (await File.ReadAllTextAsync(Path.Join(files, "consul.hcl")))
            .Replace("/etc/consul.d", files, StringComparison.Ordinal)
            .Replace("/opt/consul", Path.Join(_directory.Path, address), StringComparison.Ordinal);
        string own = $"""bind_addr = "{address}" client_addr = "{address}" {more}""";
        return await HostedAgent.StartAsync(folder, address, address == ServerAddress, [settings, own]).WaitAsync(TimeSpan.FromMinutes(2));
    }
}
