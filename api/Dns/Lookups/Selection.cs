using Praetor.Api.Dns.Answers;

namespace Praetor.Api.Dns.Lookups;

/// <summary>The instances selected for one answer, in random order. Also detects duplicates. Reused.</summary>
public sealed class Selection
{
    /// <summary>Stands for a weight of 0. It is so small that these instances follow all others, in random order.</summary>
    private const float LeastWeight = 1e-12f;

    private long[] _draws = [];
    private int[] _chosen = new int[64];
    private int[] _marks = new int[64];
    private int _mark;

    /// <summary>Positions in <see cref="ServiceAnswers.Instances"/>.</summary>
    public ReadOnlySpan<int> Chosen => _chosen.AsSpan(0, Count);

    /// <summary>Number of selected instances.</summary>
    public int Count { get; private set; }

    /// <summary>Selects the healthy instances with a tag, and shuffles them.</summary>
    /// <param name="source">All instances.</param>
    /// <param name="lowerTag">Tag in lower case; empty for any.</param>
    /// <param name="onlyPassing">True to require that all checks pass; false only excludes critical ones.</param>
    /// <param name="shuffler">Determines the order.</param>
    public void Choose(ServiceAnswers source, ReadOnlySpan<char> lowerTag, bool onlyPassing, Shuffler shuffler)
    {
        InstanceAnswers[] instances = source.Instances;
        Begin(source);
        for (int i = 0; i < instances.Length; i++)
        {
            if (ReasonToOmit(instances[i], lowerTag, onlyPassing) == OmissionReason.None)
                _chosen[Count++] = i;
        }
        shuffler.Shuffle(_chosen.AsSpan(0, Count));
    }

    /// <summary>Orders the selected instances at random. The chance of each to come next is its share of the remaining weight (dns 5).</summary>
    public void OrderByWeight(ServiceAnswers source, Shuffler shuffler)
    {
        if (_draws.Length < Count)
            _draws = new long[_chosen.Length];
        for (int i = 0; i < Count; i++)
        {
            // Each instance draws a waiting time with its weight as the rate. Positive floats sort as their bits do.
            float wait = shuffler.Exponential() / Math.Max(source.Instances[_chosen[i]].Weight, LeastWeight);
            _draws[i] = ((long)BitConverter.SingleToInt32Bits(wait) << 32) | (uint)_chosen[i];
        }

        _draws.AsSpan(0, Count).Sort();
        for (int i = 0; i < Count; i++)
            _chosen[i] = (int)(_draws[i] & int.MaxValue);
    }

    /// <summary>Decides whether an answer has an instance, and if not, why.</summary>
    public static OmissionReason ReasonToOmit(InstanceAnswers instance, ReadOnlySpan<char> lowerTag, bool onlyPassing) =>
        !lowerTag.IsEmpty && !instance.HasTag(lowerTag) ? OmissionReason.Tag
        : !instance.Instance.NotCritical ? OmissionReason.Critical
        : onlyPassing && !instance.Instance.AllPassing ? OmissionReason.Warning
        : OmissionReason.None;

    /// <summary>Selects all instances, in their order.</summary>
    public void ChooseAll(ServiceAnswers source)
    {
        Begin(source);
        for (int i = 0; i < source.Instances.Length; i++)
            _chosen[Count++] = i;
    }

    private void Begin(ServiceAnswers source)
    {
        if (_chosen.Length < source.Instances.Length)
            _chosen = new int[source.Instances.Length];
        if (_marks.Length < source.IdCount)
            (_marks, _mark) = (new int[source.IdCount], 0);
        if (_mark == int.MaxValue)
        {
            Array.Clear(_marks);
            _mark = 0;
        }

        _mark++;
        Count = 0;
    }

    /// <summary>True when a number is passed for the first time since <see cref="Choose"/>.</summary>
    public bool IsFirst(int id)
    {
        if (_marks[id] == _mark)
            return false;
        _marks[id] = _mark;
        return true;
    }
}
