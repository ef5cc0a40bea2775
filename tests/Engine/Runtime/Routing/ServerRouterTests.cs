using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Routing;
using Praetor.Tests.Runtime.Cluster;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Runtime.Routing;

/// <summary>How a client agent asks the servers of its datacenter (gossip-raft 8).</summary>
public sealed class ServerRouterTests
{
    private static readonly TimeSpan s_hold = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(20);

    private readonly ManualTime _time = new();
    private readonly ScriptedCalls _calls = new();

    [Fact]
    public async Task A_blocking_read_moves_to_the_next_server_when_its_server_dies()
    {
        ServerRouter link = Link();
        Task<ReadOnlyMemory<byte>> read = ReadAsync(link, s_wait);
        (ServerAddress first, TaskCompletionSource<ReadOnlyMemory<byte>> answer) = await _calls.NextAsync();

        _time.Advance(TimeSpan.FromSeconds(9));
        answer.SetException(new ServerCallException("it died", mayHaveRun: true));
        (ServerAddress second, answer) = await NextAsync();
        answer.SetResult(new byte[] { 1 });

        Assert.Equal(1, (await read).Length);
        Assert.NotEqual(first, second);
    }

    [Theory]
    [InlineData(0, 6, true)]
    [InlineData(0, 59, true)]
    [InlineData(0, 61, false)]
    [InlineData(20, 79, true)]
    [InlineData(20, 81, false)]
    public async Task A_read_tries_a_second_server_until_its_deadline(int waitSeconds, int failsAfterSeconds, bool isTriedAgain)
    {
        Task<ReadOnlyMemory<byte>> read = ReadAsync(Link(), TimeSpan.FromSeconds(waitSeconds));
        (_, TaskCompletionSource<ReadOnlyMemory<byte>> answer) = await _calls.NextAsync();

        _time.Advance(TimeSpan.FromSeconds(failsAfterSeconds));
        answer.SetException(new ServerCallException("it died", mayHaveRun: true));

        if (!isTriedAgain)
        {
            await Assert.ThrowsAsync<IOException>(() => read);
            return;
        }

        (_, answer) = await NextAsync();
        answer.SetResult(default);
        await read;
    }

    [Theory]
    [InlineData(0, 8)]
    [InlineData(20, 28)]
    public async Task A_read_gets_no_third_attempt_after_its_wait_and_the_hold_time(int waitSeconds, int failsAfterSeconds)
    {
        Task<ReadOnlyMemory<byte>> read = ReadAsync(Link(), TimeSpan.FromSeconds(waitSeconds));
        (await _calls.NextAsync()).Answer.SetException(new ServerCallException("it died", mayHaveRun: true));
        (_, TaskCompletionSource<ReadOnlyMemory<byte>> second) = await NextAsync();

        _time.Advance(TimeSpan.FromSeconds(failsAfterSeconds));
        second.SetException(new ServerCallException("it died", mayHaveRun: true));

        await Assert.ThrowsAsync<IOException>(() => read);
    }

    [Fact]
    public async Task A_stream_goes_to_the_next_server_if_the_first_cannot_be_reached()
    {
        _calls.Unreachable = 1;

        await Link().StreamAsync(ServerMethod.HttpStream, default, Stream.Null, Stream.Null, CancellationToken.None);

        Assert.Equal(2, _calls.Streams.Distinct().Count());
    }

    [Fact]
    public async Task A_stream_fails_after_every_server_was_tried()
    {
        _calls.Unreachable = 9;

        await Assert.ThrowsAsync<IOException>(() => Link().StreamAsync(ServerMethod.HttpStream, default, Stream.Null, Stream.Null, CancellationToken.None));

        Assert.Equal(2, _calls.Streams.Count);
    }

    [Fact]
    public async Task A_client_agent_uses_servers_of_one_cluster_only_even_while_none_answers()
    {
        IReadOnlyList<Member> members = [Server("1", "a"), Server("2", "a"), Server("3", "b"), Server("4", "", isBootstrap: true)];
        var link = new ServerRouter(new ServerDirectory(() => members), _calls, s_hold, seed: 1, _time);
        for (int i = 0; i < 2; i++)
        {
            for (int asked = 0; asked < 30; asked++)
            {
                _time.Advance(TimeSpan.FromMinutes(5));
                await link.StreamAsync(ServerMethod.HttpStream, default, Stream.Null, Stream.Null, CancellationToken.None);
            }

            Assert.Equal(["id-1", "id-2"], _calls.Streams.Select(static to => to.Id).Distinct().Order());
            members = [.. members.Select(static (member, at) => at < 2 ? member with { Status = MemberStatus.Failed } : member)];
        }
    }

    [Fact]
    public async Task A_client_agent_follows_the_cluster_that_replaces_its_failed_one()
    {
        IReadOnlyList<Member> members = [Server("1", "a"), Server("2", "a"), Server("3", "b")];
        var link = new ServerRouter(new ServerDirectory(() => members), _calls, s_hold, seed: 1, _time);
        await link.StreamAsync(ServerMethod.HttpStream, default, Stream.Null, Stream.Null, CancellationToken.None);

        members = [.. members.Select(static (member, at) => at < 2 ? member with { Status = MemberStatus.Failed } : member)];
        await link.StreamAsync(ServerMethod.HttpStream, default, Stream.Null, Stream.Null, CancellationToken.None);

        Assert.Equal([false, true], _calls.Streams.Select(static to => to.Id == "id-3"));
    }

    /// <summary>The next call, after the pause before it.</summary>
    private async Task<(ServerAddress To, TaskCompletionSource<ReadOnlyMemory<byte>> Answer)> NextAsync()
    {
        await Wire.UntilAsync(() => _time.ActiveTimers == 1);
        _time.Advance(TimeSpan.FromMilliseconds(25));
        return await _calls.NextAsync();
    }

    private ServerRouter Link() => new(new ServerDirectory(static () => s_members), _calls, s_hold, seed: 1, _time);

    private static Task<ReadOnlyMemory<byte>> ReadAsync(ServerRouter link, TimeSpan wait) =>
        link.AskAsync(ServerMethod.Http, default, isRead: true, wait, TimeSpan.FromSeconds(60), CancellationToken.None).AsTask();

    private static readonly IReadOnlyList<Member> s_members = [Server("1"), Server("2")];

    private static Member Server(string number, string cluster = "", bool isBootstrap = false) => new()
    {
        Name = $"s{number}",
        Addr = $"10.0.0.{number}",
        Status = MemberStatus.Alive,
        Tags = new SortedList<string, string>(StringComparer.Ordinal) { ["role"] = "consul", ["id"] = $"id-{number}", ["port"] = "8300", ["vsn"] = "2", ["build"] = "1.21.4", [isBootstrap ? "bootstrap" : "x"] = "1", [PoolClusters.Tag] = cluster },
    };
}
