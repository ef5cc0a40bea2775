namespace Praetor.Core.Ports;

/// <summary>Takes a part of a call. It runs where the connection is read, in order, and must be short.</summary>
/// <param name="part">Valid only until it returns.</param>
/// <param name="call">This side of the call.</param>
/// <exception cref="InvalidDataException">The part is malformed. The connection is closed.</exception>
public delegate void PartReceiver(ReadOnlySpan<byte> part, IOpenCall call);

/// <summary>One side of a call in which both sides send parts until its answer. A part allocates nothing. Thread-safe.</summary>
public interface IOpenCall
{
    /// <summary>The loop of the connection; null if it has none.</summary>
    EventLoop? Loop { get; }

    /// <summary>Takes the parts of the other side. Parts that arrive while it is null are dropped.</summary>
    PartReceiver? Receiver { get; set; }

    /// <summary>
    /// Copies a part into the connection's queue. False if the call has ended or the other side leaves too much unread: end the call then.
    /// </summary>
    bool TrySend(ReadOnlySpan<byte> part);
}
