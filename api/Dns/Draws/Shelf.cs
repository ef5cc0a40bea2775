using Praetor.Api.Dns.Answers;

namespace Praetor.Api.Dns.Draws;

/// <summary>An instance that stands for all with the same record, and the sum of their weights.</summary>
internal readonly record struct Lot(InstanceAnswers Instance, long Weight);

/// <summary>The lots of an urn that weigh at most 2 ^ <see cref="Scale"/>, and more than half of it. Immutable.</summary>
internal readonly struct Shelf(Lot[][] chunks, int count, int scale)
{
    private const int ChunkBits = 6;
    private const int ChunkMask = (1 << ChunkBits) - 1;

    public int Count => count;

    public int Scale => scale;

    public Lot this[int place] => chunks[place >> ChunkBits][place & ChunkMask];

    /// <summary>Makes one shelf after the other. Each shares its unchanged chunks with the last.</summary>
    internal sealed class Builder(int scale)
    {
        private Lot[][] _chunks = [];
        private Lot[][] _published = [];

        public int Count { get; private set; }

        public int Scale => scale;

        public Lot this[int place] => _chunks[place >> ChunkBits][place & ChunkMask];

        /// <summary>Appends a lot, and returns its place.</summary>
        public int Add(Lot lot)
        {
            Set(Count, lot);
            return Count++;
        }

        /// <summary>Moves the last lot to a place, and returns it.</summary>
        public Lot ReplaceByLast(int place)
        {
            Lot last = this[--Count];
            Set(place, last);
            Set(Count, default);
            if ((Count & ChunkMask) == 0)
                _chunks = _chunks[..^1];
            return last;
        }

        public Shelf Publish() => new(_published = _chunks, Count, scale);

        private void Set(int place, Lot lot)
        {
            (int at, int inChunk) = (place >> ChunkBits, place & ChunkMask);
            if (at == _chunks.Length)
                _chunks = [.. _chunks, new Lot[2]];
            else if (_chunks == _published)
                _chunks = [.. _chunks];
            ref Lot[] chunk = ref _chunks[at];
            if (inChunk == chunk.Length)
                Array.Resize(ref chunk, 2 * inChunk);
            else if (at < _published.Length && chunk == _published[at])
                chunk = [.. chunk];
            chunk[inChunk] = lot;
        }
    }
}
