using System.Text.Json;

namespace Praetor.Tests.Doctor;

/// <summary>doctor at a client agent of the cluster that init makes.</summary>
[Slow]
public sealed class PlantedFaultTests : IAsyncLifetime
{
    private const string Well = "^No findings.\n$";

    private readonly ExaminedCluster _cluster = new();
    private string _leader = "";
    private string _ending = "";

    public async ValueTask InitializeAsync() => await _cluster.StartAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Each_planted_fault_is_the_only_finding_and_there_is_none_without_it()
    {
        Dictionary<string, SetGauges> gauges = _cluster.Gauges;
        Fault[] faults =
        [
            new("WARNING disk: s1", "2000 MiB of 100 GiB free", planted => Set(gauges["s1"].FreeMiB = planted ? 2000 : 50_000)),
            new("WARNING sync: s2", "take 400 ms", planted => Set(gauges["s2"].SyncMs = planted ? 400 : 1)),
            new("WARNING memory: s3", "900 MiB of memory", planted => Set(gauges["s3"].HeapMiB = planted ? 900 : 100)),
            new("WARNING memory: s2", "paused the server for 9000 ms", planted => Set(gauges["s2"].PauseMs = planted ? 9000 : 10)),
            new("CRITICAL clock: s2", "ahead of that of s[13]", planted => Set(gauges["s2"].ClockMinutes = planted ? 5 : 0)),
            new("CRITICAL clock: c1", "behind that of s", planted => Set(gauges["c1"].ClockMinutes = planted ? -5 : 0)),
            new("CRITICAL members: s2", "no longer on any interface: 127", planted => Set(gauges["s2"].HasAddresses = !planted)),
            new("CRITICAL members: c1", "no longer on any interface: 127", planted => Set(gauges["c1"].HasAddresses = !planted)),
            new("WARNING certificates: s1, s2, s3", "of tls.internal_rpc expires at", planted => RenewAsync(planted ? 20 : 365)),
            new("WARNING tokens", "1 token expires within 14 days: [-0-9a-f]+ \"deploy\"", AgeTokenAsync),
            new("WARNING settings: s3", "rpc_max_header_bytes has no effect",
                planted => _cluster.ReloadAsync("s3", planted ? "limits { rpc_max_header_bytes = 1 }" : "")),
            new("WARNING settings: s1", "before a restart: disable_coordinates",
                planted => _cluster.ReloadAsync("s1", planted ? "disable_coordinates = true" : "")),
            new("WARNING encryption: c1", "Gossip is sent or accepted without",
                planted => _cluster.StartAsync("c1", planted ? "encrypt_verify_incoming = false" : "")),
            new("WARNING acl: c2", "ACLs are off on 1 agent",
                planted => _cluster.StartAsync("c2", planted ? "acl { enabled = false }" : "")),
            new("WARNING ports: c2", "gossip port 8301", planted => planted ? _cluster["c2"].StopAsync() : _cluster.StartAsync("c2")),
            new("WARNING backups: s.", @"The last backup failed: .*\.backups", MoveBackupsAsync),
        ];

        await _cluster.UntilAsync(0, Well);
        foreach (Fault fault in faults)
        {
            await fault.SetAsync(true);
            await _cluster.UntilAsync(fault.Heading[0] == 'C' ? 2 : 1, OnlyFinding(fault.Heading, fault.Text));
            await fault.SetAsync(false);
            await _cluster.UntilAsync(0, Well);
        }
    }

    [Feature("doctor")]
    [Fact]
    public async Task A_harmless_setting_is_a_note_that_leaves_the_exit_code()
    {
        await _cluster.ReloadAsync("s3", "dns_config { use_cache = true }");

        await _cluster.UntilAsync(0, @"NOTE settings: s3\n  No effect, because .*: dns_config.use_cache\.");
    }

