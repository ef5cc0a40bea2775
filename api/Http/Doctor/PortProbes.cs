using System.Net;
using System.Net.Sockets;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Runtime.Routing;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Doctor;

/// <summary>
/// Tries whether the gossip ports of living members take TCP connections. Gossip itself shows only UDP. All callers share one round, and
/// its result for a while. Thread-safe.
/// </summary>
/// <param name="ownName">Node name of this agent.</param>
/// <param name="source">The address that this agent's connections come from; null for any.</param>
/// <param name="gauges">The deadline, and how long a result holds.</param>
/// <param name="time">Clock.</param>
internal sealed class PortProbes(string ownName, IPAddress? source, DoctorGauges gauges, TimeProvider time)
{
    /// <summary>Of servers, and again of client agents. A firewall rarely spares all of so many.</summary>
    internal const int MaxOfRole = 32;

    private readonly Lock _gate = new();
    private Task<List<Member>>? _round;
    private long _begun;

    /// <summary>Returns the tried members whose port is closed or silent.</summary>
    /// <param name="members">The pool, sorted by name.</param>
    public Task<List<Member>> ClosedAsync(List<Member> members)
    {
        lock (_gate)
        {
            if (_round is null || (_round.IsCompleted && time.GetElapsedTime(_begun) >= gauges.PortsKept))
                (_begun, _round) = (time.GetTimestamp(), Task.Run(() => RunAsync(Choose(members, ownName))));
            return _round;
        }
    }

    /// <summary>The members that follow this one by name. They stay the same, so that findings do not flap.</summary>
    internal static List<Member> Choose(List<Member> members, string ownName)
    {
        int own = members.FindIndex(member => member.Name == ownName);
        Member[] others = [.. members.Skip(own + 1).Concat(members.Take(own)).Where(static member => member.Status == MemberStatus.Alive)];
        return [.. others.Where(static member => DatacenterServer.Of(member) is not null).Take(MaxOfRole),
            .. others.Where(static member => DatacenterServer.Of(member) is null).Take(MaxOfRole)];
    }

    private async Task<List<Member>> RunAsync(List<Member> chosen)
    {
        Member?[] closed = await Task.WhenAll(chosen.Select(TryAsync)).ConfigureAwait(false);
        return [.. closed.OfType<Member>()];
    }

    /// <summary>Returns the member if its port is closed.</summary>
    private async Task<Member?> TryAsync(Member member)
    {
        if (!GoAddress.TryParse(member.Addr, out IPAddress? address) || member.Port is <= 0 or > IPEndPoint.MaxPort)
            return null;
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (source?.AddressFamily == address.AddressFamily)
                BoundSocket.SetSource(socket, source);
            Task connected = socket.ConnectAsync(new IPEndPoint(address, member.Port));
            await connected.WithinAsync(gauges.PortPatience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // On a busy machine the timer may come before the news of a connection, so the kernel has the last word.
            bool isOpen = connected.IsCompleted ? connected.IsCompletedSuccessfully : socket.Poll(0, SelectMode.SelectWrite);
            socket.Close();
            await connected.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return isOpen ? null : member;
        }
        catch (SocketException)
        {
            // A lack of sockets here says nothing about the other agent.
            return null;
        }
    }
}
