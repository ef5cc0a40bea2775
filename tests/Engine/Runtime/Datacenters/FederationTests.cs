using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.PreparedQueries;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Runtime.Cluster;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Runtime.Datacenters;

/// <summary>How a server finds other datacenters and asks them (datacenters 1.4, 2).</summary>
public sealed class FederationTests
{
    private readonly ManualTime _time = new();
    private readonly RecordedLog _log = new();
    private readonly ScriptedCalls _calls = new();
    private readonly Dictionary<string, double> _roundTrips = [];
    private IReadOnlyList<Member> _members = [Server("a1", "dc1")];

    [Fact]
    public void Datacenters_are_sorted_by_the_upper_median_of_their_round_trips_and_then_by_name()
    {
        _members = [Server("a1", "dc1"), Server("b1", "far"), Server("b2", "far"), Server("c1", "near"), Server("c2", "near"), Server("d1", "unplaced"), Server("e1", "also-unplaced"), Server("f1", "left", MemberStatus.Left)];
        (_roundTrips["b1.far"], _roundTrips["b2.far"], _roundTrips["c1.near"], _roundTrips["c2.near"]) = (0.001, 0.050, 0.020, 0.030);

        Assert.Equal(["dc1", "near", "far", "also-unplaced", "unplaced"], Federation().ByDistance());
    }

    [Theory]
    [InlineData("query", 2, 1000)]
    [InlineData("", 2, 500)]
    [InlineData("", 1, 500)]
    public async Task A_silent_datacenter_is_logged_and_leaves_time_for_the_next_one(string id, int nearest, int waitMs)
    {
        Task<QueryResult> found = FailOverAsync(id, nearest);
        await CallAfterAsync(0);
        (await CallAfterAsync(waitMs)).SetResult(OneInstance());

        Assert.Equal(("dc3", 2), ((await found).Datacenter, (await found).Failovers));
        Assert.True(_log.Contains("datacenter=dc2 error=no answer in time"));
    }

    [Theory]
    [InlineData(0, "dc2")]
    [InlineData(2, "dc4")]
    public async Task Of_several_slow_datacenters_the_first_with_an_instance_wins(int answering, string datacenter)
    {
        Task<QueryResult> found = FailOverAsync("", nearest: 1);
        TaskCompletionSource<ReadOnlyMemory<byte>>[] calls = [await CallAfterAsync(0), await CallAfterAsync(500), await CallAfterAsync(500)];
        calls[answering].SetResult(OneInstance());

        Assert.Equal(datacenter, (await found).Datacenter);
    }

    [Fact]
    public async Task For_DNS_a_failed_datacenter_does_not_count_as_the_nearest_but_an_empty_one_does()
    {
        Task<QueryResult> found = FailOverAsync("", nearest: 1, MemberStatus.Failed);
        (await CallAfterAsync(0)).SetResult(InstanceCodec.Encode([]));

        Assert.Equal(("dc3", false), ((await found).Datacenter, (await found).IsUncertain));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("query", false)]
    public async Task For_DNS_silence_does_not_mean_that_there_is_no_instance(string id, bool isUncertain)
    {
        Task<QueryResult> found = FailOverAsync(id, nearest: 1);
        _time.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal(isUncertain, (await found).IsUncertain);
    }

    [Theory]
    [InlineData(MemberStatus.Alive, true)]
    [InlineData(MemberStatus.Failed, true)]
    [InlineData(MemberStatus.Left, false)]
    public void A_datacenter_is_known_until_its_last_server_has_left(MemberStatus status, bool isKnown)
    {
        _members = [Server("a1", "dc1"), Server("b1", "dc2", status)];

        Assert.Equal(isKnown, Federation().Knows("dc2"));
    }

    [Theory]
    [InlineData("dc1")]
    [InlineData("")]
    [InlineData("nowhere")]
    public async Task Neither_the_own_datacenter_nor_an_unknown_one_can_be_asked(string datacenter)
    {
        Assert.False(Federation().Knows(datacenter));
        Assert.Equal("No path to datacenter", (await Assert.ThrowsAsync<IOException>(() => AskAsync(Federation(), datacenter))).Message);
    }

