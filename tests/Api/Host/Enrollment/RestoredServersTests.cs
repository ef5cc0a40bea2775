using static Praetor.Tests.Host.Enrollment.IssuingServer;

namespace Praetor.Tests.Host.Enrollment;

/// <summary>A client agent whose root the snapshot lacks, after the loss of all servers (datacenters 7).</summary>
[Slow]
public sealed class RestoredServersTests : IAsyncDisposable
{
    private const string Doctor = $"/v1/operator/doctor?token={Root}";
    private const string Refused = "\"Topic\":\"certificates\",\"Nodes\":[\"c\"],\"Text\":\"1 client agent is alive in gossip, but cut off";
    private const string Waits = "does not have the state of this agent's cluster";

    private readonly IssuingServer _site = new();

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "")]
    [InlineData(false, """connect { ca_config { cluster_id = "11111111-2222-3333-4444-555555555555" } }""")]
    public async Task It_stays_away_from_empty_servers_and_returns_after_the_restore(bool isAutoConfig, string settings)
    {
        await _site.StartServerAsync(settings);
        await SaveAndReplaceRootAsync();
        HostedAgent client = await _site.StartAsync("c", isAutoConfig ? _site.AutoConfig("c") : _site.AutoEncrypt);
        await ReplaceServerAsync(client, settings);
        await _site.LoggedAsync(Waits);

        await RestoreAsync();

        await WorksAsync(client);
    }

    [Fact]
    public async Task It_is_a_finding_until_its_token_is_back()
    {
        string secret = Guid.NewGuid().ToString();
        string token = $$"""{"SecretID": "{{secret}}", "NodeIdentities": [{"NodeName": "c", "Datacenter": "dc1"}]}""";
        await _site.StartServerAsync();
        await SaveAndReplaceRootAsync();
        await _site.Server.SendAsync("PUT", "/v1/acl/token", token, AsRoot);
        HostedAgent client = await _site.StartAsync("c", _site.AutoEncrypt, $$"""acl { tokens { agent = "{{secret}}" } }""");
        await ReplaceServerAsync(client, "");
        await RestoreAsync();
        await _site.Server.UntilBodyAsync(Doctor, $"{Refused} from the servers: the request for a new certificate is refused");

        await _site.Server.SendAsync("PUT", "/v1/acl/token", token, AsRoot);

        await client.UntilAsync(async () => (await client.SendAsync("PUT", "/v1/kv/a", "b", AsRoot)).Status == 200, "a write");
        Assert.DoesNotContain(Refused, (await _site.Server.GetAsync(Doctor)).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_doctor_tells_how_an_unknown_token_comes_back()
    {
        await _site.StartServerAsync();

        (int code, _, string error) = await _site.Server.RunAsync("doctor", $"-token={Guid.NewGuid()}");

        Assert.Equal(3, code);
        Assert.Contains("`praetor init -sync` brings", error, StringComparison.Ordinal);
    }

    private async Task SaveAndReplaceRootAsync()
    {
        Assert.Equal(0, (await _site.Server.RunAsync("snapshot", "save", $"-token={Root}", _site.PathOf("a.snap"))).Code);
        Assert.Equal(0, (await _site.Server.RunAsync("rotate", "mesh-ca", $"-token={Root}")).Code);
    }

    private async Task ReplaceServerAsync(HostedAgent client, string settings)
    {
        await WorksAsync(client);
        await _site.Server.StopAsync();
        Directory.Delete(_site.PathOf("server-dc1"), recursive: true);
        await _site.StartServerAsync($"{settings} retry_join = [\"{client.Address}\"]");
    }

    private async Task RestoreAsync() =>
        Assert.Equal(0, (await _site.Server.RunAsync("snapshot", "restore", $"-token={Root}", _site.PathOf("a.snap"))).Code);
}
