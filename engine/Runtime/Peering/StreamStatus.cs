using Praetor.Core.Codec;
using Praetor.Core.State.Peering;

namespace Praetor.Runtime.Peering;

/// <summary>What the leader knows about the stream of one peering. Times are null until it first happens. Immutable.</summary>
/// <param name="Id">Id of the peering.</param>
public sealed record StreamStatus(string Id)
{
    /// <summary>True while a stream is open.</summary>
    public bool IsConnected { get; init; }

    /// <summary>Why there is no stream, or what the open one could not import; otherwise empty.</summary>
    public string Error { get; init; } = "";

    /// <summary>The last heartbeat of the peer.</summary>
    public DateTimeOffset? LastHeartbeat { get; init; }

    /// <summary>The last other message of the peer.</summary>
    public DateTimeOffset? LastReceive { get; init; }

    /// <summary>The last message to the peer, without heartbeats.</summary>
    public DateTimeOffset? LastSend { get; init; }

    /// <summary>The last message of the peer, of any kind. Only the leader has it.</summary>
    internal Moment? LastContact { get; init; }

    internal void Write(FieldWriter to)
    {
        to.Text(Id);
        to.Bool(IsConnected);
        to.Text(Error);
        to.OptionalTime(LastHeartbeat);
        to.OptionalTime(LastReceive);
        to.OptionalTime(LastSend);
    }

    internal static StreamStatus Read(ref FieldReader from) => new(from.Text())
    {
        IsConnected = from.Bool(),
        Error = from.Text(),
        LastHeartbeat = PeeringRecord.ReadTime(ref from),
        LastReceive = PeeringRecord.ReadTime(ref from),
        LastSend = PeeringRecord.ReadTime(ref from),
    };
}
