using Praetor.Core.Codec;

namespace Praetor.Core.Views;

/// <summary>How sure a server must be that its state is the newest before it answers. Wire format: existing values never change.</summary>
public enum BarrierKind : byte
{
    /// <summary>Its own state is enough.</summary>
    None = 0,

    /// <summary>As for a default read.</summary>
    Default = 1,

    /// <summary>As for a consistent read.</summary>
    Consistent = 2,
}

/// <summary>An agent's request to follow a topic.</summary>
/// <param name="Id">The agent's number for the view.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Token">Whose rights count. Secret.</param>
/// <param name="RightsHash">Hash of the rights that the agent knows for the token; 0 for none.</param>
/// <param name="Digest">Digest of the rows that the agent has; empty for none.</param>
public sealed record FollowRequest(int Id, ViewTopic Topic, string Token, ulong RightsHash, IReadOnlyList<ulong> Digest)
{
    /// <summary>Longer tokens have no views. No real one is as long.</summary>
    public const int MaxTokenLength = 128;

    /// <inheritdoc/>
    public override string ToString() => $"{Id}: {Topic}";
}

/// <summary>
/// One call of an agent's stream. Each is answered with the stream's next delivery. An agent has at most two under way: one that waits
/// for changes, and one for everything else. Immutable.
/// </summary>
/// <param name="Stream">A random number that names the stream.</param>
public sealed record ViewCall(ulong Stream)
{
    /// <summary>Most requests to follow in one call.</summary>
    public const int MaxFollows = 128;

    /// <summary>Longer names of datacenters have no views.</summary>
    public const int MaxDatacenterLength = 128;

    private const byte Version = 1;

    /// <summary>The datacenter whose views the server relays; empty for its own.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>For the first call of a stream, the index that the agent has reached, at any server; otherwise null.</summary>
    public long? ResumeIndex { get; init; }

    /// <summary>The server answers with the next change or pulse, or pushes these against <see cref="Credit"/>.</summary>
    public bool Waits { get; init; }

    /// <summary>What the server confirms before it answers.</summary>
    public BarrierKind Barrier { get; init; }

    /// <summary>Most encoded bytes of one view that the agent takes.</summary>
    public int MaxViewBytes { get; init; }

    /// <summary>Views that begin.</summary>
    public IReadOnlyList<FollowRequest> Follows { get; init; } = [];

    /// <summary>Numbers of views that the agent has ended.</summary>
    public IReadOnlyList<int> Drops { get; init; } = [];

    /// <summary>Encodes the call.</summary>
    public byte[] Encode() => FieldWriter.ToBytes(writer =>
    {
        writer.Byte(Version);
        writer.UInt(Stream);
        writer.Text(Datacenter);
        writer.OptionalInt(ResumeIndex);
        writer.Bool(Waits);
        writer.Byte((byte)Barrier);
        writer.Int(MaxViewBytes);
        writer.List(Follows, Write);
        writer.List(Drops, static (to, id) => to.Int(id));
    });

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed, or beyond a limit.</exception>
    public static ViewCall Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        reader.Version(Version);
        var call = new ViewCall(reader.UInt())
        {
            Datacenter = reader.Text(),
            ResumeIndex = reader.OptionalInt(),
            Waits = reader.Bool(),
            Barrier = (BarrierKind)reader.Byte(),
            MaxViewBytes = reader.Int32(),
            Follows = reader.List(6, ReadFollow) ?? [],
            Drops = reader.List(1, static (ref from) => from.Int32()) ?? [],
        };
        reader.End();
        return call is { Barrier: <= BarrierKind.Consistent, Follows.Count: <= MaxFollows, Datacenter.Length: <= MaxDatacenterLength }
            ? call
            : throw BeyondLimits();
    }

    private static void Write(FieldWriter writer, FollowRequest follow)
    {
        writer.Int(follow.Id);
        writer.Byte((byte)follow.Topic.Kind);
        writer.Text(follow.Topic.Name);
        writer.Text(follow.Token);
        writer.UInt(follow.RightsHash);
        writer.List(follow.Digest, static (to, sum) => to.UInt(sum));
    }

    private static FollowRequest ReadFollow(ref FieldReader reader)
    {
        int id = reader.Int32();
        var topic = new ViewTopic((ViewKind)reader.Byte(), reader.Text());
        var follow = new FollowRequest(id, topic, reader.Text(), reader.UInt(), reader.List(1, static (ref from) => from.UInt()) ?? []);
        bool fits = topic.Name.Length <= ViewTopic.MaxNameLength && follow.Token.Length <= FollowRequest.MaxTokenLength;
        return fits && follow.Digest.Count <= Digest.MaxBuckets ? follow : throw BeyondLimits();
    }

    private static InvalidDataException BeyondLimits() => new("a call for views is beyond its limits");
}
