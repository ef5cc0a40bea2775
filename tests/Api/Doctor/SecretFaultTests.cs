using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Tests.Host;

namespace Praetor.Tests.Doctor;

/// <summary>Secrets that no longer work, and hosts that have only the gossip key, in the cluster that init makes.</summary>
[Slow]
public sealed class SecretFaultTests : IAsyncLifetime
{
    private const string Well = "^No findings.\n$";
    private const string OtherKey = "HvY8ubRZMgafUOWvrOadwOckVa1wN3QWAo46FVKbVN8=";

    private readonly ExaminedCluster _cluster = new();

    private string Joining => $"retry_join = [\"{_cluster.AddressOf("s1")}\"]";

    private string IdOfS3 => $"node_id = \"{File.ReadAllText(_cluster.PathOf("s3/node-id")).Trim()}\"";

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartAsync();
        await _cluster.UntilAsync(0, Well);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_dead_secret_in_a_reloaded_file_is_a_finding_until_it_is_replaced()
    {
        await _cluster.ReloadAsync("s2", $$"""acl { tokens { dns = "{{Guid.NewGuid()}}" } } encrypt = "{{OtherKey}}" """);
        await _cluster.ReloadAsync("c1", """acl { tokens { dns = "chosen" } }""");
        await _cluster.ReloadAsync("c2", $$"""acl { tokens { agent = "{{Guid.NewGuid()}}" } } encrypt = "{{OtherKey}}" """);

        await _cluster.UntilAsync(2, "tokens: c1, s2\n  The dns token does not exist");
        await _cluster.UntilAsync(2, "(?s)tokens: c2\n  The agent token.*encryption: (c2, s2|s2, c2)\n  The configured", asked: "s1");

        await _cluster.ReloadAsync("c1");
        await _cluster.ReloadAsync("c2", Joining);
        await _cluster.ReloadAsync("s2", $$"""
            bootstrap_expect = 5 autopilot { min_quorum = 5 }
            acl { initial_tokens { name = "more" secret = "{{Guid.NewGuid()}}" rules = "operator = \"read\"" } }
            """);
        await _cluster.UntilAsync(0, Well);
    }

    [Fact]
    public async Task A_redirected_server_is_a_finding()
    {
        // Anti-entropy may undo the write at any time.
        await _cluster["s1"].UntilAsync(async () =>
        {
            await _cluster.WriteAsync("PUT", "/v1/catalog/register", $$"""{"Node": "s3", "Address": "{{_cluster.AddressOf("c2")}}"}""");
            return (await _cluster["c1"].RunAsync("doctor", $"-token={_cluster.Root}")).Output
                .Contains("CRITICAL members: s3\n  The catalog and DNS give a wrong address", StringComparison.Ordinal);
        }, "the finding");
    }

