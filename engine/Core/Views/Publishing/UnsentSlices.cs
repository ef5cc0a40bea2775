namespace Praetor.Core.Views.Publishing;

/// <summary>
/// What an agent still lacks of a view that travels in pieces. The hash of its key puts each row into a slice, and a piece has the present
/// rows of some slices. So the server keeps neither rows nor an old state meanwhile. Not thread-safe.
/// </summary>
internal sealed class UnsentSlices
{
    /// <summary>Each slice lies within one bucket of any digest.</summary>
    private const int Slices = Digest.MaxBuckets;

    /// <summary>The length of each slice at the beginning; 0 for one that the agent has.</summary>
    private readonly int[] _bytes;
    private int _place;

    private UnsentSlices(int[] bytes) => _bytes = bytes;

    /// <summary>True if the agent has all rows.</summary>
    public bool IsEmpty => !_bytes.AsSpan().ContainsAnyExcept(0);

    /// <summary>Removes the slices of one piece, at least one. Returns the test for its keys.</summary>
    public Func<string, bool> TakePiece(int pieceBytes)
    {
        bool[] isTaken = new bool[Slices];
        for (long taken = 0; _place < Slices; _place++)
        {
            int slice = SliceAt(_place);
            if (taken > 0 && taken + _bytes[slice] > pieceBytes)
                break;
            taken += _bytes[slice];
            isTaken[slice] = _bytes[slice] > 0;
            _bytes[slice] = 0;
        }

        return key => isTaken[Digest.BucketOf(Digest.HashOf(key), Slices)];
    }

    /// <summary>Reverses the bits. Buckets then become complete one by one, and an agent that resumes keeps those.</summary>
    private static int SliceAt(int place)
    {
        int slice = 0;
        for (int bit = 1; bit < Slices; bit <<= 1)
            slice = (slice << 1) | ((place & bit) == 0 ? 0 : 1);
        return slice;
    }

    /// <summary>The first pass, which finds the digest and the lengths of the slices. It keeps no row.</summary>
    /// <param name="theirs">The agent's digest; empty if it has nothing.</param>
    /// <param name="maxBytes">Size of the largest view that the agent takes.</param>
    internal sealed class Survey(IReadOnlyList<ulong> theirs, int maxBytes) : IRowSink
    {
        /// <summary>Hashes, because the keys of a large view would take megabytes.</summary>
        private readonly HashSet<ulong> _keys = [];
        private readonly int[] _bytes = new int[Slices];

        /// <summary>The digest of all rows, with as many buckets as the agent's.</summary>
        public ulong[] Ours { get; } = new ulong[theirs.Count];

        /// <summary>The length of all rows.</summary>
        public long Bytes { get; private set; }

        public bool Wants(string key) => _keys.Add(Digest.HashOf(key));

        public ViewEnd Add(string key, ReadOnlySpan<byte> value)
        {
            ulong hash = Digest.HashOf(key);
            int bytes = Feed.RowBytes + key.Length + value.Length;
            _bytes[Digest.BucketOf(hash, Slices)] += bytes;
            if (Ours.Length > 0)
                Ours[Digest.BucketOf(hash, Ours.Length)] += Digest.HashOf(hash, value);
            Bytes += bytes;
            return Bytes > maxBytes ? ViewEnd.TooLarge : ViewEnd.None;
        }

        /// <summary>Returns the slices of the buckets in which the digests differ.</summary>
        public UnsentSlices Unsent()
        {
            for (int slice = 0; slice < Slices && Ours.Length > 0; slice++)
            {
                int bucket = Digest.BucketOf((ulong)slice, Ours.Length);
                if (Ours[bucket] == theirs[bucket])
                    _bytes[slice] = 0;
            }

            return new UnsentSlices(_bytes);
        }
    }
}
