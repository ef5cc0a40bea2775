using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.State;

namespace Praetor.Runtime.Consensus;

/// <summary>A server as the leader sees it.</summary>
/// <param name="Server">Id, address and whether it votes.</param>
/// <param name="IsLeader">True for the leader.</param>
/// <param name="LastIndex">Last index of its log; 0 if unknown.</param>
/// <param name="SinceContact">Time since its last message to the leader; zero for the leader.</param>
public sealed record RaftServer(ServerMember Server, bool IsLeader, long LastIndex, TimeSpan SinceContact)
{
    /// <summary>
    /// A server that answered the leader within this time is alive and keeps its vote, whatever gossip reports. Otherwise a false report
    /// could shrink the set of voters until the leader acknowledges writes alone.
    /// </summary>
    public static readonly TimeSpan ContactTime = TimeSpan.FromSeconds(1);

    /// <summary>Why it is unhealthy although it answers.</summary>
    public ServerFaults Faults { get; init; }

    /// <summary>How long it has said that it is leaving; otherwise null. Not sent to other servers.</summary>
    public TimeSpan? LeavingFor { get; init; }

    /// <summary>True if it has lost its vote lately. Not sent to other servers.</summary>
    public bool WasVoter { get; init; }
}

/// <summary>The Raft configuration with the leader's knowledge of each server (http-core 10).</summary>
/// <param name="Servers">The servers, in the order of the configuration.</param>
/// <param name="Index">Index of the log entry with this configuration.</param>
public sealed record RaftConfiguration(IReadOnlyList<RaftServer> Servers, long Index)
{
    private const int MinimumServerBytes = 6;

    internal static RaftConfiguration Of(Raft raft, long nowMs)
    {
        var peers = raft.Peers.ToDictionary(static peer => peer.Id);
        return new RaftConfiguration([.. raft.Servers.Servers.Select(server => peers.TryGetValue(server.Id, out PeerView peer)
            ? new RaftServer(server, server.Id == raft.LeaderId, peer.Match, TimeSpan.FromMilliseconds(Math.Max(0, nowMs - peer.LastContactMs)))
            {
                Faults = peer.Faults,
                LeavingFor = peer.LeavingSinceMs is { } sinceMs ? TimeSpan.FromMilliseconds(nowMs - sinceMs) : null,
                WasVoter = raft.WasVoter(server.Id),
            }
            : new RaftServer(server, server.Id == raft.LeaderId, server.Id == raft.Id ? raft.LastIndex : 0, TimeSpan.Zero)
            { Faults = server.Id == raft.Id ? raft.Faults : ServerFaults.None })], raft.ServersIndex);
    }

    internal byte[] Encode()
    {
        using var buffer = new CommandBuffer();
        var writer = new FieldWriter(buffer);
        writer.Int(Index);
        writer.UInt((ulong)Servers.Count + 1);
        foreach (RaftServer server in Servers)
        {
            writer.Text(server.Server.Id);
            writer.Text(server.Server.Address);
            writer.Bool(server.Server.IsVoter);
            writer.Bool(server.IsLeader);
            writer.Int(server.LastIndex);
            writer.Int((long)server.SinceContact.TotalMilliseconds);
        }

        foreach (RaftServer server in Servers)
            writer.Byte((byte)server.Faults);
        return buffer.Span.ToArray();
    }

    /// <summary>Reads what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The bytes are malformed.</exception>
    internal static RaftConfiguration Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        long index = reader.Int();
        var servers = new RaftServer[Math.Max(0, reader.OptionalCount(MinimumServerBytes))];
        for (int i = 0; i < servers.Length; i++)
            servers[i] = new RaftServer(new ServerMember(reader.Text(), reader.Text(), reader.Bool()), reader.Bool(), reader.Int(), TimeSpan.FromMilliseconds(reader.Int()));
        for (int i = 0; i < servers.Length; i++)
            servers[i] = servers[i] with { Faults = (ServerFaults)reader.Byte() };
        return new RaftConfiguration(servers, index);
    }
}
