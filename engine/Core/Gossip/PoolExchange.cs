using System.Buffers;
using System.Net;
using Praetor.Core.Codec;

namespace Praetor.Core.Gossip;

/// <summary>Type of an exchange. Wire format: existing values never change.</summary>
public enum ExchangeKind : byte
{
    /// <summary>Both sides send their full state.</summary>
    State = 1,

    /// <summary>A probe for when UDP fails.</summary>
    Probe = 2,

    /// <summary>A key ring operation. The pool itself does not handle it.</summary>
    KeyRing = 3,

    /// <summary>Asks for the time of day. The pool itself does not handle it.</summary>
    Clock = 4,
}

/// <summary>The full state of a pool, as one member sends it to another.</summary>
internal sealed record PoolState
{
    public required PoolKind Pool { get; init; }

    public required string Sender { get; init; }

    public required string Datacenter { get; init; }

    /// <summary>
    /// True if the sender is joining. It then needs the current state, but no past events. In an answer, it means that the sender is
    /// alone and <see cref="GossipIdentity.IsBlank"/>.
    /// </summary>
    public bool IsJoin { get; init; }

    public ulong MemberTime { get; init; }

    public ulong EventTime { get; init; }

    public IReadOnlyList<PeerState> Peers { get; init; } = [];

    public IReadOnlyList<(ulong Time, byte[] Name, byte[] Payload)> Events { get; init; } = [];
}

/// <summary>One member in the state.</summary>
internal readonly record struct PeerState(
    byte[] Name, ulong Incarnation, SwimState State, MemberStatus Status, ulong IntentTime, PeerFacts Facts)
{
    /// <summary>True if the member is alive and the receiver has the same record, so there is nothing to check or merge.</summary>
    public bool IsUnchanged { get; init; }
}

/// <summary>Encoding of exchanges: <c>version 1 | kind 1 | fields</c>.</summary>
public static class PoolExchange
{
    /// <summary>Current version of the encoding.</summary>
    public const byte Version = 1;

    private const int MinPeerBytes = 12;

    /// <summary>Reads the type of an exchange; the rest is <paramref name="body"/>.</summary>
    /// <exception cref="InvalidDataException">The exchange has another version or is malformed. The text is sent to the other
    /// side.</exception>
    public static ExchangeKind KindOf(ReadOnlySpan<byte> exchange, out ReadOnlySpan<byte> body)
    {
        if (exchange.Length < 2)
            throw new InvalidDataException("an exchange of no length");
        if (exchange[0] != Version)
            throw new InvalidDataException($"gossip protocol version {exchange[0]} is not understood, this node speaks {Version}");
        body = exchange[2..];
        return (ExchangeKind)exchange[1];
    }

    internal static byte[] EncodeProbe(Peer target)
    {
        var bytes = new ArrayBufferWriter<byte>(target.NameBytes.Length + 16);
        var writer = Head(bytes, ExchangeKind.Probe);
        writer.Bytes(target.NameBytes);
        writer.UInt(MemberMark.Of(target));
        return bytes.WrittenSpan.ToArray();
    }

    internal static byte[] Encode(PoolState state)
    {
        var bytes = new ArrayBufferWriter<byte>(1024 + (state.Peers.Count * 256));
        var writer = Head(bytes, ExchangeKind.State);
        writer.Byte((byte)state.Pool);
        writer.Text(state.Sender);
        writer.Text(state.Datacenter);
        writer.Bool(state.IsJoin);
        writer.UInt(state.MemberTime);
        writer.UInt(state.EventTime);
        writer.UInt((ulong)state.Peers.Count + 1);
        foreach (PeerState peer in state.Peers)
            WritePeer(writer, peer);
        writer.UInt((ulong)state.Events.Count + 1);
        foreach ((ulong time, byte[] name, byte[] payload) in state.Events)
        {
            writer.UInt(time);
            writer.Bytes(name);
            writer.Bytes(payload);
        }

        return bytes.WrittenSpan.ToArray();
    }

