using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Ports;
using Praetor.Tests.Support;
using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Transport;

/// <summary>Long requests and answers on a slow link: their deadlines, and the short calls beside them.</summary>
public sealed class SlowLinkTests
{
    private const int Megabyte = 1 << 20;

    private static readonly TimeSpan s_timeout = TimeSpan.FromHours(1);
    private static readonly TimeSpan s_stillness = TimeSpan.FromSeconds(60);
    private static readonly byte[] s_long = RandomBytes(24 * Megabyte);

    private enum Wanted : byte
    {
        Length,
        LongAnswer,
        Nothing,
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_short_call_passes_a_long_one(bool isRequest)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "other kernels queue more");
        await using Way way = await Way.OpenAsync(holdsRequests: isRequest);
        Task<byte[]> large = way.CallAsync(isRequest ? s_long : [(byte)Wanted.LongAnswer]);
        await way.Link.PassAsync(Megabyte);

        Task<byte[]> small = way.CallAsync([(byte)Wanted.Length]);
        await way.Link.PassAsync(Megabyte);

        await Wire.UntilAsync(() => small.IsCompletedSuccessfully);
        Assert.False(large.IsCompleted);
        way.Link.Release();
        byte[] answer = await large;
        Assert.True(answer.AsSpan().SequenceEqual(isRequest ? BitConverter.GetBytes(s_long.Length) : s_long));
    }

    [Fact]
    public async Task An_answer_that_still_arrives_outlasts_its_timeout()
    {
        await using Way way = await Way.OpenAsync(holdsRequests: false);
        Task<byte[]> large = way.CallAsync([(byte)Wanted.LongAnswer]);
        await way.ReceiveUntilDueAsync();

        way.Time.Advance(s_stillness / 2);
        way.Link.Release();

        Assert.Equal(s_long.Length, (await large).Length);
    }

    [Fact]
    public async Task A_request_that_still_leaves_outlasts_its_timeout()
    {
        await using Way way = await Way.OpenAsync(holdsRequests: true);
        Task<byte[]> large = way.CallAsync(s_long);
        await way.Link.PassAsync(Megabyte);
        way.Time.Advance(s_timeout - TimeSpan.FromSeconds(1));
        await way.Link.PassAsync(6 * Megabyte);

        way.Time.Advance(s_stillness / 2);
        way.Link.Release();

        Assert.Equal(s_long.Length, BitConverter.ToInt32(await large));
    }

    [Fact]
    public async Task An_answer_that_has_stopped_is_given_up()
    {
        await using Way way = await Way.OpenAsync(holdsRequests: false);
        Task large = way.CallAsync([(byte)Wanted.LongAnswer]);
        await way.ReceiveUntilDueAsync();

        // Bytes that have passed the link may still be read during the first steps.
        await Wire.UntilAsync(() =>
        {
            way.Time.Advance(s_stillness);
            return large.IsCompleted;
        });

        Assert.True((await Assert.ThrowsAsync<ServerCallException>(() => large)).MayHaveRun);
    }

    [Fact]
    public async Task Long_answers_on_a_fast_link_prolong_no_other_call()
    {
        await using Way way = await Way.OpenAsync(holdsRequests: false);
        way.Link.Release();
        Task unanswered = way.CallAsync([(byte)Wanted.Nothing]);
        way.Time.Advance(s_timeout - TimeSpan.FromSeconds(1));
        await way.CallAsync([(byte)Wanted.LongAnswer]);

        way.Time.Advance(TimeSpan.FromSeconds(2));

        await Wire.UntilAsync(() => unanswered.IsFaulted);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_rest_of_a_cancelled_call_is_not_sent(bool isRequest)
    {
        await using Way way = await Way.OpenAsync(holdsRequests: isRequest);
        byte[] request = isRequest ? s_long : [(byte)Wanted.LongAnswer];
        using var caller = new CancellationTokenSource();
        Task cancelled = way.CallAsync(request, cancellation: caller.Token);
        await way.Link.PassAsync(Megabyte);

        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Task<byte[]> next = way.CallAsync(request);
        if (!isRequest)
            await Wire.UntilAsync(() => way.LongAnswers == 2);
        way.Link.Release();

        byte[] answer = await next;
        Assert.True(answer.AsSpan().SequenceEqual(isRequest ? BitConverter.GetBytes(s_long.Length) : s_long));
        Assert.InRange(way.Link.PassedBytes, s_long.Length, s_long.Length * 3 / 2);
    }

    [Fact]
    public async Task The_end_of_a_stream_does_not_pass_a_long_answer()
    {
        await using Way way = await Way.OpenAsync(holdsRequests: false);
        Task large = way.CallAsync([(byte)Wanted.LongAnswer]);
        await way.Link.PassAsync(Megabyte);

        Task ended = way.CallAsync([], receiver: static (_, _) => { });
        await way.Link.PassAsync(8 * Megabyte);

        Assert.False(ended.IsCompleted);
        way.Link.Release();
        await Task.WhenAll(large, ended);
    }

    [Fact]
    public async Task A_connection_is_not_idle_while_a_long_answer_leaves()
    {
        await using Way way = await Way.OpenAsync(holdsRequests: false);
        Task<byte[]> large = way.CallAsync([(byte)Wanted.LongAnswer]);
        await way.Link.PassAsync(Megabyte);

        for (int step = 0; step < 2; step++)
        {
            way.ServerTime.Advance(TimeSpan.FromSeconds(100));
            await way.Link.PassAsync(6 * Megabyte);
        }

        Assert.Equal(0, way.Server.Drops[RpcDrop.Idle]);
        way.Link.Release();
        await large;
    }

    [Fact]
    public void The_longest_frame_may_arrive_at_64_kilobits_a_second()
    {
        var arriving = new ArrivingFrame(new ByteBudget(32 * Megabyte));
        for (int here = 1; here < 32 * Megabyte; here += 40_000)
        {
            Assert.True(arriving.TryGrow(32 * Megabyte, here));
            Assert.False(arriving.IsStalled());
        }
    }

    [Fact]
    public void Short_frames_between_its_pieces_are_progress_of_a_long_frame()
    {
        var arriving = new ArrivingFrame(new ByteBudget(Megabyte));
        arriving.TryGrow(Megabyte, 1000);
        arriving.IsStalled();

        arriving.TryGrow(Megabyte, 1000, bytesBetween: 40_000);

        Assert.False(arriving.IsStalled());
    }

    [Fact]
    public void A_frame_does_not_stall_while_the_server_reads_nothing()
    {
        var arriving = new ArrivingFrame(new ByteBudget(Megabyte));
        arriving.TryGrow(Megabyte, 1000);

        bool[] stalls = [arriving.IsStalled(), arriving.IsStalled(isPaused: true), arriving.IsStalled(), arriving.IsStalled()];

        Assert.Equal([false, false, false, true], stalls);
    }

    private static byte[] RandomBytes(int length)
    {
        byte[] bytes = new byte[length];
        new Random(1).NextBytes(bytes);
        bytes[0] = (byte)Wanted.Length;
        return bytes;
    }

    /// <summary>A client and a server, each with its own clock, and a link between them.</summary>
    private sealed class Way : IAsyncDisposable
    {
        private readonly RpcClient _client;
        private int _longAnswers;

        private Way(bool holdsRequests)
        {
            // A held link must not end the connection, however slow the machine is.
            var options = new RpcOptions { UnacknowledgedTimeout = s_stillness, MaxUnsentBytesPerAddress = 128 * Megabyte };
            options = options with { SilenceTick = s_timeout };
            var callee = new ScriptedCallee { OnCall = AnswerAsync, OnOpenCall = static (_, _) => default };
            Server = RpcPair.NewServer(new() { Server = options, Time = ServerTime }, callee);
            Server.Start(new IPEndPoint(IPAddress.Loopback, 0));
            Link = new HeldLink(Server.EndPoint, holdsRequests);
            _client = new RpcClient(new NodeIdentity("id-2", "n2", "dc1", IsServer: true), options, null, Time, NullLogger.Instance);
        }

        public ManualTime Time { get; } = new();

        public ManualTime ServerTime { get; } = new();

        public RpcServer Server { get; }

        public HeldLink Link { get; }

        public int LongAnswers => Volatile.Read(ref _longAnswers);

        private ServerAddress To => new("id-1", Link.Address);

        /// <summary>Connects, and then holds the link.</summary>
        public static async Task<Way> OpenAsync(bool holdsRequests)
        {
            var way = new Way(holdsRequests);
            await way.CallAsync([(byte)Wanted.Length]);
            way.Link.Hold();
            return way;
        }

        public async Task<byte[]> CallAsync(byte[] request, PartReceiver? receiver = null, CancellationToken cancellation = default) =>
            (await _client.CallAsync(To, ServerMethod.Http, request, receiver, s_timeout, cancellation)).ToArray();

        /// <summary>Lets a long answer move until a second before the timeout.</summary>
        public async Task ReceiveUntilDueAsync()
        {
            await Link.PassAsync(8 * Megabyte);
            Time.Advance(s_timeout - TimeSpan.FromSeconds(1));
            await Link.PassAsync(Megabyte);
            await Wire.UntilAsync(() => _client.IsReceiving(To));
        }

        public async ValueTask DisposeAsync()
        {
            await _client.DisposeAsync();
            await Link.DisposeAsync();
            await Server.DisposeAsync();
        }

        private async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
        {
            var wanted = (Wanted)request.Span[0];
            if (wanted == Wanted.Nothing)
                await Task.Delay(Timeout.Infinite, cancellation);
            if (wanted != Wanted.LongAnswer)
                return BitConverter.GetBytes(request.Length);
            Interlocked.Increment(ref _longAnswers);
            return s_long;
        }
    }
}
