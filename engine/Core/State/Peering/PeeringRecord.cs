using Praetor.Core.Codec;

namespace Praetor.Core.State.Peering;

/// <summary>The stored states of a peering (datacenters 6.2). Stored on disk: existing values never change.</summary>
public enum PeeringState : byte
{
    /// <summary>A token was generated, or a token was given and its secret is not exchanged yet.</summary>
    Pending = 1,

    /// <summary>The dialer has the secret for streams.</summary>
    Establishing = 2,

    /// <summary>Deleted here. The leader removes the imports, and then the record.</summary>
    Deleting = 3,

    /// <summary>The peer has deleted it.</summary>
    Terminated = 4,
}

/// <summary>The link to another cluster (mesh 10). The acceptor generated the token, and the dialer was given it. Immutable.</summary>
public sealed record PeeringRecord
{
    private const byte Format = 1;

    /// <summary>A UUID. It differs from that of a former peering of this name.</summary>
    public required string Id { get; init; }

    /// <summary>What this cluster calls the peer, in lower case.</summary>
    public required string Name { get; init; }

    /// <summary>The stored state. Only the leader knows whether a stream is up.</summary>
    public PeeringState State { get; init; } = PeeringState.Pending;

    /// <summary>User metadata. Optional.</summary>
    public IReadOnlyDictionary<string, string>? Meta { get; init; }

    /// <summary>On the dialer, the id of the acceptor's record; otherwise empty.</summary>
    public string PeerId { get; init; } = "";

    /// <summary>On the dialer, addresses that an operator put into the token. They replace those of <see cref="Remote"/>.</summary>
    public IReadOnlyList<string> ManualAddresses { get; init; } = [];

    /// <summary>What the peer has said about itself.</summary>
    public PeerFacts Remote { get; init; } = new();

    /// <summary>True if the peer was the first to claim its trust domain. Later ones need its roots for mesh traffic.</summary>
    public bool OwnsTrustDomain { get; init; }

    /// <summary>
    /// True if its trust domain belongs to another cluster, which lacks one of these roots. Release 0.2 trusts all roots of a peer with
    /// a trust domain. So such a peer is stored without one: the name stands before its roots instead.
    /// </summary>
    public bool HasForeignRoots { get; init; }

    /// <summary>Never shown or logged.</summary>
    public PeeringSecrets Secrets { get; init; } = new();

    /// <summary>The last contact, while the stream is lost; otherwise null.</summary>
    public DateTimeOffset? LostAt { get; init; }

    /// <summary>True if the stream is lost for so long that all imported instances are critical.</summary>
    public bool IsExpired { get; init; }

    /// <summary>Time of the deletion; null before.</summary>
    public DateTimeOffset? DeletedAt { get; init; }

    /// <summary>Index of the first write.</summary>
    public long CreateIndex { get; init; }

    /// <summary>Index of the last change.</summary>
    public long ModifyIndex { get; init; }

    /// <summary>True if this cluster opens the stream.</summary>
    public bool IsDialer => PeerId.Length > 0;

    /// <summary>True if one of the two sides has deleted it.</summary>
    public bool HasEnded => State is PeeringState.Deleting or PeeringState.Terminated;

    /// <summary>The same peering after its end: without secrets, and without trust in the peer.</summary>
    public PeeringRecord Ended(PeeringState state) => this with
    {
        State = state,
        Secrets = new(),
        Remote = Remote with { Roots = [], Services = [] },
        OwnsTrustDomain = false,
        HasForeignRoots = false,
    };

    internal void Write(FieldWriter to)
    {
        to.Byte(Format);
        to.Text(Id);
        to.Text(Name);
        to.Byte((byte)State);
        to.TextMap(Meta);
        to.Text(PeerId);
        to.TextList(ManualAddresses);
        (HasForeignRoots ? Remote with { TrustDomain = "", Roots = [Remote.TrustDomain, .. Remote.Roots] } : Remote).Write(to);
        to.Bool(OwnsTrustDomain);
        to.Text(Secrets.Establishment);
        to.Text(Secrets.Pending);
        to.Text(Secrets.Active);
        WriteTime(to, LostAt);
        to.Bool(IsExpired);
        WriteTime(to, DeletedAt);
        to.Int(CreateIndex);
        to.Int(ModifyIndex);
    }

