using System.Net;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Gossip.Coordinates;

namespace Praetor.Core.Gossip;

/// <summary>State of a member in the failure detector (SWIM, section 4). Wire format: existing values never change.</summary>
internal enum SwimState : byte
{
    Alive = 0,
    Suspect = 1,
    Dead = 2,
    Left = 3,
}

/// <summary>A member's data about itself: everything in an alive message except the incarnation.</summary>
internal sealed class PeerFacts(IPEndPoint endPoint, byte[] meta)
{
    private SortedList<string, string>? _tags;
    private byte[]? _encoded;

    public IPEndPoint EndPoint { get; } = endPoint;

    public byte[] Meta { get; } = meta;

    /// <summary>The tags; empty if they are malformed. Decoded on first use.</summary>
    public SortedList<string, string> Tags => _tags ??= TagCodec.Decode(Meta);

    /// <summary>Address, port and tags as an exchange carries them. Encoded on first use.</summary>
    public byte[] Encoded => _encoded ??= PoolExchange.EncodeFacts(this);

    /// <summary>The node id; empty if missing.</summary>
    public string Id => Tags.GetValueOrDefault("id", "");

    public bool IsServer => Tags.GetValueOrDefault("role") == "consul";
}

/// <summary>The node that had a name until it failed and another one took it.</summary>
/// <param name="Facts">Its id and address.</param>
/// <param name="Incarnation">The incarnation that has failed.</param>
/// <param name="UntilUs">Time until which it gets the name back.</param>
internal sealed record FormerOwner(PeerFacts Facts, ulong Incarnation, long UntilUs);

/// <summary>A known member. Mutable; owned by its pool.</summary>
internal sealed class Peer(string name, PeerFacts facts)
{
    private Member? _member;

    public string Name { get; } = name;

    public byte[] NameBytes { get; } = Encoding.UTF8.GetBytes(name);

    public PeerFacts Facts { get; private set; } = facts;

    public IPEndPoint EndPoint => Facts.EndPoint;

    /// <summary>Incarnation, a <see cref="SerialNumber"/> that only the member itself raises.</summary>
    public ulong Incarnation { get; set; }

    public SwimState State { get; set; } = SwimState.Dead;

    /// <summary>Time of the last change of <see cref="State"/>.</summary>
    public long StateSinceUs { get; set; }

    /// <summary>Time at which it last answered a probe of this node.</summary>
    public long AnsweredUs { get; set; }

    public Suspicion? Suspicion { get; set; }

    /// <summary>Status for operators.</summary>
    public MemberStatus Status { get; private set; }

    /// <summary>Time at which it failed or left.</summary>
    public long GoneSinceUs { get; private set; }

    /// <summary>Logical time of its newest intent.</summary>
    public ulong IntentTime { get; set; }

    /// <summary>Its coordinate, as of the last probe from this node.</summary>
    public Coordinate? Coordinate { get; set; }

    /// <summary>True if it must be removed as soon as it has failed or left.</summary>
    public bool Prune { get; set; }

    /// <summary>The last node that was refused this name. It gets a notice when the name becomes free.</summary>
    public PeerFacts? Heir { get; set; }

    /// <summary>Name of the last stranger that has answered at its address.</summary>
    public string? Stranger { get; set; }

    public FormerOwner? Former { get; set; }

    /// <summary>True if it has a place in the <see cref="ProbeOrder"/>.</summary>
    public bool IsInProbeOrder { get; set; }

    public bool IsUp => State is SwimState.Alive or SwimState.Suspect;

    /// <inheritdoc cref="PeerFacts.Tags"/>
    public SortedList<string, string> Tags => Facts.Tags;

    /// <inheritdoc cref="PeerFacts.Id"/>
    public string Id => Facts.Id;

    /// <summary>This member as an immutable object, which is reused until something changes.</summary>
    public Member Snapshot() => _member ??= new Member
    {
        Name = Name,
        Addr = EndPoint.Address.ToString(),
        Port = EndPoint.Port,
        Tags = Tags,
        Status = Status,
    };

    /// <summary>This member as an exchange carries it.</summary>
    public PeerState ToState() => new(NameBytes, Incarnation, State, Status, IntentTime, Facts);

    public void SetFacts(PeerFacts facts)
    {
        Facts = facts;
        _member = null;
    }

    public void SetStatus(MemberStatus status, long nowUs)
    {
        Status = status;
        GoneSinceUs = status is MemberStatus.Failed or MemberStatus.Left ? nowUs : 0;
        _member = null;
    }
}

/// <summary>Encodes tags as metadata of a member, at most <see cref="MaxBytes"/> long (gossip-raft 1.1).</summary>
public static class TagCodec
{
    public const int MaxBytes = 512;

    private const byte Version = 1;

    public static byte[] Encode(IReadOnlyDictionary<string, string> tags)
    {
        var bytes = new System.Buffers.ArrayBufferWriter<byte>(MaxBytes);
        var writer = new FieldWriter(bytes);
        writer.Byte(Version);
        writer.TextMap(tags);
        return bytes.WrittenSpan.ToArray();
    }

    public static SortedList<string, string> Decode(ReadOnlySpan<byte> meta)
    {
        try
        {
            var reader = new FieldReader(meta);
            if (reader.Byte() == Version && reader.TextMap() is { } tags && reader.AtEnd)
                return tags;
        }
        catch (InvalidDataException)
        {
            // A member with malformed tags counts as one without tags.
        }

        return new SortedList<string, string>(StringComparer.Ordinal);
    }
}
