using System.Buffers.Binary;
using System.Net;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Gossip;

/// <summary>
/// Tells a member the time of day, in Unix milliseconds. It uses the gossip port, because a wrong clock may make certificates fail.
/// </summary>
public static class ClockExchange
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns the time of a member; null if it does not tell it.</summary>
    public static async Task<DateTimeOffset?> AskAsync(IPackets packets, Member member, CancellationToken cancellation)
    {
        byte[] request = [PoolExchange.Version, (byte)ExchangeKind.Clock];
        try
        {
            var to = new IPEndPoint(GoAddress.Parse(member.Addr), member.Port);
            return Read((await packets.ExchangeAsync(to, request, s_timeout, isSecret: false, cancellation).ConfigureAwait(false)).Span);
        }
        catch (PacketExchangeException)
        {
            return null;
        }
    }

    internal static byte[] Answer(DateTimeOffset now)
    {
        byte[] answer = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(answer, now.ToUnixTimeMilliseconds());
        return answer;
    }

    private static DateTimeOffset? Read(ReadOnlySpan<byte> answer) =>
        BinaryPrimitives.TryReadInt64LittleEndian(answer, out long ms) && ms >= 0 && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(ms)
            : null;
}
