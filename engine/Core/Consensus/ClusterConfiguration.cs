using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Core.Consensus;

/// <summary>A server of the Raft configuration, identified by its id, never by its address.</summary>
/// <param name="Id">Node id.</param>
/// <param name="Address">host:port of its RPC listener; may change between restarts.</param>
/// <param name="IsVoter">True if it counts for majorities.</param>
public sealed record ServerMember([Field(1)] string Id, [Field(2)] string Address, [Field(3)] bool IsVoter);

/// <summary>A Raft configuration: the servers of a datacenter. Immutable.</summary>
public sealed record ClusterConfiguration(IReadOnlyList<ServerMember> Servers)
{
    /// <summary>No servers: the log has no configuration yet.</summary>
    public static readonly ClusterConfiguration Empty = new([]);

    private readonly ServerMember[] _servers = [.. Servers];

    /// <summary>The servers.</summary>
    public IReadOnlyList<ServerMember> Servers { get => _servers; init => _servers = [.. value]; }

    /// <summary>Id of the cluster, created at its bootstrap. Empty in configurations written by a release without cluster ids.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary>Number of voters.</summary>
    public int VoterCount
    {
        get
        {
            // No LINQ, here and below: this runs several times for every batch of writes.
            int voters = 0;
            foreach (ServerMember server in _servers)
                voters += server.IsVoter ? 1 : 0;
            return voters;
        }
    }

    /// <summary>Number of votes that make a majority.</summary>
    public int Majority => (VoterCount / 2) + 1;

    /// <summary>True if the id belongs to a voter.</summary>
    public bool IsVoter(string id) => Find(id) is { IsVoter: true };

    /// <summary>True if this server votes, and no other does.</summary>
    public bool IsOnlyVoter(string id) => VoterCount == 1 && IsVoter(id);

    /// <summary>True if the id belongs to a server, voter or not.</summary>
    public bool Contains(string id) => Find(id) is not null;

    /// <summary>The server with this id; null if there is none.</summary>
    public ServerMember? Find(string id)
    {
        foreach (ServerMember server in _servers)
        {
            if (server.Id == id)
                return server;
        }

        return null;
    }

    /// <summary>This configuration without a server.</summary>
    public ClusterConfiguration Without(string id) => this with { Servers = [.. Servers.Where(server => server.Id != id)] };

    /// <summary>This configuration with a server added or changed.</summary>
    public ClusterConfiguration With(ServerMember changed) => Contains(changed.Id)
        ? this with { Servers = [.. Servers.Select(server => server.Id == changed.Id ? changed : server)] }
        : this with { Servers = [.. Servers, changed] };

    /// <summary>
    /// This configuration when it follows <paramref name="before"/> in the log. It keeps the cluster id if a stored entry
    /// has none.
    /// </summary>
    public ClusterConfiguration After(ClusterConfiguration before) => ClusterId.Length > 0 || before.ClusterId.Length == 0 ? this : this with { ClusterId = before.ClusterId };

    /// <summary>
    /// The configuration of the surviving servers after a lost majority. They stay the same cluster. If none of them was a member, they
    /// started from a copy of the data, and the original cluster may still exist. They then get a new cluster id, so that the two never
    /// merge. All survivors derive the same one.
    /// </summary>
    public ClusterConfiguration TakenOverBy(IReadOnlyList<ServerMember> survivors)
    {
        if (ClusterId.Length == 0 || survivors.Any(server => Contains(server.Id)))
            return this with { Servers = survivors };
        string origin = string.Join('\n', survivors.Select(static server => server.Id).Order(StringComparer.Ordinal).Prepend(ClusterId));
        return new ClusterConfiguration(survivors) { ClusterId = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(origin)).AsSpan(0, 16)).ToString() };
    }

    /// <summary>
    /// True if a server belongs to another cluster. Two logs that started separately may hold different entries with the same index and
    /// term, so Raft cannot tell them apart. No message of such a server may reach Raft. If either side has no cluster id yet, only servers
    /// of this configuration are trusted. A server without a configuration belongs to no cluster and can join any.
    /// </summary>
    public bool IsForeign(string serverId, string clusterId)
    {
        if (Servers.Count == 0)
            return false;
        return clusterId.Length > 0 && ClusterId.Length > 0 ? clusterId != ClusterId : !Contains(serverId);
    }

    /// <summary>
    /// True if the voters of the two configurations differ by at most one server. Any majority of one then overlaps with any majority of
    /// the other (Raft thesis 4.1).
    /// </summary>
    public bool IsOneStepFrom(ClusterConfiguration other)
    {
        int changed = Servers.Count(server => server.IsVoter != other.IsVoter(server.Id))
            + other.Servers.Count(server => server.IsVoter && !Contains(server.Id));
        return changed <= 1;
    }

    /// <summary>Encodes the configuration for log and snapshots.</summary>
    public byte[] Encode()
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new FieldWriter(buffer);
        writer.UInt((ulong)Servers.Count + 1);
        foreach (ServerMember server in Servers)
        {
            writer.Text(server.Id);
            writer.Text(server.Address);
            writer.Bool(server.IsVoter);
        }

        // Releases without cluster ids ignore the bytes after the servers.
        if (ClusterId.Length > 0)
            writer.Text(ClusterId);
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Reads what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The bytes are malformed.</exception>
    public static ClusterConfiguration Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        int count = reader.OptionalCount(3);
        var servers = new List<ServerMember>(Math.Max(count, 0));
        for (int i = 0; i < count; i++)
            servers.Add(new ServerMember(reader.Text(), reader.Text(), reader.Bool()));
        return new ClusterConfiguration(servers) { ClusterId = reader.AtEnd ? "" : reader.Text() };
    }
}