    [Fact]
    public async Task The_nearest_server_is_asked_first_and_the_next_one_if_it_fails()
    {
        _members = [Server("b1", "dc2"), Server("b2", "dc2"), Server("b3", "dc2")];
        (_roundTrips["b1.dc2"], _roundTrips["b2.dc2"], _roundTrips["b3.dc2"]) = (0.050, 0.010, 0.020);

        Task<ReadOnlyMemory<byte>> asked = AskAsync(Federation(), "dc2");
        (ServerAddress first, TaskCompletionSource<ReadOnlyMemory<byte>> answer) = await _calls.NextAsync();
        answer.SetException(new ServerCallException("no connection", mayHaveRun: false));
        Task<(ServerAddress To, TaskCompletionSource<ReadOnlyMemory<byte>> Answer)> next = _calls.NextAsync();
        // Advance only past the pause. After minutes the router would sort the servers again.
        await Wire.UntilAsync(() => _time.ActiveTimers > 0);
        _time.Advance(TimeSpan.FromSeconds(1));

        (await next).Answer.SetResult(new byte[] { 1 });

        Assert.Equal(1, (await asked).Length);
        Assert.Equal((new ServerAddress("id-b2", "10.0.0.1:8300", "dc2"), "id-b3"), (first, (await next).To.Id));
    }

    [Fact]
    public async Task A_datacenter_whose_servers_have_all_failed_is_not_called()
    {
        _members = [Server("b1", "dc2", MemberStatus.Failed)];

        Assert.Equal("Remote DC has no server currently reachable", (await Assert.ThrowsAsync<IOException>(() => AskAsync(Federation(), "dc2"))).Message);
    }

    [Fact]
    public async Task Streams_beyond_the_limit_are_refused_until_one_has_ended()
    {
        var end = new TaskCompletionSource();
        (_members, _calls.StreamEnd) = ([Server("b1", "dc2")], end.Task);
        Federation federation = Federation();
        Task OpenAsync() => federation.StreamAsync("dc2", ServerMethod.HttpStream, default, Stream.Null, Stream.Null, CancellationToken.None);

        (Task first, Task second) = (OpenAsync(), OpenAsync());
        end.SetResult();

        await Assert.ThrowsAsync<IOException>(() => second);
        await first;
        await OpenAsync();
    }

    internal static Member Server(string name, string datacenter, MemberStatus status = MemberStatus.Alive, string? id = null) => new()
    {
        Name = $"{name}.{datacenter}",
        Addr = "10.0.0.1",
        Port = 8302,
        Status = status,
        Tags = new SortedList<string, string> { ["role"] = "consul", ["dc"] = datacenter, ["id"] = id ?? $"id-{name}", ["port"] = "8300", ["vsn"] = "2", ["build"] = "1.21.0:" },
    };

    private static Task<ReadOnlyMemory<byte>> AskAsync(Federation federation, string datacenter) =>
        Task.Run(() => federation.AskAsync(datacenter, ServerMethod.Http, default, isRead: true, TimeSpan.Zero, TimeSpan.FromSeconds(5), TestContext.Current.CancellationToken).AsTask());

    private static byte[] OneInstance() => InstanceCodec.Encode([new ServiceInstance(new NodeRecord { Name = "n", Address = "10.0.0.1" }, new ServiceRecord { Id = "web", Name = "web" }, [])]);

    private Task<QueryResult> FailOverAsync(string id, int nearest, MemberStatus ofNearest = MemberStatus.Alive)
    {
        _members = [Server("b1", "dc2", ofNearest), Server("c1", "dc3"), Server("d1", "dc4")];
        return new QueryFailover(null!, Federation(), null, static _ => false, new Random(1), _time)
            .RunAsync(new PreparedQuery { Id = id, Service = new() { NearestN = nearest } }, "", limit: 0, default, TestContext.Current.CancellationToken).WaitAsync(TimeSpan.FromMinutes(1));
    }

    private async Task<TaskCompletionSource<ReadOnlyMemory<byte>>> CallAfterAsync(int waitMs)
    {
        _time.Advance(TimeSpan.FromMilliseconds(waitMs));
        return (await _calls.NextAsync().WaitAsync(TimeSpan.FromMinutes(1))).Answer;
    }

    private Federation Federation() => new("dc1", new WanView(() => _members, () => _roundTrips), _calls, TimeSpan.FromSeconds(7), seed: 1, _time, _log) { MaxStreams = 1 };
}
