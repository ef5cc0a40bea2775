namespace Praetor.Core.Fairness;

/// <summary>
/// Estimates the processor time of a request, with prices rounded from the figures in load/figures.json. Elapsed time is no part of it:
/// a wait for a change, a disk or a processor costs nothing.
/// </summary>
public static class RequestCost
{
    /// <summary>The cheapest request. A write costs as much again, and so does the hop from another agent.</summary>
    public const long LeastUs = 15;

    private const long ReceivedBytesPerUs = 100;
    private const long SentBytesPerUs = 2000;
    private const long StreamedBytesPerUs = 250;

    /// <summary>Returns the cost of a request without its bodies.</summary>
    public static long BaseUs(bool isWrite, bool isForwarded) => LeastUs * (1 + (isWrite ? 1 : 0) + (isForwarded ? 1 : 0));

    /// <summary>Returns the cost of the bodies. A streamed answer is rendered for one caller; most others are only copied.</summary>
    public static long BodiesUs(long receivedBytes, long sentBytes, long streamedBytes) =>
        receivedBytes / ReceivedBytesPerUs + sentBytes / SentBytesPerUs + streamedBytes / StreamedBytesPerUs;
}
