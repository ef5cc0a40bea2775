using System.Diagnostics.CodeAnalysis;

namespace Praetor.Core.Fairness;

/// <summary>
/// Lets the requests of one lane of a slowed client pass in order, evenly, and within a share. A request pays an estimate when it passes and the difference when it
/// ends. Not thread-safe.
/// </summary>
/// <typeparam name="T">A waiting request.</typeparam>
/// <param name="lane">Decides how many requests may wait.</param>
public sealed class PacedQueue<T>(Lane lane) where T : class
{
    /// <summary>Unused time is saved only to make up for a late timer. More would come back as a burst.</summary>
    private const long MaxSavedUs = 5_000;

    /// <summary>Bounds the pause after one request. It is below the usual time-outs of clients.</summary>
    private const long MaxPauseUs = 5_000_000;

    /// <summary>Half of what a server holds for the calls of one agent, so that the other clients of that agent keep room.</summary>
    private const int MaxHeldBytes = 16 * 1024 * 1024;

    private readonly Queue<(T Request, int HeldBytes)> _waiting = new();
    private readonly int _capacity = lane == Lane.Blocking ? 65_536 : 4096;
    private long _heldBytes;
    private long _estimateUs = RequestCost.LeastUs;
    private long _nextUs = long.MinValue;

    /// <summary>The load that the requests may cause; above 0.</summary>
    public double Share { get; set; } = 1;

    /// <summary>Number of waiting requests.</summary>
    public int Count => _waiting.Count;

    /// <summary>Adds a request that holds some bytes in memory. False if the queue is full; a long wait is no reason to refuse.</summary>
    public bool TryEnqueue(T request, int heldBytes)
    {
        if (Count >= _capacity || _heldBytes + heldBytes > MaxHeldBytes)
            return false;
        _waiting.Enqueue((request, heldBytes));
        _heldBytes += heldBytes;
        return true;
    }

    /// <summary>Takes the oldest request if its time has come.</summary>
    public bool TryDequeue(long nowUs, [NotNullWhen(true)] out T? request, out long paidUs)
    {
        (request, paidUs) = (null, _estimateUs);
        if (Count == 0 || _nextUs > nowUs)
            return false;
        (request, int heldBytes) = _waiting.Dequeue();
        _heldBytes -= heldBytes;
        Charge(nowUs, paidUs);
        return true;
    }

    /// <summary>Takes all requests.</summary>
    public T[] Drain()
    {
        var all = new T[Count];
        for (int i = 0; i < all.Length; i++)
            all[i] = _waiting.Dequeue().Request;
        _heldBytes = 0;
        return all;
    }

    /// <summary>Books the real cost of a request that has ended.</summary>
    public void Settle(long nowUs, long paidUs, long costUs)
    {
        _estimateUs = (3 * _estimateUs + costUs) / 4;
        Charge(nowUs, costUs - paidUs);
    }

    /// <summary>Returns the payment of a request that does not run.</summary>
    public void Refund(long nowUs, long paidUs) => Charge(nowUs, -paidUs);

    private void Charge(long nowUs, long costUs) =>
        _nextUs = Math.Min(Math.Max(_nextUs, nowUs - MaxSavedUs) + (long)(costUs / Share), nowUs + MaxPauseUs);
}