    internal static byte[] EncodeFacts(PeerFacts facts)
    {
        var bytes = new ArrayBufferWriter<byte>(facts.Meta.Length + 32);
        var writer = new FieldWriter(bytes);
        writer.Bytes(facts.EndPoint.Address.GetAddressBytes());
        writer.UInt((ulong)facts.EndPoint.Port);
        writer.Bytes(facts.Meta);
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Decodes a state. Names and facts that <paramref name="known"/> already has are not allocated again.</summary>
    internal static PoolState Decode(ReadOnlySpan<byte> body, PeerTable known)
    {
        var reader = new FieldReader(body);
        var pool = (PoolKind)reader.Byte();
        string sender = GossipFields.Text(GossipFields.Name(ref reader));
        var state = new PoolState
        {
            Pool = pool,
            Sender = sender,
            Datacenter = reader.Text(),
            IsJoin = reader.Bool(),
            MemberTime = GossipFields.HeldTime(ref reader),
            EventTime = GossipFields.HeldTime(ref reader),
            Peers = ReadPeers(ref reader, known),
            Events = ReadEvents(ref reader),
        };
        return reader.AtEnd ? state : throw new InvalidDataException("bytes beyond the end of a state");
    }

    private static FieldWriter Head(ArrayBufferWriter<byte> bytes, ExchangeKind kind)
    {
        var writer = new FieldWriter(bytes);
        writer.Byte(Version);
        writer.Byte((byte)kind);
        return writer;
    }

    private static void WritePeer(FieldWriter writer, in PeerState peer)
    {
        writer.Bytes(peer.Name);
        writer.UInt(peer.Incarnation);
        writer.Byte((byte)peer.State);
        writer.Byte((byte)peer.Status);
        writer.UInt(peer.IntentTime);
        writer.Raw(peer.Facts.Encoded);
    }

    private static PeerState[] ReadPeers(ref FieldReader reader, PeerTable known)
    {
        int count = Math.Max(0, reader.OptionalCount(MinPeerBytes));
        if (count > GossipPool.MaxMembers)
            throw new InvalidDataException("a state of more members than a pool may have");
        var peers = new PeerState[count];
        // Refuse duplicate members: honest senders never produce them, and each would cost as much as a real change.
        var names = new HashSet<byte[]>(count, BytesComparer.Instance);
        for (int i = 0; i < peers.Length; i++)
        {
            peers[i] = ReadPeer(ref reader, known);
            if (!names.Add(peers[i].Name))
                throw new InvalidDataException("a state that names a member twice");
        }

        return peers;
    }

    private static PeerState ReadPeer(ref FieldReader reader, PeerTable known)
    {
        ReadOnlySpan<byte> name = GossipFields.Name(ref reader);
        ulong incarnation = GossipFields.Serial(ref reader);
        var state = (SwimState)reader.Byte();
        var status = (MemberStatus)reader.Byte();
        if (state > SwimState.Left || status > MemberStatus.Failed)
            throw new InvalidDataException("a member state that does not exist");
        ulong time = GossipFields.HeldTime(ref reader);
        if (known.Find(name) is not { } peer || !reader.Rest.StartsWith(peer.Facts.Encoded))
        {
            IPEndPoint endPoint = GossipFields.EndPoint(ref reader);
            return new PeerState(name.ToArray(), incarnation, state, status, time, new PeerFacts(endPoint, GossipFields.Meta(ref reader)));
        }

        reader = new FieldReader(reader.Rest[peer.Facts.Encoded.Length..]);
        bool isAlive = state == SwimState.Alive && status == MemberStatus.Alive && peer.State == SwimState.Alive;
        return new PeerState(peer.NameBytes, incarnation, state, status, time, peer.Facts)
        {
            IsUnchanged = isAlive && incarnation == peer.Incarnation && time == peer.IntentTime,
        };
    }

    private static (ulong Time, byte[] Name, byte[] Payload)[] ReadEvents(ref FieldReader reader)
    {
        int count = Math.Max(0, reader.OptionalCount(3));
        if (count > SeenEvents.MaxEvents)
            throw new InvalidDataException("a state of more events than a member remembers");
        var events = new (ulong Time, byte[] Name, byte[] Payload)[count];
        for (int i = 0; i < events.Length; i++)
            events[i] = (GossipFields.HeldTime(ref reader), reader.Bytes().ToArray(), reader.Bytes().ToArray());
        return events;
    }
}
