using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Hosting.Proxies;
using Praetor.Core.Acl;
using Praetor.Core.Gossip;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Routing;
using Praetor.Tests.Host;
using Praetor.Tests.Support;

namespace Praetor.Tests.Upgrade;

/// <summary>
/// What a release has stored opens whole: this release answers from it what that one answered. Objects whose names end with "snapshot"
/// are in the snapshot, those with "log" in the log behind it.
/// </summary>
public sealed class PreviousDataTests
{
    public static TheoryData<string> Releases => ["86b87079", "6bfef39f", "da08e1a8", "f3b66dab", "5ce09f64", "5495f539", "26afa33c"];

    [Theory]
    [InlineData("86b87079", "primary")]
    [InlineData("6bfef39f", "primary")]
    [InlineData("6bfef39f", "secondary")]
    [InlineData("6bfef39f", "young")]
    [InlineData("6bfef39f", "peer")]
    [InlineData("da08e1a8", "primary")]
    [InlineData("da08e1a8", "secondary")]
    [InlineData("da08e1a8", "young")]
    [InlineData("da08e1a8", "peer")]
    [InlineData("f3b66dab", "primary")]
    [InlineData("f3b66dab", "secondary")]
    [InlineData("f3b66dab", "young")]
    [InlineData("f3b66dab", "peer")]
    [InlineData("f3b66dab", "moved")]
    [InlineData("5ce09f64", "primary")]
    [InlineData("5ce09f64", "secondary")]
    [InlineData("5ce09f64", "young")]
    [InlineData("5ce09f64", "peer")]
    [InlineData("5ce09f64", "moved")]
    [InlineData("5495f539", "primary")]
    [InlineData("5495f539", "secondary")]
    [InlineData("5495f539", "young")]
    [InlineData("5495f539", "peer")]
    [InlineData("5495f539", "moved")]
    [InlineData("26afa33c", "primary")]
    [InlineData("26afa33c", "secondary")]
    [InlineData("26afa33c", "young")]
    [InlineData("26afa33c", "peer")]
    [InlineData("26afa33c", "moved")]
    public async Task A_server_goes_on_with_the_data_directory_of_a_release(string release, string server)
    {
        using var recording = new Recording(release);
        await using HostedAgent agent = await recording.StartAsync(server);

        await AssertAnswersAsync(recording, agent, recording.AnswersOf(server));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task An_archive_of_a_release_is_restored_into_a_new_cluster(string release)
    {
        using var recording = new Recording(release);
        await using HostedAgent agent = await recording.StartAsync("primary", directory: "empty");

        var restored = await agent.RunAsync("snapshot", "restore", $"-token={recording.Token}", recording.PathOf("archive.snap"));

        Assert.True(restored.Code == 0, restored.Error);
        string[] ofAgent = ["agent/", "operator/keyring"];
        await AssertAnswersAsync(recording, agent,
            recording.AnswersOf("primary").Where(read => !ofAgent.Any(path => read.Name.StartsWith(path, StringComparison.Ordinal))));
    }

    [Fact]
    public async Task A_scheduled_backup_is_restored()
    {
        using var recording = new Recording(Recording.Previous);
        await using HostedAgent agent = await recording.StartAsync("peer", directory: "empty");
        string backup = Directory.GetFiles(recording.PathOf("peer", "backups"), "*.snap").Single();

        Assert.Equal(0, (await agent.RunAsync("snapshot", "restore", $"-token={recording.Token}", backup)).Code);

        Assert.Equal(200, (await agent.SendAsync("GET", "/v1/kv/ready", null, recording.Management)).Status);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Locks_stay_held_and_delayed(string release)
    {
        using var recording = new Recording(release);
        await using HostedAgent agent = await recording.StartAsync("primary");
        const string Session = """{"Node": "node-log", "NodeChecks": []}""";
        Reply created = await agent.SendAsync("PUT", "/v1/session/create", Session, recording.Management);
        string session = JsonSerializer.Deserialize<JsonElement>(created.Bytes).GetProperty("ID").GetString()!;

        List<string> acquired = [];
        string[] keys = ["snapshot/held", "snapshot/delayed", "snapshot/released", "log/held", "log/delayed", "log/released"];
        foreach (string key in keys)
        {
            if ((await agent.SendAsync("PUT", $"/v1/kv/{key}?acquire={session}", "", recording.Management)).Body == "true")
                acquired.Add(key);
        }

        Assert.Equal(["snapshot/released", "log/released"], acquired);
    }

    [Fact]
    public async Task Tokens_keep_their_rights_and_the_agent_keeps_its_default_token()
    {
        using var recording = new Recording(Recording.Previous);
        await using HostedAgent agent = await recording.StartAsync("primary");

        JsonElement[] tokens = [.. (await agent.JsonAsync("/v1/acl/tokens")).EnumerateArray()];

        foreach ((string own, string other) in new[] { ("snapshot", "log"), ("log", "snapshot") })
        {
            JsonElement token = tokens.Single(token => token.GetProperty("Description").GetString() == own);
            string header = $"X-Consul-Token: {token.GetProperty("SecretID")}";
            Assert.Equal($"value of {own}", (await agent.SendAsync("GET", $"/v1/kv/{own}/kept?raw", null, header)).Body);
            Assert.Equal(403, (await agent.SendAsync("GET", $"/v1/kv/{other}/kept?raw", null, header)).Status);
        }
    }

    [Theory]
    [InlineData("primary")]
    [InlineData("secondary")]
    public async Task The_stored_key_signs_certificates_of_the_stored_root(string server)
    {
        using var recording = new Recording(Recording.Previous);
        await using HostedAgent agent = await recording.StartAsync(server);

        Reply reply = await agent.SendAsync("GET", "/v1/agent/connect/ca/leaf/new", null, recording.Management);

        Assert.True(reply.Status == 200, reply.Body);
        JsonElement roots = recording.AnswersOf(server).Single(static read => read.Name == "connect/ca/roots").Value;
        using var chain = new X509Chain();
        X509ChainPolicy policy = chain.ChainPolicy;
        policy.CustomTrustStore.ImportFromPem(roots.GetProperty("Roots")[0].GetProperty("RootCert").GetString());
        policy.ExtraStore.ImportFromPem(JsonSerializer.Deserialize<JsonElement>(reply.Bytes).GetProperty("CertPEM").GetString());
        (policy.TrustMode, policy.RevocationMode) = (X509ChainTrustMode.CustomRootTrust, X509RevocationMode.NoCheck);
        policy.VerificationTime = policy.ExtraStore[0].NotBefore.AddHours(1);
        Assert.True(chain.Build(policy.ExtraStore[0]));
    }

    [Fact]
    public async Task A_client_agent_starts_from_its_stored_auto_config_without_a_server()
    {
        using var recording = new Recording(Recording.Previous);
        await using HostedAgent agent = await recording.StartAsync("client", more: "acl { tokens { agent_recovery = \"rescue\" } }");

        Reply self = await agent.SendAsync("GET", "/v1/agent/self", null, "X-Consul-Token: rescue");

        JsonElement config = JsonSerializer.Deserialize<JsonElement>(self.Bytes).GetProperty("DebugConfig");
        Assert.Equal("deny", config.GetProperty("ACLResolverSettings").GetProperty("ACLDefaultPolicy").GetString());
        Assert.Equal(File.ReadAllText(recording.PathOf("client", "node-id")), config.GetProperty("NodeID").GetString());
    }

    [Fact]
    public async Task A_finished_move_stays_finished()
    {
        using var recording = new Recording(Recording.Previous);
        await using HostedAgent agent = await recording.StartAsync("moved");

        var status = await agent.RunAsync("move", "status", $"-token={recording.Token}");

        Assert.StartsWith("Phase:  finished", status.Output + status.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_client_agent_remembers_its_cluster_and_notices_another()
    {
        using var recording = new Recording(Recording.Previous);
        var known = new KnownCluster(recording.PathOf("client", "serf", "cluster"), new ManualTime(), NullLogger.Instance);

        Assert.NotEmpty(known.Observe([new DatacenterServer("", "", "", MemberStatus.Alive, 0, false, new string('a', 32))]));
    }

    [Fact]
    public async Task The_stored_setup_of_a_proxy_is_read()
    {
        using var recording = new Recording(Recording.Previous);
        List<string> proxies = [];

        await new KeptSetups(recording.PathOf("secondary"), NullLogger.Instance).LoadAsync(setup =>
        {
            proxies.Add(setup.Plan.Id);
            return Task.CompletedTask;
        });

        Assert.Equal(["meshed-sidecar-proxy"], proxies);
    }

    [Fact]
    public async Task The_stored_key_seals_the_marks_of_proxies()
    {
        using var recording = new Recording(Recording.Previous);
        const string Path = "internal/mesh/mark/far-sidecar-proxy?subject=sfar";
        await using HostedAgent agent = await recording.StartAsync("young");

        await AssertAnswersAsync(recording, agent, [recording.AnswersOf("young").Single(static read => read.Name == Path)]);
    }

    [Fact]
    public async Task The_stored_remote_clusters_of_an_Envoy_are_read()
    {
        using var recording = new Recording(Recording.Previous);
        await using var stored = new KeptFarPlans(recording.PathOf("young"), static (_, _) => true, new ManualTime(), NullLogger.Instance);
        var proxy = new PlanRequest("young", "far-sidecar-proxy", "dc3", false, "consul");

        ProxyPlan? plan = stored.Find(proxy, recording.Token, recording.Token, Caller.Unrestricted);

        Assert.Contains(".dc1.", Assert.Single(plan!.Clusters).Name, StringComparison.Ordinal);
    }

    /// <summary>No catalog knows these ports. Without the stored ones, iron would get the lower, because it is listed first.</summary>
    [Theory]
    [InlineData("services", "zinc-sidecar-proxy", "Port", 21000)]
    [InlineData("services", "iron-sidecar-proxy", "Port", 21001)]
    [InlineData("checks", "zinc", "ExposedPort", 21500)]
    [InlineData("checks", "iron", "ExposedPort", 21501)]
    public async Task Sidecars_and_exposed_checks_keep_their_ports(string list, string id, string member, int port)
    {
        using var recording = new Recording(Recording.Previous);
        await using HostedAgent agent = await recording.StartAsync("alone");

        JsonElement registered = await agent.JsonAsync($"/v1/agent/{list}");

        Assert.Equal(port, registered.GetProperty(id).GetProperty(member).GetInt32());
    }

    private static async Task AssertAnswersAsync(Recording recording, HostedAgent agent, IEnumerable<JsonProperty> answers)
    {
        Assert.NotEmpty(answers);
        List<string> differences = [];
        foreach (JsonProperty read in answers)
        {
            Reply reply = await agent.SendAsync("GET", $"/v1/{read.Name}", null, recording.Management);
            differences.AddRange(reply.Status == 200
                ? Differences(read.Name, read.Value, JsonSerializer.Deserialize<JsonElement>(reply.Bytes))
                : [$"{read.Name}: {reply.Status} {reply.Body}"]);
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    /// <summary>The peer does not run. After some seconds the leader stores that it is lost, which raises this index.</summary>
    private static bool IsIndexOfPeering(string path) =>
        path.StartsWith("peering", StringComparison.Ordinal) && path.EndsWith(" .ModifyIndex", StringComparison.Ordinal);

    /// <summary>A newer release may add members to an object, and nothing else.</summary>
    private static IEnumerable<string> Differences(string path, JsonElement was, JsonElement now) => (was.ValueKind, now.ValueKind) switch
    {
        (JsonValueKind.Object, JsonValueKind.Object) => was.EnumerateObject().SelectMany(member =>
            now.TryGetProperty(member.Name, out JsonElement value)
                ? Differences($"{path} .{member.Name}", member.Value, value)
                : [$"{path} .{member.Name} is missing"]),
        (JsonValueKind.Array, JsonValueKind.Array) when was.GetArrayLength() == now.GetArrayLength() =>
            was.EnumerateArray().SelectMany((item, at) => Differences($"{path} [{at}]", item, now[at])),
        _ when IsIndexOfPeering(path) && now.GetInt64() > was.GetInt64() => [],
        _ => JsonElement.DeepEquals(was, now) ? [] : [$"{path}: was {was}, is {now}"],
    };
}
