using Praetor.Core.State;

namespace Praetor.Api.Http;

/// <summary>Limits the memory of shared answers. The oldest are dropped, and their next reader renders them again. Thread-safe.</summary>
/// <param name="maxBytes">The limit. The newest answer is kept whatever its size, because its readers are about to share it.</param>
internal sealed class RenderedBudget(long maxBytes)
{
    /// <summary>Memory of an answer besides its key and body.</summary>
    private const int EntryBytes = 512;

    private readonly Lock _gate = new();
    private readonly Queue<Entry> _kept = new();
    private long _bytes;

    /// <summary>Counts an answer that an owner has begun to keep.</summary>
    public void Add(DerivedAnswers owner, string key, int bodyBytes)
    {
        // A quarter more is an estimate for the compressed copy.
        var added = new Entry(new(owner), key, EntryBytes + (2L * key.Length) + bodyBytes + (bodyBytes / 4));
        lock (_gate)
        {
            _bytes += added.Bytes;
            while (_bytes > maxBytes && _kept.TryDequeue(out Entry? oldest))
            {
                _bytes -= oldest.Bytes;
                if (oldest.Owner.TryGetTarget(out DerivedAnswers? keeper))
                    keeper.Remove(oldest.Key);
            }

            _kept.Enqueue(added);
        }
    }

    /// <summary>The reference is weak, so that the answers of an outdated state are freed with it.</summary>
    private sealed record Entry(WeakReference<DerivedAnswers> Owner, string Key, long Bytes);
}