    internal static PeeringRecord Read(ref FieldReader from)
    {
        from.Version(Format);
        var stored = new PeeringRecord
        {
            Id = from.Text(),
            Name = from.Text(),
            State = (PeeringState)from.Byte(),
            Meta = from.TextMap(),
            PeerId = from.Text(),
            ManualAddresses = from.TextList() ?? [],
            Remote = PeerFacts.Read(ref from),
            OwnsTrustDomain = from.Bool(),
            Secrets = new PeeringSecrets(from.Text(), from.Text(), from.Text()),
            LostAt = ReadTime(ref from),
            IsExpired = from.Bool(),
            DeletedAt = ReadTime(ref from),
            CreateIndex = from.Index(),
            ModifyIndex = from.Index(),
        };
        // No certificate looks like a host name.
        return stored.Remote is { TrustDomain: "", Roots: [string name, _, ..] roots } && ImportRules.IsHostName(name)
            ? stored with { Remote = stored.Remote with { TrustDomain = name, Roots = [.. roots.Skip(1)] }, HasForeignRoots = true }
            : stored;
    }

    /// <summary>Writes an optional time.</summary>
    public static void WriteTime(FieldWriter to, DateTimeOffset? time) => to.OptionalInt(time?.UtcTicks);

    /// <summary>Reads what <see cref="WriteTime"/> wrote.</summary>
    public static DateTimeOffset? ReadTime(ref FieldReader from) =>
        from.OptionalInt() is { } ticks ? new DateTimeOffset(Math.Clamp(ticks, 0, DateTime.MaxValue.Ticks), TimeSpan.Zero) : null;
}

/// <summary>The secrets of a peering; empty where there is none (datacenters 6.1).</summary>
/// <param name="Establishment">In the newest token, until it is used.</param>
/// <param name="Pending">Given to the dialer in exchange, until it opens a stream.</param>
/// <param name="Active">Opens streams. The dialer has only this one.</param>
public sealed record PeeringSecrets(string Establishment = "", string Pending = "", string Active = "")
{
    /// <summary>Hides the secrets.</summary>
    public override string ToString() => "hidden";
}

/// <summary>What a cluster tells a peer about itself. Immutable.</summary>
public sealed record PeerFacts
{
    /// <summary>Its datacenter.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>The trust domain of its mesh; empty without one.</summary>
    public string TrustDomain { get; init; } = "";

    /// <summary>The root certificates of its mesh, in PEM.</summary>
    public IReadOnlyList<string> Roots { get; init; } = [];

    /// <summary>Where its servers accept peers, as host:port. Only acceptors send them.</summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>The names that it exports to this peer, sorted. They need not have instances.</summary>
    public IReadOnlyList<string> Services { get; init; } = [];

    /// <summary>The name in the certificates of its servers (mesh 1).</summary>
    public string ServerName => $"server.{Datacenter}.peering.{TrustDomain}";

    /// <summary>True if both say the same.</summary>
    public bool IsSameAs(PeerFacts other) => (Datacenter, TrustDomain) == (other.Datacenter, other.TrustDomain)
        && Roots.SequenceEqual(other.Roots) && Addresses.SequenceEqual(other.Addresses) && Services.SequenceEqual(other.Services);

    /// <summary>Writes the fields.</summary>
    public void Write(FieldWriter to)
    {
        to.Text(Datacenter);
        to.Text(TrustDomain);
        to.TextList(Roots);
        to.TextList(Addresses);
        to.TextList(Services);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static PeerFacts Read(ref FieldReader from) =>
        new() { Datacenter = from.Text(), TrustDomain = from.Text(), Roots = from.TextList() ?? [], Addresses = from.TextList() ?? [], Services = from.TextList() ?? [] };
}
