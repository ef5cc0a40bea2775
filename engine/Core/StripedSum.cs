using System.Runtime.CompilerServices;

namespace Praetor.Core;

/// <summary>Figures that can be added up.</summary>
public interface ISummand<T> where T : struct
{
    /// <summary>Adds these figures to a sum, and begins again at zero.</summary>
    void MoveTo(ref T sum);
}

/// <summary>
/// Figures that many threads add to, and that are read rarely. A thread that adds often gets a stripe of its own, and then writes no
/// shared memory. The others add under a lock. So memory follows the rate of additions, not the number of sums or cores. Thread-safe.
/// </summary>
/// <param name="usesPerStripe">So many additions between two calls of <see cref="EndPeriod"/> earn a stripe, or keep it.</param>
public sealed class StripedSum<T>(int usesPerStripe) where T : struct, ISummand<T>
{
    private readonly Lock _gate = new();
    private PerThread<Stripe> _stripes = new();
    private T _sum;
    private int _lockedUses;

    /// <summary>Gives access to some part of the sum, to add to it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Access Add()
    {
        if (_stripes.Own is not { } own || !own.TryTake())
            return AddLocked();
        own.Uses++;
        return new Access(ref own.Part, own, null);
    }

    private Access AddLocked()
    {
        lock (_gate)
        {
            if (++_lockedUses < usesPerStripe)
                return Whole();
            _lockedUses = 0;
            _stripes.Add(new Stripe { Uses = usesPerStripe });
            return Whole();
        }
    }

    /// <summary>Gives access to the sum of all that was added.</summary>
    public Access Read() => Gather(endsPeriod: false);

    /// <summary>The same, and frees the stripes that were used too little.</summary>
    public Access EndPeriod() => Gather(endsPeriod: true);

    private Access Whole()
    {
        _gate.Enter();
        return new Access(ref _sum, null, _gate);
    }

    private Access Gather(bool endsPeriod)
    {
        lock (_gate)
        {
            foreach (ref Stripe? place in _stripes.All)
            {
                if (place is not { } stripe)
                    continue;
                for (SpinWait wait = default; !stripe.TryTake();)
                    wait.SpinOnce();
                stripe.Part.MoveTo(ref _sum);
                if (endsPeriod && stripe.Uses < usesPerStripe)
                {
                    // It stays taken, so a thread that has just found it adds under the lock.
                    place = null;
                    continue;
                }

                stripe.Uses = endsPeriod ? 0 : stripe.Uses;
                stripe.Release();
            }

            _stripes.Trim();
            _lockedUses = endsPeriod ? 0 : _lockedUses;
            return Whole();
        }
    }

    /// <summary>Sole access to figures, until it is disposed.</summary>
    public readonly ref struct Access
    {
        private readonly ref T _value;
        private readonly Stripe? _stripe;
        private readonly Lock? _gate;

        internal Access(ref T value, Stripe? stripe, Lock? gate)
        {
            _value = ref value;
            _stripe = stripe;
            _gate = gate;
        }

        /// <summary>The figures.</summary>
        public ref T Value => ref _value;

        /// <summary>Ends the access.</summary>
        public void Dispose()
        {
            _stripe?.Release();
            _gate?.Exit();
        }
    }

    internal sealed class Stripe
    {
        public T Part;
        public long Uses;
        private int _isTaken;

        public CachePadding Padding { get; }

        public bool TryTake() => Interlocked.Exchange(ref _isTaken, 1) == 0;

        public void Release() => Volatile.Write(ref _isTaken, 0);
    }
}

/// <summary>A count that busy threads raise without writing shared memory. Thread-safe.</summary>
public sealed class ThreadCounter
{
    private readonly StripedSum<Part> _sum = new(usesPerStripe: 1024);

    /// <summary>The count.</summary>
    public long Value
    {
        get
        {
            using StripedSum<Part>.Access all = _sum.Read();
            return all.Value.Count;
        }
    }

    /// <summary>Adds one.</summary>
    public void Increment()
    {
        using StripedSum<Part>.Access part = _sum.Add();
        part.Value.Count++;
    }

    private struct Part : ISummand<Part>
    {
        public long Count;

        public void MoveTo(ref Part sum) => (sum.Count, Count) = (sum.Count + Count, 0);
    }
}
