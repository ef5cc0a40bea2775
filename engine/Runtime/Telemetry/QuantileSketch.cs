namespace Praetor.Runtime.Telemetry;

/// <summary>
/// Quantiles of positive numbers within 3 %: counts in buckets whose bounds grow by a constant factor, of the window under way and the one before it. Owned by its series.
/// </summary>
internal sealed class QuantileSketch
{
    /// <summary>Buckets per doubling: neighbours are 4.4 % apart.</summary>
    private const int PerDoubling = 16;

    /// <summary>Least number told from 0, as a power of two: about a microsecond in milliseconds.</summary>
    private const int LeastPower = -10;

    private const int Buckets = (34 - LeastPower) * PerDoubling;

    private int[] _now = new int[Buckets];
    private int[] _before = new int[Buckets];
    private int[]? _copied;
    private long _countNow;
    private long _countBefore;

    /// <summary>Adds a number. <see cref="CopyNewTo"/> leaves it out if it counts as copied.</summary>
    public void Add(double value, bool isCopied = false)
    {
        double place = value > 0 ? (Math.Log2(value) - LeastPower) * PerDoubling : 0;
        int bucket = (int)Math.Clamp(place, 0, Buckets - 1);
        _now[bucket]++;
        _countNow++;
        if (isCopied)
            (_copied ??= new int[Buckets])[bucket]++;
    }

    /// <summary>The window under way becomes the one before.</summary>
    public void Age()
    {
        (_now, _before) = (_before, _now);
        Array.Clear(_now);
        _countBefore = _countNow;
        _countNow = 0;
        _copied = null;
    }

    /// <summary>Adds the numbers that came since the last call to another sketch.</summary>
    public void CopyNewTo(QuantileSketch sum)
    {
        _copied ??= new int[Buckets];
        for (int i = 0; i < Buckets; i++)
        {
            int added = _now[i] - _copied[i];
            sum._now[i] += added;
            sum._countNow += added;
        }

        _now.CopyTo(_copied, 0);
    }

    /// <summary>Moves the window under way into that of another sketch.</summary>
    public void MoveTo(QuantileSketch sum)
    {
        Move(_now, sum._now);
        sum._countNow += _countNow;
        _countNow = 0;
        if (_copied is not null)
            Move(_copied, sum._copied ??= new int[Buckets]);

        static void Move(int[] from, int[] to)
        {
            for (int i = 0; i < Buckets; i++)
                to[i] += from[i];
            Array.Clear(from);
        }
    }

    /// <summary>How many numbers there are.</summary>
    public long Count => _countNow + _countBefore;

    public double Quantile(double share)
    {
        long total = Count;
        if (total == 0)
            return double.NaN;
        long wanted = (long)Math.Ceiling(share * total);
        long seen = 0;
        for (int i = 0; i < Buckets; i++)
        {
            seen += _now[i] + _before[i];
            if (seen >= wanted && seen > 0)
                return i == 0 ? 0 : Math.Pow(2, LeastPower + ((i + 0.5) / PerDoubling));
        }

        return double.NaN;
    }
}
