using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Dns.Sockets;

/// <summary>The loops of an address: they start when needed, and each has its socket.</summary>
public sealed class UdpLoopsTests : IDisposable
{
    private readonly ConcurrentQueue<Socket> _sockets = new();
    private readonly UdpClient _client = new(AddressFamily.InterNetwork);
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(1));
    private IPEndPoint _place = null!;

    [Slow]
    [Fact]
    public async Task One_question_at_a_time_needs_one_loop()
    {
        await using UdpLoops loops = Start("127.0.0.1", 32);

        for (int i = 0; i < 2 * SocketPolicy.UdpBacklog; i++)
            await AskAsync();

        Assert.Single(_sockets);
    }

    [Fact]
    public async Task A_loop_that_falls_behind_starts_another()
    {
        var grown = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        // Each question causes the next, so the queue never gets shorter.
        await using UdpLoops loops = Start("127.0.0.1", 2, () => _ = _sockets.Count > 1 ? grown.TrySetResult() : _client.Send([0]) > 0);

        for (int i = 0; i < SocketPolicy.UdpBatch; i++)
            await _client.SendAsync(new byte[1], _limit.Token);

        await grown.Task.WaitAsync(_limit.Token);
    }

    [Slow]
    [Theory]
    [InlineData("127.0.0.1", 1)]
    [InlineData("127.0.0.1", 3)]
    [InlineData("127.0.0.1", 32)]
    [InlineData("0.0.0.0", 3)]
    public async Task One_source_port_reaches_the_sockets_of_all_loops(string address, int count)
    {
        await using UdpLoops loops = Start(address, count);
        for (int i = 0; i < count + 2; i++)
            loops.Grow();

        HashSet<int> answering = [];
        for (int i = 0; i < 50 * count; i++)
            answering.Add(await AskAsync());

        Assert.Equal((count, count), (answering.Count, _sockets.Distinct().Count()));
    }

    [Fact]
    public async Task Another_agent_gets_the_port_only_after_the_end_of_all_loops()
    {
        await using (UdpLoops loops = Start("127.0.0.1", 2))
        {
            loops.Grow();
            Assert.Throws<SocketException>(() => BoundSockets.Bind(_place));
        }

        Assert.All(_sockets, static socket => Assert.True(socket.SafeHandle.IsClosed));
    }

    public void Dispose()
    {
        _client.Dispose();
        _limit.Dispose();
    }

    /// <summary>Each loop answers with its number.</summary>
    private UdpLoops Start(string address, int maxLoops, Action? onQuestion = null)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Linux only");
        Socket first = BoundSocket.Open(new IPEndPoint(IPAddress.Parse(address), 0), SocketType.Dgram);
        _place = (IPEndPoint)BoundSocket.PlaceOf(first);
        _client.Connect(BoundSocket.IsWildcard(_place.Address) ? IPAddress.Parse("127.0.0.9") : _place.Address, _place.Port);
        return new UdpLoops(first, maxLoops, socket =>
        {
            byte number = (byte)_sockets.Count;
            _sockets.Enqueue(socket);
            var loop = UdpLoop.Create(socket, null, null!, new RequestLog(NullLogger.Instance, TimeProvider.System));
            loop.Shortcut = (_, _, reply) =>
            {
                onQuestion?.Invoke();
                reply[0] = number;
                return 1;
            };
            return loop;
        });
    }

    private async Task<int> AskAsync()
    {
        await _client.SendAsync(new byte[1], _limit.Token);
        return (await _client.ReceiveAsync(_limit.Token)).Buffer[0];
    }
}
