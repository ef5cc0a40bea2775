using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Routing;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Runtime.Routing;

/// <summary>A client agent whose server is paused: its kernel acknowledges, and its process reads nothing (gossip-raft 8).</summary>
public sealed class SilentRouteTests : IAsyncLifetime
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60), s_pause = TimeSpan.FromSeconds(20);

    private readonly ManualTime _time = new();
    private RpcPair _pair = null!;
    private HeldLink _link = null!;
    private ServerRouter _router = null!;
    private RpcServer? _other;
    private Member[] _members = [];

    public async ValueTask InitializeAsync()
    {
        NodeIdentity client = new("id-9", "c1", "dc1", IsServer: false);
        _pair = await RpcPair.StartAsync(new() { Time = _time, ClientIdentity = client }, Answering("paused"));
        _link = new HeldLink(_pair.Server.EndPoint, holdsRequests: true);
        _members = [ServerAt("id-1", _link.Address)];
        _router = new ServerRouter(new ServerDirectory(() => _members), _pair.Client, TimeSpan.FromSeconds(7), seed: 1, _time);
        await AskAsync(isRead: true);
        _link.Hold();
    }

    public async ValueTask DisposeAsync()
    {
        await _link.DisposeAsync();
        await _pair.DisposeAsync();
        if (_other is not null)
            await _other.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_outlasts_a_pause_of_the_only_server(bool isRead)
    {
        Task<string> call = AskAsync(isRead);
        await PassAsync(s_pause);

        _link.Release();

        Assert.Equal("paused", await call);
    }

    [Fact]
    public async Task A_write_that_begins_late_in_the_pause_of_the_only_server_is_answered()
    {
        Task<string> first = AskAsync(isRead: true);
        await PassAsync(s_pause);
        Task<string> write = AskAsync(isRead: false);
        await PassAsync(s_pause);

        _link.Release();

        Assert.Equal(["paused", "paused"], await Task.WhenAll(first, write));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_outlasts_the_failure_of_the_only_server_in_gossip(bool isRead)
    {
        Task<string> call = AskAsync(isRead);
        await PassAsync(s_pause);
        _members = [_members[0] with { Status = MemberStatus.Failed }];

        _router.OnMember(new MemberChange(MemberChangeKind.Failed, _members[0]));
        _link.Release();

        Assert.Equal("paused", await call);
    }

    [Fact]
    public async Task A_write_outlasts_the_removal_of_its_paused_server()
    {
        Task<string> write = AskAsync(isRead: false);
        await PassAsync(s_pause);
        _members = [_members[0] with { Status = MemberStatus.Left }];

        _router.OnMember(new MemberChange(MemberChangeKind.Left, _members[0]));
        _link.Release();

        Assert.Equal("paused", await write);
    }

    [Fact]
    public async Task A_streamed_write_outlasts_a_pause_and_the_removal_of_its_server()
    {
        TaskCompletionSource arrived = new(), resumed = new();
        var callee = new ScriptedCallee
        {
            OnDuplex = async (body, reply, cancellation) =>
            {
                arrived.SetResult();
                await resumed.Task;
                await body.CopyToAsync(reply, cancellation);
            },
        };
        // Its own clock stands still, so it sends no heartbeat.
        _other = RpcPair.NewServer(new() { Time = new ManualTime(), ServerId = "id-2" }, callee);
        _other.Start(new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 0));
        _members = [ServerAt("id-2", $"{_other.EndPoint}")];
        using MemoryStream value = new([1, 2, 3]), response = new();
        Task write = _router.StreamAsync(ServerMethod.HttpStream, default, value, response, CancellationToken.None);
        await arrived.Task;

        await PassAsync(s_pause);
        _members = [_members[0] with { Status = MemberStatus.Left }];
        _router.OnMember(new MemberChange(MemberChangeKind.Left, _members[0]));
        resumed.SetResult();

        await write;
        Assert.Equal([1, 2, 3], response.ToArray());
    }

    [Fact]
    public async Task A_write_stays_while_reads_and_new_writes_go_to_another_server()
    {
        Task<string> write = AskAsync(isRead: false), read = AskAsync(isRead: true);
        _other = RpcPair.NewServer(new() { Time = _time, ServerId = "id-2" }, Answering("other"));
        _other.Start(new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 0));
        _members = [.. _members, ServerAt("id-2", $"{_other.EndPoint}")];

        await PassAsync(TimeSpan.FromSeconds(8), until: read);
        Assert.Equal("other", await read);
        Assert.Equal("other", await AskAsync(isRead: false));
        await PassAsync(s_pause);
        _link.Release();

        Assert.Equal("paused", await write);
    }

    [Fact]
    public async Task A_write_fails_at_its_own_deadline()
    {
        Task<string> write = AskAsync(isRead: false);
        await PassAsync(s_timeout - TimeSpan.FromSeconds(1));
        Assert.False(write.IsCompleted);

        await PassAsync(TimeSpan.FromSeconds(2));

        Assert.Contains("did not answer in time", (await Assert.ThrowsAsync<IOException>(() => write)).Message, StringComparison.Ordinal);
    }

    private static ScriptedCallee Answering(string name) => new() { OnCall = (_, _) => new(System.Text.Encoding.ASCII.GetBytes(name)) };

    private static Member ServerAt(string id, string address) => new()
    {
        Name = id,
        Addr = address.Split(':')[0],
        Status = MemberStatus.Alive,
        Tags = new SortedList<string, string>(StringComparer.Ordinal)
        {
            ["role"] = "consul",
            ["id"] = id,
            ["port"] = address.Split(':')[1],
            ["vsn"] = "2",
            ["build"] = "1.21.4",
        },
    };

    private async Task<string> AskAsync(bool isRead) => System.Text.Encoding.ASCII.GetString(
        (await _router.AskAsync(ServerMethod.Http, default, isRead, TimeSpan.Zero, s_timeout, CancellationToken.None)).Span);

    /// <summary>Moves the clock. The agent gets a turn after each step, and further small steps until a call has ended.</summary>
    private async Task PassAsync(TimeSpan span, Task? until = null)
    {
        for (TimeSpan passed = TimeSpan.Zero; passed < span && until?.IsCompleted != true; passed += TimeSpan.FromSeconds(1))
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        await Wire.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(until is null ? 0 : 1));
            return until?.IsCompleted != false;
        });
    }
}
