namespace Praetor.Core.Views;

/// <summary>Sends a delivery on a waiting call, which stays open. False if it cannot. The bytes are only valid during the call.</summary>
public delegate bool PushDelivery(ReadOnlySpan<byte> delivery);

/// <summary>Why a server has dropped a stream that it pushed to.</summary>
public enum StreamDrop
{
    /// <summary>The agent has granted nothing for too long.</summary>
    NoCredit,

    /// <summary>Its connection is full or closed.</summary>
    Unsent,
}

/// <summary>
/// The flow control of pushed deliveries. A waiting call begins with a whole window, and the server pushes while some of it is left. The
/// agent grants again what it has applied. A grant travels as one byte. Wire format: these values never change.
/// </summary>
public static class Credit
{
    /// <summary>Most credit of a call.</summary>
    public const int Window = 32;

    /// <summary>A longer delivery is the answer to the waiting call, and ends it.</summary>
    public const int MaxPushBytes = Window * UnitBytes;

    /// <summary>The grant of an agent that has left the stream.</summary>
    public const byte Leave = 0;

    private const int UnitBytes = 2048;

    /// <summary>Returns the credit that a delivery takes.</summary>
    public static int CostOf(int bytes) => (bytes + UnitBytes - 1) / UnitBytes;

    /// <summary>True if an agent should grant what it owes. It answers most pulses, which shows that it is alive.</summary>
    public static bool IsDue(int owed, long sinceGrantMs) => owed >= Window / 2 || (owed > 0 && sinceGrantMs >= 2000);
}
