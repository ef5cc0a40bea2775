using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Routing;
using Praetor.Tests.Runtime.Cluster;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Routing;

/// <summary>Which server gets the calls of a stream of views.</summary>
public sealed class RouterViewsTests
{
    private readonly ManualTime _time = new();
    private readonly ScriptedCalls _calls = new();

    [Theory]
    [InlineData("", 3)]
    [InlineData("far", 1)]
    public async Task The_stream_of_an_agent_moves_over_all_servers_and_that_of_a_relay_stays(string datacenter, int servers)
    {
        ServerRouter router = RouterOf(datacenter);
        var asked = new HashSet<string>();

        for (int i = 0; i < 30; i++)
        {
            _time.Advance(TimeSpan.FromMinutes(5));
            asked.Add(await CallAsync(router, fails: false));
        }

        Assert.Equal(servers, asked.Count);
    }

    [Fact]
    public async Task The_stream_of_a_relay_leaves_a_server_that_has_failed()
    {
        ServerRouter router = RouterOf("far");

        string first = await CallAsync(router, fails: true);

        Assert.NotEqual(first, await CallAsync(router, fails: false));
    }

    private async Task<string> CallAsync(ServerRouter router, bool fails)
    {
        Task call = router.CallViewsAsync(default, null, TimeSpan.FromSeconds(8), CancellationToken.None).AsTask();
        (ServerAddress to, TaskCompletionSource<ReadOnlyMemory<byte>> answer) = await _calls.NextAsync();
        if (fails)
            answer.SetException(new ServerCallException("it died", mayHaveRun: true));
        else
            answer.SetResult(default);
        await (fails ? Assert.ThrowsAsync<IOException>(() => call) : call);
        return to.Id;
    }

    private ServerRouter RouterOf(string datacenter)
    {
        Member[] members = [.. Enumerable.Range(1, 3).Select(number => new Member
        {
            Name = $"s{number}",
            Addr = $"10.0.0.{number}",
            Status = MemberStatus.Alive,
            Tags = new SortedList<string, string>(StringComparer.Ordinal)
            {
                ["role"] = "consul",
                ["id"] = $"id-{number}",
                ["port"] = "8300",
                ["vsn"] = "2",
                ["build"] = "1.21.4",
                ["dc"] = datacenter,
            },
        })];
        return new ServerRouter(new ServerDirectory(() => members, datacenter), _calls, TimeSpan.Zero, seed: 1, _time);
    }
}
