using Praetor.Core.Ports;
using Praetor.Tests.Support;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Transport;

/// <summary>A call that waits at a server whose kernel acknowledges, and whose process reads nothing.</summary>
public sealed class SilentServerTests
{
    [Theory]
    [InlineData("")]
    [InlineData("dc1")]
    public async Task A_waiting_call_leaves_a_silent_server_within_ten_seconds(string datacenter)
    {
        var time = new ManualTime();
        var arrived = new TaskCompletionSource();
        var callee = new ScriptedCallee { OnCall = (request, cancellation) => AnswerAsync(request, arrived, cancellation) };
        NodeIdentity caller = new("id-2", "n2", datacenter.Length > 0 ? "dc2" : "dc1", IsServer: datacenter.Length > 0);
        await using RpcPair pair = await RpcPair.StartAsync(new() { Time = time, ClientIdentity = caller }, callee);
        await using var link = new HeldLink(pair.Server.EndPoint, holdsRequests: true);
        ServerAddress to = pair.To with { Address = link.Address, Datacenter = datacenter };
        Task waiting = pair.Client.CallAsync(to, ServerMethod.Http, "wait"u8.ToArray(), TimeSpan.FromMinutes(10), default).AsTask();
        await arrived.Task;
        await pair.Client.CallAsync(to, ServerMethod.Http, default, TimeSpan.FromMinutes(10), default);
        link.Hold();

        time.Advance(TimeSpan.FromSeconds(10));

        await Wire.UntilAsync(() => waiting.IsCompleted);
        Assert.Contains("does not answer a ping", (await Assert.ThrowsAsync<ServerCallException>(() => waiting)).Message);
    }

    [Fact]
    public void A_server_that_answers_its_pings_is_kept()
    {
        var watch = new SilenceWatch();
        watch.Called(100);

        for (int ping = 0; ping < 100; ping++)
        {
            TickUntilPing(watch, 100);
            for (int late = 0; late < 3; late++)
                watch.Tick(100);
            Assert.False(watch.IsOverdue);
            watch.Heard();
        }
    }

    [Fact]
    public void Requests_that_arrived_long_ago_gain_a_silent_server_no_time()
    {
        const int Bytes = 2_000_000;
        var watch = new SilenceWatch();
        watch.Called(Bytes);
        for (int tick = 0; tick < 60; tick++)
        {
            watch.Tick(Bytes);
            watch.Heard();
        }

        Assert.Equal(8, TicksUntilOverdue(watch, Bytes));
    }

    [Fact]
    public void A_ping_behind_a_long_request_gets_the_time_of_a_slow_link()
    {
        const int Bytes = 20 * 64 * 1024;
        var watch = new SilenceWatch();
        watch.Called(Bytes);

        Assert.Equal(20 + 4, TicksUntilOverdue(watch, Bytes));
    }

    private static void TickUntilPing(SilenceWatch watch, int waitingBytes)
    {
        while (!watch.Tick(waitingBytes))
            Assert.False(watch.IsOverdue);
    }

    private static int TicksUntilOverdue(SilenceWatch watch, int waitingBytes)
    {
        int ticks = 0;
        for (; !watch.IsOverdue; ticks++)
            watch.Tick(waitingBytes);
        return ticks;
    }

    private static async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(
        ReadOnlyMemory<byte> request, TaskCompletionSource arrived, CancellationToken cancellation)
    {
        if (request.IsEmpty)
            return request;
        arrived.SetResult();
        await Task.Delay(Timeout.Infinite, cancellation);
        return request;
    }
}
