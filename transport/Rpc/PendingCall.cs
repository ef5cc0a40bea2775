namespace Praetor.Transport.Rpc;

/// <summary>A call that waits for its answer.</summary>
internal sealed class PendingCall(uint streamId, long dueAt) : TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    /// <summary>Id of the call on its connection.</summary>
    public uint StreamId { get; } = streamId;

    /// <summary>Length of the request.</summary>
    public int RequestBytes { get; init; }

    /// <summary>Timestamp of the deadline.</summary>
    public long DueAt { get; } = dueAt;

    /// <summary>
    /// Position of the call's frame among all bytes that the connection sends. Until it is known, the call counts as sent, because it may
    /// have run.
    /// </summary>
    public long SentAt { get; set; } = -1;
}
