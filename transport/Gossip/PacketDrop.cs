namespace Praetor.Transport.Gossip;

/// <summary>Reason why a datagram or an exchange was dropped.</summary>
public enum PacketDrop
{
    /// <summary>Shorter than any valid packet.</summary>
    TooShort,

    /// <summary>The first byte is unknown.</summary>
    UnknownKind,

    /// <summary>The checksum is wrong.</summary>
    Checksum,

    /// <summary>Not encrypted, although encryption is required.</summary>
    NotEncrypted,

    /// <summary>Encrypted, but this node has no key.</summary>
    NoKey,

    /// <summary>Encrypted with a key that is not installed, meant for another pool, or changed on its way.</summary>
    Undecryptable,

    /// <summary>Opened, but the content is malformed.</summary>
    Malformed,

    /// <summary>An outgoing packet is longer than a datagram may be.</summary>
    TooLong,

    /// <summary>The network did not accept an outgoing packet.</summary>
    NotSent,

    /// <summary>Too many exchanges run at the same time.</summary>
    TooManyExchanges,

    /// <summary>An exchange is longer than allowed, or all exchanges together hold too many bytes.</summary>
    ExchangeTooLong,

    /// <summary>An exchange took too long, or its connection broke.</summary>
    ExchangeBroken,
}
