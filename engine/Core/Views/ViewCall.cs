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
public sealed record FollowRequest([Field(1)] int Id, [Field(2)] ViewTopic Topic, [Field(3)] string Token, [Field(4)] ulong RightsHash,
    [Field(5)] IReadOnlyList<ulong> Digest)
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
[Record(Version = 1)]
public sealed partial record ViewCall([Field(1)] ulong Stream)
{
    /// <summary>Most requests to follow in one call.</summary>
    public const int MaxFollows = 128;

    /// <summary>No view has this number. Among the <see cref="Drops"/>, it stands for <see cref="TakesPieces"/>.</summary>
    public const int PieceMark = 0;

    /// <summary>Longer names of datacenters have no views.</summary>
    public const int MaxDatacenterLength = 128;

    /// <summary>The datacenter whose views the server relays; empty for its own.</summary>
    [Field(2)] public string Datacenter { get; init; } = "";

    /// <summary>For the first call of a stream, the index that the agent has reached, at any server; otherwise null.</summary>
    [Field(3)] public long? ResumeIndex { get; init; }

    /// <summary>The server answers with the next change or pulse, or pushes these against <see cref="Credit"/>.</summary>
    [Field(4)] public bool Waits { get; init; }

    /// <summary>What the server confirms before it answers.</summary>
    [Field(5)] public BarrierKind Barrier { get; init; }

    /// <summary>Most encoded bytes of one view that the agent takes.</summary>
    [Field(6)] public int MaxViewBytes { get; init; }

    /// <summary>Views that begin.</summary>
    [Field(7)] public IReadOnlyList<FollowRequest> Follows { get; init; } = [];

    /// <summary>Numbers of views that the agent has ended.</summary>
    [Field(8)] public IReadOnlyList<int> Drops { get; init; } = [];

    /// <summary>True if the answer may have the next piece of a view.</summary>
    public bool TakesPieces => Drops.Contains(PieceMark);

    /// <summary>Encodes the call.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed, or beyond a limit.</exception>
    public static ViewCall Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        ViewCall call = Read(ref reader);
        reader.End();
        return call is { Barrier: <= BarrierKind.Consistent, Follows.Count: <= MaxFollows, Datacenter.Length: <= MaxDatacenterLength }
            && call.Follows.All(Fits)
            ? call
            : throw new InvalidDataException("a call for views is beyond its limits");
    }

    private static bool Fits(FollowRequest follow) => follow.Topic.Name.Length <= ViewTopic.MaxNameLength
        && follow.Token.Length <= FollowRequest.MaxTokenLength && follow.Digest.Count <= Digest.MaxBuckets;

    [Mapping]
    private static partial ViewCall Read(ref FieldReader reader);

    [Mapping]
    private static partial void WriteFollow(FieldWriter writer, FollowRequest follow);

    [Mapping]
    private static partial FollowRequest ReadFollow(ref FieldReader reader);

    private static void TopicOfFollow(FieldWriter writer, FollowRequest follow)
    {
        writer.Byte((byte)follow.Topic.Kind);
        writer.Text(follow.Topic.Name);
    }

    private static ViewTopic TopicOfFollow(ref FieldReader reader) => new((ViewKind)reader.Byte(), reader.Text());
}