    [Fact]
    public async Task A_token_sees_what_it_may_read_and_the_missing_servers_down_to_the_last()
    {
        await _cluster.WriteAsync("PUT", "/v1/acl/policy", """{"Name": "looks", "Rules": "operator = \"read\""}""");
        (string looks, string unseen) = (await NewTokenAsync("""[{"Name": "looks"}]"""), await NewTokenAsync("""[{"Name": "looks"}]"""));
        string lacks = await NewTokenAsync("[]");
        await _cluster.UntilAsync(3, "lacks permission 'operator:read'.*\nPass a token with operator:read", lacks);
        await _cluster.UntilAsync(3, "ACL not found", Guid.NewGuid().ToString());

        await AgeTokenAsync(true);
        await _cluster["c2"].StopAsync();
        await _cluster.ReloadAsync("s3", "limits { rpc_max_header_bytes = 1 }");
        string shown = await _cluster.UntilAsync(1, "(?s)3 warning.*WARNING ports\n.*acl:read shows which.*agent:read shows", looks);
        Assert.DoesNotMatch($"c2|deploy|{_ending}|rpc_max", shown);

        string leader = await _cluster.LeaderAsync();
        string[] others = [.. _cluster.Gauges.Keys.Where(name => name[0] == 's' && name != leader)];
        await _cluster[others[0]].StopAsync();
        await _cluster.UntilAsync(2, $"CRITICAL quorum: {others[0]}\n  Of 3 voters, missing: {others[0]} .* The next failure stops", looks);

        // The client agent has never resolved this token.
        await _cluster[leader].StopAsync();
        string outage =
            await _cluster.UntilAsync(2, "no leader: 1 of 3 voters answer, and 2 are needed.*\n.*only copy.*peers.json", unseen);
        Assert.Contains($"{leader} ({_cluster.AddressOf(leader)}:8300)", outage, StringComparison.Ordinal);
        await _cluster.UntilAsync(3, "lacks permission 'operator:read'", lacks);

        // After a restart without a quorum a server has no tokens.
        await _cluster.StartAsync(others[1]);
        await _cluster.UntilAsync(2, $"(?s)CRITICAL quorum\n.*Missing: [^s]*{_cluster.AddressOf(leader)}:8300.*No server can check",
            asked: others[1]);

        await _cluster[others[1]].StopAsync();
        await _cluster.UntilAsync(2, "CRITICAL quorum: s1, s2, s3\n  No server answers this agent", looks);
    }

    [Fact]
    public async Task An_emptied_server_that_refuses_the_certificate_of_a_client_is_not_called_missing()
    {
        await _cluster.UntilAsync(0, Well);
        await _cluster["s1"].StopAsync();
        await _cluster["s2"].StopAsync();
        Directory.Delete(_cluster.PathOf("s2/raft"), recursive: true);
        // While s3 still leads, it would give s2 the roots again.
        await _cluster["s3"].UntilBodyAsync("/v1/status/leader", "\"\"");

        await _cluster.StartAsync("s2");

        string shown = await _cluster.UntilAsync(2, @"refusing this agent's certificate: s2 \S+ Missing: s1 \S+\n.*only copy");
        Assert.DoesNotContain("peers.json", shown, StringComparison.Ordinal);
    }

    private static string OnlyFinding(string heading, string text) => $"^Findings: .*\n\n{heading}\n  .*{text}.*\n  Remedy: .+\n$";

    private static Task Set<T>(T figure) => Task.FromResult(figure);

    private async Task<string> NewTokenAsync(string policies) =>
        (await _cluster.WriteAsync("PUT", "/v1/acl/token", $$"""{"Policies": {{policies}} }""")).GetProperty("SecretID").GetString()!;

    private async Task RenewAsync(int days)
    {
        await _cluster.RunOfflineAsync("tls", "cert", "renew", $"-days={days}");
        foreach (string server in _cluster.Gauges.Keys.Where(static name => name[0] == 's'))
            await _cluster.ReloadAsync(server);
    }

    /// <summary>Makes a token for 25 hours and one for 21, and lets 20 pass.</summary>
    private async Task AgeTokenAsync(bool planted)
    {
        if (planted)
        {
            await _cluster.WriteAsync("PUT", "/v1/acl/token", """{"ExpirationTTL": "21h"}""");
            JsonElement token = await _cluster.WriteAsync("PUT", "/v1/acl/token", """{"Description": "deploy", "ExpirationTTL": "25h"}""");
            _ending = token.GetProperty("AccessorID").GetString()!;
        }

        foreach (SetGauges gauges in _cluster.Gauges.Values)
            gauges.ClockMinutes = planted ? 20 * 60 : 0;
    }

    private async Task MoveBackupsAsync(bool planted)
    {
        _leader = planted ? await _cluster.LeaderAsync() : _leader;
        (string there, string away) = (_cluster.PathOf($"{_leader}.backups"), _cluster.PathOf("unmounted"));
        Directory.Move(planted ? there : away, planted ? away : there);
    }

    /// <summary>Patterns for the first two lines of a finding, and how to plant (true) and remove its cause.</summary>
    private sealed record Fault(string Heading, string Text, Func<bool, Task> SetAsync);
}
