using Praetor.Core.Codec;

namespace Praetor.Runtime.Peering;

/// <summary>What the leader knows about the stream of one peering. Times are null until it first happens. Immutable.</summary>
/// <param name="Id">Id of the peering.</param>
public sealed partial record StreamStatus([Field(1)] string Id)
{
    /// <summary>True while a stream is open.</summary>
    [Field(2)] public bool IsConnected { get; init; }

    /// <summary>Why there is no stream, or what the open one could not import; otherwise empty.</summary>
    [Field(3)] public string Error { get; init; } = "";

    /// <summary>The last heartbeat of the peer.</summary>
    [Field(4)] public DateTimeOffset? LastHeartbeat { get; init; }

    /// <summary>The last other message of the peer.</summary>
    [Field(5)] public DateTimeOffset? LastReceive { get; init; }

    /// <summary>The last message to the peer, without heartbeats.</summary>
    [Field(6)] public DateTimeOffset? LastSend { get; init; }

    /// <summary>The last message of the peer, of any kind. Only the leader has it.</summary>
    internal Moment? LastContact { get; init; }

    [Mapping]
    internal partial void Write(FieldWriter writer);

    [Mapping]
    internal static partial StreamStatus Read(ref FieldReader reader);
}
