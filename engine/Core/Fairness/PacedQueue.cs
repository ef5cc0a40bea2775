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

    /// <summary>Bounds the expected wait, and the pause after one request. It is below the usual time-outs of clients.</summary>
    private const long MaxWaitUs = 5_000_000;

    private readonly Queue<T> _waiting = new();
    private readonly int _capacity = lane switch { Lane.Ordinary => 32, Lane.Blocking => 65_536, _ => 1024 };
    private long _estimateUs = RequestCost.LeastUs;
    private long _nextUs = long.MinValue;

    /// <summary>The load that the requests may cause; above 0.</summary>
    public double Share { get; set; } = 1;

    /// <summary>Number of waiting requests.</summary>
    public int Count => _waiting.Count;

    /// <summary>True if a new request may run at once.</summary>
    public bool TryPass(long nowUs, out long paidUs)
    {
        paidUs = 0;
        return Count == 0 && TryPay(nowUs, out paidUs);
    }

    /// <summary>Adds a request; false if it must be refused. The first always fits, so a client that sends one request at a time is never refused.</summary>
    public bool TryEnqueue(T request)
    {
        if (Count >= _capacity || (lane != Lane.Blocking && Count * _estimateUs / Share > MaxWaitUs))
            return false;
        _waiting.Enqueue(request);
        return true;
    }

    /// <summary>Takes the oldest request if its time has come.</summary>
    public bool TryDequeue(long nowUs, [NotNullWhen(true)] out T? request, out long paidUs)
    {
        paidUs = 0;
        request = Count > 0 && TryPay(nowUs, out paidUs) ? _waiting.Dequeue() : null;
        return request is not null;
    }

    /// <summary>Takes all requests.</summary>
    public T[] Drain()
    {
        T[] all = [.. _waiting];
        _waiting.Clear();
        return all;
    }

    /// <summary>Books the real cost of a request that has ended.</summary>
    public void Settle(long nowUs, long paidUs, long costUs)
    {
        _estimateUs = (3 * _estimateUs + costUs) / 4;
        Charge(nowUs, costUs - paidUs);
    }

    private bool TryPay(long nowUs, out long paidUs)
    {
        paidUs = _estimateUs;
        if (_nextUs > nowUs)
            return false;
        Charge(nowUs, paidUs);
        return true;
    }

    private void Charge(long nowUs, long costUs) => _nextUs = Math.Min(Math.Max(_nextUs, nowUs - MaxSavedUs) + (long)(costUs / Share), nowUs + MaxWaitUs);
}
