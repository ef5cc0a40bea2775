using Praetor.Core.Codec;
using Praetor.Core.Ports;

namespace Praetor.Transport.Framing;

/// <summary>Purpose of a connection. Wire format: existing values never change.</summary>
public enum Lane : byte
{
    /// <summary>
    /// One-way messages between servers. They have their own connection, so that a heartbeat never waits behind a large call.
    /// </summary>
    Messages = 1,

    /// <summary>Calls and their answers.</summary>
    Calls = 2,

    /// <summary>One stream and its answer.</summary>
    Stream = 3,

    /// <summary>One stream of a client agent or another datacenter: HTTP, or a copied key.</summary>
    AgentStream = 4,
}

/// <summary>Abilities of one side of the connection. Only compression is optional; 0.6.0 reads the other bits, too.</summary>
[Flags]
public enum Features : uint
{
    /// <summary>No optional ability.</summary>
    None = 0,

    /// <summary>Reads bodies in the format of <see cref="CompressedBody"/>.</summary>
    Compression = 1,

    /// <summary>
    /// Understands the empty data frames that a server sends while it works on an answer. If they stop, the connection is broken.
    /// </summary>
    Pulse = 2,

    /// <summary>Understands <see cref="FrameType.Part"/>.</summary>
    Parts = 4,

    /// <summary>Understands <see cref="FrameType.Piece"/> on the lane of calls.</summary>
    Pieces = 8,

    /// <summary>What both sides must have. Releases before 0.6.0 lack <see cref="Pieces"/>.</summary>
    Required = Pulse | Parts | Pieces,
}

/// <summary>
/// Identity of the caller and purpose of the connection: the body of the first frame, after the <see cref="Preface"/>. The version byte
/// comes first in every version of the protocol, so that a refusal can name both versions.
/// </summary>
public sealed partial record Hello
{
    /// <summary>The version of the protocol in this build.</summary>
    public const byte CurrentVersion = 1;

    /// <summary>Largest body of a hello, in bytes.</summary>
    public const int MaxBytes = 2048;

    /// <summary>Follows the name of a peer that lacks <see cref="Features.Required"/>.</summary>
    internal const string TooOld = "runs a release before 0.6.0: upgrade it to 0.6.0 first";

    private const int MaxIdCharacters = 128;

    /// <summary>Protocol version.</summary>
    [Field(1)] public byte Version { get; init; } = CurrentVersion;

    /// <summary>Purpose of the connection.</summary>
    [Field(2)] public required Lane Lane { get; init; }

    /// <summary>Abilities of the caller.</summary>
    [Field(3)] public Features Features { get; init; } = Features.Required;

    /// <summary>True if the caller is a server.</summary>
    [Field(4)] public required bool IsServer { get; init; }

    /// <summary>Id of the calling node.</summary>
    [Field(5)] public required string NodeId { get; init; }

    /// <summary>Name of the calling node.</summary>
    [Field(6)] public required string NodeName { get; init; }

    /// <summary>Datacenter of the calling node.</summary>
    [Field(7)] public required string Datacenter { get; init; }

    /// <summary>Datacenter the caller wants to reach.</summary>
    [Field(8)] public required string WantedDatacenter { get; init; }

    /// <summary>Id of the server the caller wants to reach; empty for any server.</summary>
    [Field(9)] public string WantedServerId { get; init; } = "";

    /// <summary>Id of the caller's cluster; empty if it belongs to none.</summary>
    [Field(10, FieldStyle.Appended)] public string ClusterId { get; init; } = "";

    /// <summary>True if the caller only asks for its certificate. It names no datacenter here: the request does.</summary>
    public bool IsNewcomer => WantedDatacenter.Length == 0 && Lane == Lane.Calls;

    /// <summary>The caller as the server's handlers see it.</summary>
    public Caller Caller => new(NodeId, ClusterId);

    /// <summary>First bytes of every connection, before the first frame. TLS records and HTTP requests never begin like this.</summary>
    public static ReadOnlySpan<byte> Preface => "PRAE"u8;

    /// <summary>Encodes the body of the frame.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Ids are logged unescaped, so they must be printable.</summary>
    private static bool IsId(string text) => text.Length <= MaxIdCharacters && !text.AsSpan().ContainsAnyExceptInRange('!', '~');

    /// <summary>Version of a body, which may come from another version of the protocol.</summary>
    public static byte VersionOf(ReadOnlySpan<byte> body) => body.IsEmpty ? (byte)0 : body[0];

    /// <summary>Reads a body of <see cref="CurrentVersion"/>. Ignores fields that a later build appends.</summary>
    /// <exception cref="InvalidDataException">The body is malformed.</exception>
    public static Hello Decode(ReadOnlySpan<byte> body)
    {
        Hello hello = Read(body);
        if (!IsId(hello.NodeId) || !IsId(hello.ClusterId))
            throw new InvalidDataException($"an id has up to {MaxIdCharacters} printable ASCII characters");
        return Enum.IsDefined(hello.Lane) ? hello : throw new InvalidDataException($"lane {(byte)hello.Lane} is not known");
    }

    [Mapping]
    private static partial Hello Read(ReadOnlySpan<byte> body);
}

/// <summary>The answer of a listening side that accepts the connection.</summary>
/// <param name="Features">Abilities of the server.</param>
/// <param name="ServerId">Node id of the server.</param>
/// <param name="ServerName">Node name of the server.</param>
/// <param name="ClusterId">Id of its cluster; empty if it belongs to none.</param>
public sealed partial record Welcome([Field(1)] Features Features, [Field(2)] string ServerId, [Field(3)] string ServerName,
    [Field(4, FieldStyle.Appended)] string ClusterId = "")
{
    /// <summary>Encodes the body of the frame.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Reads what <see cref="Encode"/> wrote. Ignores fields that a later build appends.</summary>
    /// <exception cref="InvalidDataException">The body is malformed.</exception>
    [Mapping]
    public static partial Welcome Decode(ReadOnlySpan<byte> body);
}
