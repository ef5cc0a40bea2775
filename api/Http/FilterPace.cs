using Praetor.Api.Http.Pipeline;
using Praetor.Core.Background;

namespace Praetor.Api.Http;

/// <summary>
/// Keeps slow filters to a share of the processors. Their time is a debt, and while that is too high, requests with a regular expression
/// start one by one, unless their filter was quick the last time. Thread-safe.
/// </summary>
/// <param name="cores">What slow filters may use in the long run.</param>
/// <param name="time">Clock.</param>
/// <param name="usedUs">The processor time of the current thread. Without it, elapsed time counts.</param>
#pragma warning disable CA1001 // SemaphoreSlim holds no handle unless AvailableWaitHandle is used.
internal sealed class FilterPace(double cores, TimeProvider time, Func<long>? usedUs = null)
#pragma warning restore CA1001
{
    private static readonly TimeSpan s_slow = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_freeDebt = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_maxDebt = TimeSpan.FromSeconds(5);

    [ThreadStatic]
    private static bool s_isMeasuring;

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Hashes of quick filters. Also the lock.</summary>
    private readonly int[] _quick = new int[512];
    private TimeSpan _paidAt;

    /// <summary>True if a request may have a regular expression.</summary>
    public static bool Concerns(ApiRequest request) =>
        request.Query.Count > 0 && request.Query.Get("filter").Contains("matches", StringComparison.Ordinal);

    /// <summary>Runs the handler of such a request in its turn.</summary>
    public async ValueTask AnswerAsync(ApiRequest request, ApiHandler handler)
    {
        string filter = request.Query.Get("filter");
        bool hasTurn = !IsQuick(filter) && (_turn.CurrentCount == 0 || Wait > TimeSpan.Zero);
        if (hasTurn)
            await _turn.WaitAsync(request.Aborted);
        ValueTask answered;
        try
        {
            if (hasTurn && Wait is { Ticks: > 0 } wait)
                await time.Delay(wait, request.Aborted);
            using (hasTurn ? request.Bill.Measure() : default)
            using (Measure(filter))
                answered = handler(request);
        }
        finally
        {
            if (hasTurn)
                _turn.Release();
        }

        await answered;
    }

    /// <summary>Measures work of this thread for a request, until the result is disposed.</summary>
    public Work Measure(ApiRequest request) => Concerns(request) ? Measure(request.Query.Get("filter")) : default;

    /// <summary>How long the next turn must wait; negative if there is time to spare.</summary>
    internal TimeSpan Wait => _paidAt - s_freeDebt - Now;

    private TimeSpan Now => time.GetElapsedTime(0);

    private TimeSpan Used => usedUs is null ? Now : TimeSpan.FromMicroseconds(usedUs());

    internal bool IsQuick(string filter) => SlotOf(filter, out int hash) == hash;

    internal Work Measure(string filter)
    {
        (bool isNested, s_isMeasuring) = (s_isMeasuring, true);
        return isNested ? default : new Work(this, filter, Used);
    }

    private ref int SlotOf(string filter, out int hash) => ref _quick[(uint)(hash = filter.GetHashCode()) % _quick.Length];

    private void Charge(string filter, TimeSpan work)
    {
        (TimeSpan now, s_isMeasuring) = (Now, false);
        SlotOf(filter, out int hash) = work < s_slow ? hash : 0;
        if (work < s_slow)
            return;
        lock (_quick)
        {
            TimeSpan paidAt = (_paidAt > now - work ? _paidAt : now - work) + (work / cores);
            _paidAt = paidAt < now + s_maxDebt ? paidAt : now + s_maxDebt;
        }
    }

    internal readonly struct Work(FilterPace? pace, string filter, TimeSpan begun) : IDisposable
    {
        public void Dispose() => pace?.Charge(filter, pace.Used - begun);
    }
}
