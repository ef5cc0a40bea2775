using Praetor.Core;
using Praetor.Core.Fairness;

namespace Praetor.Tests.Fairness;

/// <summary>
/// A model of an agent in virtual time. Its threads serve requests in the order of arrival. Each connection of a heavy client sends its
/// next request when the last is answered; a reader sends cheap requests at a fixed rate.
/// </summary>
internal sealed class BusyAgent
{
    private const long SecondUs = 1_000_000, ReadUs = 20, TimerUs = 4000;

    private readonly FloodControl _control = new();
    private readonly Standing _heavy = new(), _reader = new();
    private readonly PacedQueue<string> _gate = new(Lane.Ordinary);
    private readonly PriorityQueue<long, long> _paidByEnd = new();
    private readonly long[] _threadFreeUs;
    private long _nowUs;
    private bool _isPaced;

    public BusyAgent(int threads, int connections, long costUs)
    {
        (_threadFreeUs, CostUs) = (new long[threads], costUs);
        for (int i = 0; i < connections; i++)
            Send();
    }

    public long CostUs { get; set; }

    public int ReadsPerSecond { get; set; } = 10;

    /// <summary>A wait of each read that the heavy client does not cause, as on a machine with other busy programs.</summary>
    public long ForeignWaitUs { get; init; }

    public bool IsFair { get; init; } = true;

    public bool IsSlowed => _heavy.IsSlowed;

    /// <summary>Returns the part of all threads that the heavy client got, and the waits of the reader.</summary>
    public (double Used, double MeanMs, double P99Ms) Run(int seconds)
    {
        List<double> waitsMs = [];
        double used = 0;
        for (int second = 0; second < seconds; second++)
        {
            long startUs = _nowUs, spentUs = 0, probedUs = 0;
            for (int step = 0; step < 1000; step++)
            {
                spentUs += AdvanceTo(startUs + ((step + 1) * SecondUs / 1000));
                if (_nowUs % TimerUs == 0)
                    ReleaseDue();
                long waitUs = Math.Max(0, _threadFreeUs.Min() - _nowUs) + ForeignWaitUs;
                probedUs += waitUs;
                if (step * ReadsPerSecond / 1000 != (step + 1) * ReadsPerSecond / 1000)
                {
                    waitsMs.Add(waitUs / 1000.0);
                    Serve(ReadUs);
                }
            }

            (_heavy.Load, _reader.Rate, _reader.Load) = ((double)spentUs / SecondUs, ReadsPerSecond, ReadsPerSecond * 15.0 / SecondUs);
            used += _heavy.Load / _threadFreeUs.Length / seconds;
            if (IsFair)
                Judge(TimeSpan.FromMicroseconds(_control.IsContended ? probedUs / 1000 : 0));
        }

        waitsMs.Sort();
        return waitsMs.Count == 0 ? (used, 0, 0) : (used, waitsMs.Average(), waitsMs[waitsMs.Count * 99 / 100]);
    }

    private void Judge(TimeSpan threadWait)
    {
        _control.Judge([_heavy, _reader], threadWait, new FloodLimits(new HostShape(0, _threadFreeUs.Length).BusyCores));
        Assert.False(_reader.IsSlowed);
        _isPaced = _heavy.IsSlowed;
        if (_isPaced)
            _gate.Share = _control.Share;
        else
            Array.ForEach(_gate.Drain(), _ => Send());
    }

    private long AdvanceTo(long untilUs)
    {
        long spentUs = 0;
        while (_paidByEnd.TryPeek(out long paidUs, out long endUs) && endUs <= untilUs)
        {
            _paidByEnd.Dequeue();
            _nowUs = endUs;
            spentUs += CostUs;
            if (_isPaced)
                _gate.Settle(_nowUs, paidUs > 0 ? paidUs : CostUs, CostUs);
            Send();
        }

        _nowUs = untilUs;
        return spentUs;
    }

    private void Send()
    {
        if (!_isPaced)
        {
            _paidByEnd.Enqueue(0, Serve(CostUs));
            return;
        }

        Assert.True(_gate.TryEnqueue("request", 0), "a request was refused");
        ReleaseDue();
    }

    private void ReleaseDue()
    {
        while (_gate.TryDequeue(_nowUs, out _, out long paidUs))
            _paidByEnd.Enqueue(paidUs, Serve(CostUs));
    }

    /// <summary>Gives work to the thread that is free first, and returns its end.</summary>
    private long Serve(long costUs)
    {
        int thread = 0;
        for (int i = 1; i < _threadFreeUs.Length; i++)
            thread = _threadFreeUs[i] < _threadFreeUs[thread] ? i : thread;
        return _threadFreeUs[thread] = Math.Max(_threadFreeUs[thread], _nowUs) + costUs;
    }
}
