using System.Text.Json;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Server;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Membership;

/// <summary>server_metadata.json (gossip-raft 5, 12.18).</summary>
public sealed class ServerAgeFileTests : IDisposable
{
    private static readonly TimeSpan s_maxAge = TimeSpan.FromHours(168);

    private readonly TemporaryDirectory _directory = new();
    private readonly ManualTime _time = new();
    private readonly RecordedLog _log = new();

    private string FilePath => Path.Combine(_directory.Path, "server_metadata.json");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_server_writes_the_time_at_start_and_every_hour()
    {
        await using ServerAgeFile file = Open();
        file.Start();
        long first = LastSeen();

        _time.Advance(TimeSpan.FromMinutes(90));

        Assert.Equal(3600, LastSeen() - first);
    }

    [Fact]
    public async Task A_server_writes_the_time_when_it_stops()
    {
        await using (ServerAgeFile file = Open())
        {
            file.Start();
            _time.Advance(TimeSpan.FromMinutes(5));
        }

        Assert.Equal(_time.GetUtcNow().ToUnixTimeSeconds(), LastSeen());
    }

    [Fact]
    public async Task The_only_voter_starts_after_any_time()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);

        HostedAgent back = await RestartAfterYearsAsync(cluster);

        await back.UntilBodyAsync("/v1/kv/whole/s1?raw", "yes");
    }

    [Fact]
    public async Task One_of_several_voters_does_not_start_after_too_long()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 2);

        AgentStartException refused = await Assert.ThrowsAsync<AgentStartException>(() => RestartAfterYearsAsync(cluster));

        Assert.StartsWith("refusing to rejoin cluster", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_server_that_was_down_for_too_long_does_not_start()
    {
        File.WriteAllText(FilePath, $$"""{"last_seen_unix":{{_time.GetUtcNow().ToUnixTimeSeconds()}}}""");
        _time.Advance(s_maxAge);
        Assert.Null(Open().Refusal(s_maxAge));

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Contains("server_rejoin_age_max (168h0m0s). To start it, raise server_rejoin_age_max. If the whole cluster was off, do that "
            + "on every server, and wipe no data dir", Open().Refusal(s_maxAge), StringComparison.Ordinal);
    }

    [Fact]
    public void A_new_server_starts() => Assert.Null(Open().Refusal(s_maxAge));

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("""{"last_seen_unix": "yesterday"}""")]
    [InlineData("""{"last_seen_unix": 9223372036854775807}""")]
    public void The_last_change_of_an_unreadable_file_counts_as_its_time(string text)
    {
        File.WriteAllText(FilePath, text);
        File.SetLastWriteTimeUtc(FilePath, _time.GetUtcNow().UtcDateTime);

        Assert.Null(Open().Refusal(s_maxAge));

        Assert.True(_log.Contains($"failed to read server metadata, the time of its last change counts: path={FilePath}"));
        _time.Advance(s_maxAge + TimeSpan.FromSeconds(1));
        Assert.StartsWith("refusing to rejoin cluster", Open().Refusal(s_maxAge), StringComparison.Ordinal);
    }

    private static async Task<HostedAgent> RestartAfterYearsAsync(AgentCluster cluster)
    {
        await cluster.Agents[0].StopAsync();
        await File.WriteAllTextAsync(Path.Combine(cluster.DataOf("s1"), "server_metadata.json"), """{"last_seen_unix":1}""");
        return await cluster.RestartAsync(cluster.Agents[0]);
    }

    private ServerAgeFile Open() => new(_directory.Path, _time, _log);

    private long LastSeen() => JsonDocument.Parse(File.ReadAllBytes(FilePath)).RootElement.GetProperty("last_seen_unix").GetInt64();
}
