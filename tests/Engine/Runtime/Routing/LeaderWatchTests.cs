using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;
using Praetor.Tests.Runtime.Cluster;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Runtime.Routing;

/// <summary>An agent leaves a server that has lost its leader (gossip-raft 8).</summary>
public sealed class LeaderWatchTests : IRpcClient, IDisposable
{
    private readonly ManualTime _time = new();
    private readonly ScriptedCalls _requests = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentQueue<(string Server, LeaderQuestion Question)> _asked = new();
    private volatile string _cut = "";

    public void Dispose() => _stopping.Cancel();

    [Fact]
    public async Task A_read_is_repeated_at_a_server_that_has_a_leader()
    {
        ServerRouter router = RouterOf();
        Task<ReadOnlyMemory<byte>> read = AskAsync(router, isRead: true);
        _cut = (await _requests.NextAsync()).To.Id;

        Watch(router);

        (ServerAddress next, TaskCompletionSource<ReadOnlyMemory<byte>> answer) = await NextAsync();
        answer.SetResult(new byte[] { 1 });
        Assert.Equal(1, (await read).Length);
        Assert.NotEqual(_cut, next.Id);
        Assert.DoesNotContain((_cut, LeaderQuestion.Release), _asked);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_write_is_repeated_only_if_its_server_says_that_it_was_not_proposed(bool wasProposed)
    {
        ServerRouter router = RouterOf();
        Task<ReadOnlyMemory<byte>> write = AskAsync(router, isRead: false);
        (ServerAddress first, TaskCompletionSource<ReadOnlyMemory<byte>> answer) = await _requests.NextAsync();
        _cut = first.Id;

        Watch(router);

        await Wire.UntilAsync(() => _asked.Contains((_cut, LeaderQuestion.Release)));
        if (!wasProposed)
        {
            answer.SetException(new ServerErrorException((byte)ServerError.NotLeader, "No cluster leader"));
            (ServerAddress next, answer) = await NextAsync();
            Assert.NotEqual(first, next);
        }

        answer.SetResult(new byte[] { 1 });
        Assert.Equal(1, (await write).Length);
    }

    [Fact]
    public async Task A_streamed_write_stays_at_its_server_and_a_streamed_read_ends()
    {
        ServerRouter router = RouterOf();
        var answered = new TaskCompletionSource();
        _requests.StreamEnd = answered.Task;
        using var archive = new MemoryStream();
        Task write = router.StreamAsync(ServerMethod.HttpStream, default, archive, Stream.Null, CancellationToken.None);
        Task read = router.StreamAsync(ServerMethod.HttpStream, default, Stream.Null, Stream.Null, CancellationToken.None);
        _cut = _requests.Streams[0].Id;

        Watch(router);

        await Assert.ThrowsAsync<ServerGoneException>(() => read);
        await Wire.UntilAsync(() => _asked.Contains((_cut, LeaderQuestion.Release)));
        answered.SetResult();
        await write;
    }

    [Fact]
    public async Task A_shuffle_does_not_lead_to_a_server_without_a_leader()
    {
        ServerRouter router = RouterOf();
        _cut = router.Living()[1].Id;
        Watch(router);

        await Wire.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromMinutes(5));
            Assert.NotEqual(_cut, router.Living()[0].Id);
            return _asked.Contains((_cut, LeaderQuestion.Now))
                && _asked.Where(static each => each.Question == LeaderQuestion.Watch).Distinct().Count() == 2;
        });
    }

    ValueTask<ReadOnlyMemory<byte>> IRpcClient.CallAsync(
        ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation)
    {
        var question = (LeaderQuestion)request.Span[0];
        _asked.Enqueue((to.Id, question));
        if (question == LeaderQuestion.Watch && to.Id != _cut)
            return new(new TaskCompletionSource<ReadOnlyMemory<byte>>().Task.WaitAsync(cancellation));
        var answer = new ArrayBufferWriter<byte>();
        long silenceMs = to.Id == _cut ? 1000 : 0;
        LeaderContact.Of("leader", silenceMs, silenceMs).Write(new FieldWriter(answer));
        return new(answer.WrittenMemory);
    }

    void IRpcClient.Send(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message, ReadOnlySpan<ReadOnlyMemory<byte>> rest) =>
        throw new NotSupportedException();

    void IRpcClient.SendAhead(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message) => throw new NotSupportedException();

    Task IRpcClient.SendStreamAsync(
        ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream? reply, CancellationToken cancellation) =>
        throw new NotSupportedException();

    private static Task<ReadOnlyMemory<byte>> AskAsync(ServerRouter router, bool isRead) =>
        router.AskAsync(ServerMethod.Http, default, isRead, TimeSpan.Zero, TimeSpan.FromSeconds(60), CancellationToken.None).AsTask();

    private void Watch(ServerRouter router) =>
        _ = new LeaderWatch(router, this, _time, NullLogger.Instance).RunAsync(_stopping.Token);

    /// <summary>The next request, after the pause before it.</summary>
    private async Task<(ServerAddress To, TaskCompletionSource<ReadOnlyMemory<byte>> Answer)> NextAsync()
    {
        var next = _requests.NextAsync();
        await Wire.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(25));
            return next.IsCompleted;
        });
        return await next;
    }

    private ServerRouter RouterOf()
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
            },
        })];
        return new ServerRouter(new ServerDirectory(() => members), _requests, TimeSpan.FromDays(1), seed: 1, _time);
    }
}
