using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using static Praetor.Tests.Host.Enrollment.IssuingServer;

namespace Praetor.Tests.Host.Enrollment;

/// <summary>Client agents that get their certificate from a server (datacenters 7).</summary>
public sealed class EnrollmentTests(IssuingServer site) : IClassFixture<IssuingServer>
{
    [Fact]
    public async Task Auto_encrypt_works_with_only_the_CA_file_and_waits_for_a_server_at_each_start_44()
    {
        await using var own = new IssuingServer();
        await own.StartServerAsync();
        HostedAgent client = await own.StartAsync("c", own.AutoEncrypt);
        await WorksAsync(client);
        await client.StopAsync();
        await own.Server.StopAsync();

        Task<HostedAgent> starting = own.StartAsync("c", own.AutoEncrypt);
        await own.LoggedAsync("No servers successfully responded to the auto-encrypt request");

        Assert.Equal(0, (await client.GetAsync("/v1/agent/self")).Status);
        await own.StartServerAsync();
        await WorksAsync(await starting);
    }

    [Fact]
    public async Task Auto_config_delivers_certificate_gossip_key_access_control_and_a_token_for_the_node_45()
    {
        await using HostedAgent client = await site.StartAsync("Web.1", site.AutoConfig("Web.1"), """node_meta { synced = "yes" }""");

        await client.UntilAsync(async () => (await site.ReadAsync("/v1/catalog/nodes?node-meta=synced:yes")).GetArrayLength() == 1, "write with the agent token");
        Assert.Equal(403, (await client.GetAsync("/v1/agent/self")).Status);
        JsonElement token = Assert.Single(await site.TokensOfAsync("Web.1"));
        Assert.True(token.GetProperty("Local").GetBoolean());
        Assert.Equal("""[{"NodeName":"Web.1","Datacenter":"dc1"}]""", token.GetProperty("NodeIdentities").GetRawText());
        string file = AutoConfigFile.PathIn(site.PathOf("Web.1"));
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        Assert.DoesNotContain(Root, await File.ReadAllTextAsync(file), StringComparison.Ordinal);
        Assert.All(new[] { GossipKey, token.GetProperty("SecretID").GetString()!, "PRIVATE KEY", "eyJ" },
            secret => Assert.DoesNotContain(secret, string.Concat(site.Log.All), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Auto_config_starts_from_its_file_without_a_server_and_without_a_trusted_JWT_45()
    {
        await using var own = new IssuingServer();
        await own.StartServerAsync();
        await (await own.StartAsync("c", own.AutoConfig("c"))).StopAsync();
        await own.Server.StopAsync();

        HostedAgent client = await own.StartAsync("c", own.AutoConfig("c"));

        await own.StartServerAsync("""auto_config { authorization { static { bound_issuer = "another" } } }""");
        await WorksAsync(client);
        Assert.Single(await own.TokensOfAsync("c"));
    }

    [Fact]
    public async Task Auto_config_joins_its_configured_servers_when_those_of_its_enrollment_are_gone()
    {
        string settings = site.AutoConfig("old").Replace(site.Server.Address, $"{site.Server.Address}:8300", StringComparison.Ordinal);
        await EnrollAndEditAsync("old", $"{site.Server.Address}:8301", $"{Support.Loopback.FreshAddress()}:8301");
        Directory.Delete(Path.Combine(site.PathOf("old"), "serf"), recursive: true);

        await using HostedAgent client = await site.StartAsync("old", settings);

        await WorksAsync(client);
        Assert.Single(await site.TokensOfAsync("old"));
    }

    [Fact]
    public async Task A_secondary_datacenter_issues_certificates_and_tokens_of_its_own()
    {
        await using var own = new IssuingServer();
        await own.StartServerAsync();
        await own.StartServerAsync($$"""retry_join_wan = ["{{own.Server.Address}}"] acl { enable_token_replication = true }""", "dc2");

        await WorksAsync(await own.StartAsync("c", own.AutoConfig("c"), "datacenter = \"dc2\""));

        Assert.NotEmpty(await own.TokensOfAsync("c"));
    }

    [Fact]
    public async Task Auto_config_delivers_the_gossip_key_in_use()
    {
        const string Next = "Dw4NDAsKCQgHBgUEAwIBAA==";
        await using var own = new IssuingServer();
        await own.StartServerAsync();
        foreach (string step in new[] { $"-install={Next}", $"-use={Next}", $"-remove={GossipKey}" })
            Assert.Equal(0, (await own.Server.RunAsync("keyring", $"-token={Root}", step)).Code);

        await WorksAsync(await own.StartAsync("c", own.AutoConfig("c")));
    }

    [Fact]
    public async Task The_certificate_has_the_configured_names_and_survives_a_reload()
    {
        await using HostedAgent client = await site.StartAsync("named", site.AutoEncrypt, """auto_encrypt { dns_san = ["a.example"] ip_san = ["10.1.2.3"] }""");

        Assert.Null(await client.Host.ReloadAsync(default));

        await WorksAsync(client);
        using X509Certificate2 certificate = await CertificateOfAsync(client);
        Assert.All("localhost a.example 127.0.0.1 ::1 10.1.2.3".Split(' '), name => Assert.True(certificate.MatchesHostname(name)));
    }

    [Fact]
    public async Task Auto_encrypt_does_not_start_without_a_CA() => Assert.EndsWith("no CA certificates were provided",
        (await Assert.ThrowsAsync<AgentStartException>(() => site.StartAsync("blind", site.AutoEncrypt, """tls { defaults { ca_file = "" } }"""))).Message, StringComparison.Ordinal);

    [Fact]
    public async Task The_agent_waits_for_its_intro_token()
    {
        Task<HostedAgent> starting = site.StartAsync("late", site.AutoConfig("late", hasJwt: false));
        await site.LoggedAsync("Failed to read intro token from file: ");
        await File.WriteAllTextAsync(site.PathOf("late.jwt"), "\n");
        await site.LoggedAsync("intro_token_file did not contain any token");

        await File.WriteAllTextAsync(site.PathOf("late.jwt"), Jwt("late"));

        await (await starting).StopAsync();
    }

    [Theory]
    [InlineData("torn", "}", "")]
    [InlineData("keyless", "PRIVATE", "")]
    [InlineData("renamed", "renamed", "former")]
    public async Task An_unusable_file_is_replaced(string node, string good, string bad)
    {
        await EnrollAndEditAsync(node, good, bad);

        await using HostedAgent client = await site.StartAsync(node, site.AutoConfig(node));

        Assert.Equal(2, (await site.TokensOfAsync(node)).Length);
    }

    [Fact]
    public async Task Servers_set_only_the_known_keys_and_local_settings_win()
    {
        await EnrollAndEditAsync("careful", "\"node_name\"", "\"enable_script_checks\":true,\"node_name\"");
        string local = $$"""data_dir = "{{site.PathOf("careful")}}" auto_config { enabled = true } acl { default_policy = "allow" } tls { defaults { tls_min_version = "TLSv1_3" } }""";

        Assert.Null(ConfigSources.Merge(new ConfigInput { Fragments = [local] }, [], out ConfigValue merged));

        Assert.Equal((GossipKey, "allow"), (merged.Text("encrypt"), merged.FindPath("acl.default_policy")!.AsString));
        Assert.Null(merged.Find("enable_script_checks"));
        Assert.Null(merged.FindPath("tls.internal_rpc.tls_min_version"));
    }

    [Theory]
    [InlineData("due", 66, 1)]
    [InlineData("slept", 73, 2)]
    public async Task An_old_certificate_is_renewed_with_the_token_and_an_expired_one_with_the_JWT(string node, int hours, int leastTokens)
    {
        var time = new HurriedTime();
        await using HostedAgent client = await site.StartAsync(node, site.AutoConfig(node), time: time);
        await WorksAsync(client);

        await ReplacesAsync(client, () => Task.FromResult(time.Shift = TimeSpan.FromHours(hours)));

        Assert.Equal(leastTokens, Math.Min(2, (await site.TokensOfAsync(node)).Length));
    }

    [Fact]
    public async Task A_new_root_renews_certificates_and_those_of_the_old_root_stay_valid()
    {
        await using HostedAgent client = await site.StartAsync("rotated", site.AutoConfig("rotated"), time: new HurriedTime());
        await (await site.StartAsync("absent", site.AutoConfig("absent"))).StopAsync();

        await ReplacesAsync(client, () => site.Server.SendAsync("PUT", "/v1/connect/ca/configuration", """{"Provider":"consul","Config":{"PrivateKeyType":"ec","PrivateKeyBits":384}}""", AsRoot));

        await using HostedAgent absent = await site.StartAsync("absent", site.AutoConfig("absent"));
        await WorksAsync(absent);
    }

    [Fact]
    public async Task A_certificate_of_an_authority_that_the_servers_have_lost_is_replaced()
    {
        var time = new HurriedTime();
        await using var own = new IssuingServer();
        await own.StartServerAsync();
        HostedAgent client = await own.StartAsync("c", own.AutoEncrypt, time: time);
        await WorksAsync(client);
        await own.Server.StopAsync();
        Directory.Delete(own.PathOf("server-dc1"), recursive: true);

        await own.StartServerAsync();
        await client.UntilAsync(() =>
        {
            // A day is far from the end of the certificate.
            time.Shift += time.Shift < TimeSpan.FromDays(1) ? TimeSpan.FromSeconds(20) : TimeSpan.Zero;
            return Task.FromResult(own.Log.All.Any(static line => line.Contains("servers refuse this agent", StringComparison.Ordinal)));
        }, "second enrollment");

        await WorksAsync(client);
    }

    /// <summary>Asserts that the agent saves and uses another certificate after a change.</summary>
    private async Task ReplacesAsync(HostedAgent client, Func<Task> change)
    {
        string Saved() => AutoConfigFile.Read(site.PathOf(client.Name))!.Text("CertPEM");
        string before = Saved();
        await change();
        await client.UntilAsync(() => Task.FromResult(Saved() != before), "new certificate");
        using X509Certificate2 served = await CertificateOfAsync(client);
        Assert.DoesNotContain(served.ExportCertificatePem(), before, StringComparison.Ordinal);
        await WorksAsync(client);
    }

    private async Task EnrollAndEditAsync(string node, string text, string replacement)
    {
        await (await site.StartAsync(node, site.AutoConfig(node))).StopAsync();
        string file = AutoConfigFile.PathIn(site.PathOf(node));
        await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace(text, replacement, StringComparison.Ordinal));
    }

    /// <summary>A clock that runs 20 times as fast, with a time of day that can jump. Timers of up to 5 s keep their length: they limit handshakes and probes.</summary>
    private sealed class HurriedTime : TimeProvider
    {
        private const int Speed = 20;

        private readonly long _begun = System.GetTimestamp();

        public TimeSpan Shift { get; set; }

        public override long TimestampFrequency => System.TimestampFrequency / Speed;

        public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + GetElapsedTime(_begun) + Shift;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            System.CreateTimer(callback, state, dueTime > TimeSpan.FromSeconds(5) ? dueTime / Speed : dueTime, period);
    }
}