    [Fact]
    public async Task A_wrong_key_at_the_first_start_is_a_finding_and_only_a_key_that_has_worked_is_stored()
    {
        await _cluster["c2"].StopAsync();
        Directory.Delete(_cluster.PathOf("c2/serf"), recursive: true);
        await _cluster.StartAsync("c2", $"encrypt = \"{OtherKey}\"");
        await _cluster.UntilAsync(1, $"Gossip from {_cluster.AddressOf("c2")} cannot be decrypted");

        await _cluster.StartAsync("c2");

        await _cluster.UntilAsync(0, Well, asked: "c2");
        await _cluster.StartAsync("c2", $"encrypt = \"{OtherKey}\"");
        await _cluster.UntilAsync(1, "encryption: c2\n  The configured gossip key", asked: "c2");
        Assert.Contains(_cluster.Log.All, static line => line.Contains("The stored keys are in use", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_clock_and_a_token_that_stop_an_enrollment_are_findings()
    {
        // A CA that begins tomorrow stands in for a clock that is behind.
        (string ca, string early) = (_cluster.PathOf("cluster/consul-agent-ca.pem"), _cluster.PathOf("early.pem"));
        using var real = X509Certificate2.CreateFromPemFile(ca, _cluster.PathOf("cluster/consul-agent-ca-key.pem"));
        using ECDsa key = real.GetECDsaPrivateKey()!;
        var request = new CertificateRequest(real.SubjectName, key, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in real.Extensions)
            request.CertificateExtensions.Add(extension);
        using X509Certificate2 future = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(1), real.NotAfter);
        File.WriteAllText(early, future.ExportCertificatePem());

        Task starting = Task.WhenAll(StartAsync("behind", early), StartAsync("denied", ca));

        await _cluster.UntilAsync(1, "(?s)clock: behind\n  Client agents cannot start.*tokens: denied\n  Client agents cannot start");
        await _cluster.Starts.CancelAsync();
        await starting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.Contains(_cluster.Log.All, static line => line.Contains("ports stay closed", StringComparison.Ordinal));

        Task StartAsync(string name, string trusted) => _cluster.AddAsync(name, $$"""
            {{Joining}} auto_encrypt { tls = true } tls { defaults { ca_file = "{{trusted}}" verify_outgoing = true } }
            """);
    }

    [Fact]
    public async Task A_server_with_only_the_gossip_key_is_not_listed_and_cannot_change_keys()
    {
        HostedAgent stranger = await _cluster.AddAsync("x", $"server = true bootstrap_expect = 5 {Joining}");
        await _cluster.UntilAsync(2, "1 critical, 0 warning.\n\nCRITICAL members: x\n  A member claims to be a server");

        (int code, _, string error) = await stranger.RunAsync("keyring", "-install", OtherKey);

        Assert.Equal(1, code);
        Assert.Contains("dc1 (LAN) error: 5/6 nodes", error, StringComparison.Ordinal);
        Assert.Contains("c1: no server confirms the change", error, StringComparison.Ordinal);
        Assert.DoesNotContain(OtherKey, File.ReadAllText(_cluster.PathOf("s1/serf/remote.keyring")), StringComparison.Ordinal);
        await AssertNoServerAsync(stranger);
    }

    [Fact]
    public async Task The_name_and_id_of_a_failed_server_do_not_move_its_place_in_Raft()
    {
        await _cluster.StartAsync("c2", """gossip_lan { suspicion_mult = 10 probe_interval = "500ms" probe_timeout = "250ms" }""");
        await _cluster.UntilAsync(0, Well, asked: "c2");
        await _cluster["s3"].StopAsync();
        await _cluster["s1"].UntilBodyAsync($"/v1/health/node/s3?token={_cluster.Root}", "critical");

        HostedAgent stranger = await _cluster.AddAsync("s3", $"server = true {IdOfS3} {Joining}");

        await _cluster.UntilAsync(2, $"(?s)missing: {_cluster.AddressOf("s3")}.*CRITICAL members: s3\n  A member claims");
        await AssertNoServerAsync(stranger);
    }

    [Fact]
    public async Task A_client_agent_under_the_name_and_id_of_a_server_is_not_listed_as_one()
    {
        await _cluster["s3"].StopAsync();

        await _cluster.AddAsync("s3", $"{IdOfS3} {Joining}", _cluster.AddressOf("s3"));

        await _cluster["s1"].UntilAsync(
            async () => (await _cluster.WriteAsync("GET", "/v1/catalog/service/consul")).GetArrayLength() == 2, "two servers");
    }

    [Fact]
    public async Task With_a_token_each_change_reaches_all_pools_and_is_logged_once_by_each_member()
    {
        HostedAgent far = await AddDatacenterAsync();
        string old = _cluster.SettingOf("encrypt");

        foreach (string change in new[] { $"-install={OtherKey}", $"-use={OtherKey}", $"-remove={old}" })
        {
            foreach (HostedAgent asked in new[] { _cluster["c1"], far, _cluster["s2"] })
                Assert.Equal("", (await asked.RunAsync("keyring", change, $"-token={_cluster.Root}")).Error);
        }

        Assert.Equal(3 * (5 + 1 + 4), _cluster.Log.All.Count(static line => line.Contains("keyring changed", StringComparison.Ordinal)));
        Assert.All([old, OtherKey], key => Assert.DoesNotContain(key, string.Concat(_cluster.Log.All), StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_dead_replication_token_is_a_finding()
    {
        HostedAgent far = await AddDatacenterAsync();

        await far.RunAsync("acl", "set-agent-token", $"-token={_cluster.Root}", "replication", Guid.NewGuid().ToString());

        await _cluster.UntilAsync(2, "CRITICAL tokens: far\n  The replication token", asked: "added-far");
    }

    private async Task AssertNoServerAsync(HostedAgent stranger)
    {
        foreach (string path in new[] { "/v1/catalog/service/consul", "/v1/operator/raft/configuration" })
            Assert.DoesNotContain(stranger.Address, (await _cluster.WriteAsync("GET", path)).GetRawText(), StringComparison.Ordinal);
    }

    private async Task<HostedAgent> AddDatacenterAsync()
    {
        (string ca, string pair) = (_cluster.PathOf("cluster/consul-agent-ca"), _cluster.PathOf("dc2-server-consul-0"));
        await _cluster.RunOfflineAsync("tls", "cert", "create", "-server", "-dc=dc2", $"-ca={ca}.pem", $"-key={ca}-key.pem");
        HostedAgent far = await _cluster.AddAsync("far", $$"""
            server = true bootstrap = true datacenter = "dc2" primary_datacenter = "dc1" retry_join_wan = ["{{_cluster.AddressOf("s1")}}"]
            encrypt_verify_changes = true acl { enabled = true default_policy = "deny" tokens { replication = "{{_cluster.Root}}" } }
            tls { internal_rpc {
              ca_file = "{{ca}}.pem" cert_file = "{{pair}}.pem" key_file = "{{pair}}-key.pem"
              verify_incoming = true verify_outgoing = true verify_server_hostname = true
            } }
            """);
        foreach (HostedAgent server in new[] { far, _cluster["s1"], _cluster["s2"], _cluster["s3"] })
            await server.UntilBodyAsync($"/v1/operator/keyring?token={_cluster.Root}", "\"NumNodes\":4");
        return far;
    }
}
