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
[Record(Version = 1)]
public sealed partial record PeeringRecord
{
    /// <summary>A UUID. It differs from that of a former peering of this name.</summary>
    [Field(1)] public required string Id { get; init; }

    /// <summary>What this cluster calls the peer, in lower case.</summary>
    [Field(2)] public required string Name { get; init; }

    /// <summary>The stored state. Only the leader knows whether a stream is up.</summary>
    [Field(3)] public PeeringState State { get; init; } = PeeringState.Pending;

    /// <summary>User metadata. Optional.</summary>
    [Field(4)] public IReadOnlyDictionary<string, string>? Meta { get; init; }

    /// <summary>On the dialer, the id of the acceptor's record; otherwise empty.</summary>
    [Field(5)] public string PeerId { get; init; } = "";

    /// <summary>On the dialer, addresses that an operator put into the token. They replace those of <see cref="Remote"/>.</summary>
    [Field(6)] public IReadOnlyList<string> ManualAddresses { get; init; } = [];

    /// <summary>What the peer has said about itself.</summary>
    [Field(7)] public PeerFacts Remote { get; init; } = new();

    /// <summary>True if the peer was the first to claim its trust domain. Later ones need its roots for mesh traffic.</summary>
    [Field(8)] public bool OwnsTrustDomain { get; init; }

    /// <summary>
    /// True if its trust domain belongs to another cluster, which lacks one of these roots. Release 0.2 trusts all roots of a peer with
    /// a trust domain. So such a peer is stored without one: the name stands before its roots instead.
    /// </summary>
    [Field(FieldStyle.Unstored)] public bool HasForeignRoots { get; init; }

    /// <summary>Never shown or logged.</summary>
    [Field(9)] public PeeringSecrets Secrets { get; init; } = new();

    /// <summary>The last contact, while the stream is lost; otherwise null.</summary>
    [Field(10)] public DateTimeOffset? LostAt { get; init; }

    /// <summary>True if the stream is lost for so long that all imported instances are critical.</summary>
    [Field(11)] public bool IsExpired { get; init; }

    /// <summary>Time of the deletion; null before.</summary>
    [Field(12)] public DateTimeOffset? DeletedAt { get; init; }

    /// <summary>Index of the first write.</summary>
    [Field(13, FieldStyle.Index)] public long CreateIndex { get; init; }

    /// <summary>Index of the last change.</summary>
    [Field(14, FieldStyle.Index)] public long ModifyIndex { get; init; }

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

    [Mapping]
    internal partial void Write(FieldWriter to);

    internal static PeeringRecord Read(ref FieldReader from)
    {
        PeeringRecord stored = ReadStored(ref from);
        // No certificate looks like a host name.
        return stored.Remote is { TrustDomain: "", Roots: [string name, _, ..] roots } && ImportRules.IsHostName(name)
            ? stored with { Remote = stored.Remote with { TrustDomain = name, Roots = [.. roots.Skip(1)] }, HasForeignRoots = true }
            : stored;
    }

    /// <summary>Reads an optional time. One that is out of range becomes the nearest valid one.</summary>
    private static DateTimeOffset? ReadTime(ref FieldReader from) =>
        from.OptionalInt() is { } ticks ? new DateTimeOffset(Math.Clamp(ticks, 0, DateTime.MaxValue.Ticks), TimeSpan.Zero) : null;

    [Mapping]
    private static partial PeeringRecord ReadStored(ref FieldReader from);

    private static DateTimeOffset? LostAtOfStored(ref FieldReader from) => ReadTime(ref from);

    private static DateTimeOffset? DeletedAtOfStored(ref FieldReader from) => ReadTime(ref from);

    private void RemoteOfWrite(FieldWriter to) =>
        (HasForeignRoots ? Remote with { TrustDomain = "", Roots = [Remote.TrustDomain, .. Remote.Roots] } : Remote).Write(to);
}

/// <summary>The secrets of a peering; empty where there is none (datacenters 6.1).</summary>
/// <param name="Establishment">In the newest token, until it is used.</param>
/// <param name="Pending">Given to the dialer in exchange, until it opens a stream.</param>
/// <param name="Active">Opens streams. The dialer has only this one.</param>
public sealed record PeeringSecrets(
    [Field(1)] string Establishment = "", [Field(2)] string Pending = "", [Field(3)] string Active = "")
{
    /// <summary>Hides the secrets.</summary>
    public override string ToString() => "hidden";
}

/// <summary>What a cluster tells a peer about itself. Immutable.</summary>
public sealed partial record PeerFacts
{
    /// <summary>Its datacenter.</summary>
    [Field(1)] public string Datacenter { get; init; } = "";

    /// <summary>The trust domain of its mesh; empty without one.</summary>
    [Field(2)] public string TrustDomain { get; init; } = "";

    /// <summary>The root certificates of its mesh, in PEM.</summary>
    [Field(3)] public IReadOnlyList<string> Roots { get; init; } = [];

    /// <summary>Where its servers accept peers, as host:port. Only acceptors send them.</summary>
    [Field(4)] public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>The names that it exports to this peer, sorted. They need not have instances.</summary>
    [Field(5)] public IReadOnlyList<string> Services { get; init; } = [];

    /// <summary>The name in the certificates of its servers (mesh 1).</summary>
    public string ServerName => $"server.{Datacenter}.peering.{TrustDomain}";

    /// <summary>True if both say the same.</summary>
    public bool IsSameAs(PeerFacts other) => (Datacenter, TrustDomain) == (other.Datacenter, other.TrustDomain)
        && Roots.SequenceEqual(other.Roots) && Addresses.SequenceEqual(other.Addresses) && Services.SequenceEqual(other.Services);

    /// <summary>Writes the fields.</summary>
    [Mapping]
    public partial void Write(FieldWriter to);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    [Mapping]
    public static partial PeerFacts Read(ref FieldReader from);
}
