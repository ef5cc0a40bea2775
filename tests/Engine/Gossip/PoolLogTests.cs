using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Gossip;
using Praetor.Tests.Support;

namespace Praetor.Tests.Gossip;

/// <summary>What a pool writes into the log when strangers send packets.</summary>
public sealed class PoolLogTests
{
    private static readonly IPEndPoint s_stranger = new(IPAddress.Parse("192.0.2.1"), 8301);

    [Fact]
    public async Task A_flood_of_packets_causes_one_log_line_per_second_with_a_count()
    {
        var time = new ManualTime();
        var log = new Lines();
        await using GossipLoop loop = Start(time, log);

        for (int i = 0; i < 20_000; i++)
            loop.OnPacket(s_stranger, Ping($"x{i}"));
        Assert.Equal(["Got ping for unexpected node x0 from=192.0.2.1:8301"], log.Read());
        time.Advance(TimeSpan.FromSeconds(1));
        loop.OnPacket(s_stranger, Ping("y"));

        Assert.Equal("Got ping for unexpected node y from=192.0.2.1:8301 (19999 more like this)", log.Read()[^1]);
    }

    [Fact]
    public async Task A_member_name_is_quoted_in_the_log_if_it_could_be_misread()
    {
        var log = new Lines();
        await using GossipLoop loop = Start(new ManualTime(), log);

        loop.OnPacket(s_stranger, Ping("x from=10.0.0.1 \u009b31m"));

        Assert.Equal(["Got ping for unexpected node \"x from=10.0.0.1 \\u009b31m\" from=192.0.2.1:8301"], log.Read());
    }

    [Fact]
    public async Task A_member_name_with_a_line_break_is_refused()
    {
        var log = new Lines();
        await using GossipLoop loop = Start(new ManualTime(), log);

        loop.OnPacket(s_stranger, Ping("x\n2026-01-01T00:00:00.000Z [ERROR] agent: forged"));

        Assert.Empty(log.Read());
    }

    private static GossipLoop Start(TimeProvider time, ILogger log)
    {
        var identity = new GossipIdentity { Pool = PoolKind.Lan, Name = "n1", EndPoint = new IPEndPoint(IPAddress.Loopback, 1), Tags = new SortedList<string, string> { ["dc"] = "dc1" } };
        var loop = new GossipLoop(identity, GossipProfile.Lan, null, 1, time, log);
        loop.Start(new Silence(), new Silence());
        return loop;
    }

    private static byte[] Ping(string target)
    {
        Span<byte> room = stackalloc byte[300];
        var packet = new PacketWriter(room);
        packet.Ping(1, System.Text.Encoding.UTF8.GetBytes(target));
        return room[..packet.Length].ToArray();
    }

    private sealed class Lines : ILogger
    {
        private readonly List<string> _lines = [];

        public string[] Read()
        {
            lock (_lines)
                return [.. _lines];
        }

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            lock (_lines)
                _lines.Add(formatter(state, exception));
        }
    }

    private sealed class Silence : IPackets, IPoolListener
    {
        public int MaxPacketBytes => 1400;

        public bool TrySend(IPEndPoint to, ReadOnlySpan<byte> packet) => true;

        public ValueTask<ReadOnlyMemory<byte>> ExchangeAsync(IPEndPoint to, ReadOnlyMemory<byte> request, TimeSpan timeout, bool isSecret, CancellationToken cancellation) =>
            throw new PacketExchangeException("no way");

        public ValueTask OnMemberAsync(MemberChange change) => ValueTask.CompletedTask;

        public ValueTask OnEventAsync(PoolEvent happened) => ValueTask.CompletedTask;
    }
}
