using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Praetor.Tests.Host;
using Praetor.Tests.Support;
using static Praetor.Tests.Import.ConsulArchives;

namespace Praetor.Tests.Import;

/// <summary>Three servers with access control, which have imported small.snap through their client agent.</summary>
public sealed class ImportedCluster : IAsyncLifetime
{
    internal const string Management = "1be8bc45-4057-78ef-f1cc-970a59ee9597";

    internal AgentCluster Cluster { get; private set; } = null!;

    internal LogLines Log { get; } = new();

    internal string Output { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        var time = new ShiftedTime();
        time.Advance(Then - time.GetUtcNow());
        Cluster = await AgentCluster.StartAsync(servers: 3, clients: 1, $$"""
            acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Management}}" default = "{{Management}}" } }
            """, time, Log);
        (_, Output, string error) = await Cluster.Agents[^1].RunAsync("snapshot", "restore", "-datacenter=dc1", PathOf("small.snap"));
        Assert.Matches(@"^Snapshot from 2[\d-]+T[\d:]+Z\n$", error);
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}

/// <summary>Snapshots of a real Consul server, restored into whole agents (consul-snapshot 7).</summary>
[Slow]
public sealed class FixtureTests(ImportedCluster imported) : IClassFixture<ImportedCluster>
{
    private const string LegacyToken = "X-Consul-Token: 73564f0a-52fa-c3fc-ec33-d6aa927821cc";

    private HostedAgent Client => imported.Cluster.Agents[^1];

    [Fact]
    public async Task Every_agent_answers_as_Consul_did()
    {
        foreach (HostedAgent agent in imported.Cluster.Agents)
            await Listing.AssertAsync("small", agent);
    }

    [Fact]
    public async Task A_restarted_server_answers_as_Consul_did()
    {
        HostedAgent leader = await imported.Cluster.LeaderAsync();
        HostedAgent again = await imported.Cluster.RestartAsync(imported.Cluster.Agents.Skip(1).First(agent => agent != leader));
        await again.UntilAsync(async () => (await again.GetAsync("/v1/kv/bin/all-bytes")).Status == 200, "imported key");

        await Listing.AssertAsync("small", again);
    }

    [Fact]
    public async Task A_single_server_answers_as_Consul_did_also_after_a_restart_and_continues_with_higher_indexes()
    {
        await using AgentCluster alone = await AgentCluster.StartAsync(servers: 1, settings: """datacenter = "office" connect { enabled = false }""");

        Reply answer = await alone.Agents[0].SendAsync("PUT", "/v1/snapshot", Fixture("noacl"));

        Assert.Contains("""
            "LeftOut":[{"What":"the service consul of the old servers","Count":1,"Names":["consul-1"]},
            """, answer.Body);
        await Listing.AssertAsync("noacl", alone.Agents[0]);
        HostedAgent again = await alone.RestartAsync(alone.Agents[0]);
        await again.UntilAsync(async () => (await again.GetAsync("/v1/kv/?keys")).Status == 200, "leader");
        await Listing.AssertAsync("noacl", again);
        await again.SendAsync("PUT", "/v1/kv/later", "x");
        Assert.True((await again.GetAsync("/v1/kv/later")).Index > 47);
    }

    [Fact]
    public void The_command_and_the_log_list_what_is_left_out_and_no_secret()
    {
        Assert.Contains("Left out:\n  the service consul of the old servers: 1\n    srv-1\n  federation states, which each datacenter publishes again: 1\n    dc1\nNeeds attention:\n", imported.Output);
        Assert.Contains(imported.Log.All, static line => line.Contains("import left out: the service consul of the old servers: count=1 names=srv-1", StringComparison.Ordinal));
        Assert.DoesNotMatch($"{ImportedCluster.Management}|73564f0a|PRIVATE KEY", imported.Output + string.Concat(imported.Log.All));
    }

    [Fact]
    public async Task Inspect_lists_the_same_without_an_agent() =>
        Assert.EndsWith(imported.Output.Replace("Restored snapshot\n", "", StringComparison.Ordinal), (await Client.RunAsync("snapshot", "inspect", PathOf("small.snap"))).Output);

    [Theory]
    [InlineData("GET", "/v1/kv/legacy/below", 404)]
    [InlineData("PUT", "/v1/kv/legacy/below", 403)]
    [InlineData("GET", "/v1/kv/bin/all-bytes", 403)]
    [InlineData("PUT", "/v1/snapshot", 403)]
    public async Task A_legacy_token_has_its_old_rights(string method, string path, int status) =>
        Assert.Equal(status, (await Client.SendAsync(method, path, header: LegacyToken)).Status);

    [Fact]
    public async Task Bootstrap_stays_refused() => Assert.Contains("reset index: 15", (await Client.SendAsync("PUT", "/v1/acl/bootstrap")).Body);

    [Fact]
    public async Task A_new_leaf_chains_to_both_roots_of_Consul()
    {
        JsonNode roots = JsonNode.Parse(File.ReadAllText(PathOf("small.json")))!["answers"]!["/v1/connect/ca/roots"]!["body"]!["Roots"]!;
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem((await Client.JsonAsync("/v1/agent/connect/ca/leaf/web")).GetProperty("CertPEM").GetString());

        Assert.Equal([true, true], roots.AsArray().Select(root =>
        {
            using var chain = new X509Chain { ChainPolicy = { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, VerificationTime = Then.AddHours(1).UtcDateTime } };
            chain.ChainPolicy.CustomTrustStore.ImportFromPem((string)root!["RootCert"]!);
            chain.ChainPolicy.ExtraStore.AddRange(certificates);
            return chain.Build(certificates[0]);
        }));
    }

    [Fact]
    public async Task Refused_archives_change_nothing()
    {
        byte[][] archives = [Fixture("noacl"), Fixture("small")[..9000], Archive(Record(2, new { Key = "new" }), [2, 0xdb, 0xff, 0xff, 0xff, 0xff])];

        foreach (byte[] archive in archives)
            Assert.Matches("^500 failed to (import|read) snapshot", Host.Peering.PeeringSteps.Line(await Client.SendAsync("PUT", "/v1/snapshot", archive)));

        await Listing.AssertAsync("small", Client);
    }
}
