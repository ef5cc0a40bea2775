namespace Praetor.Core.Caching;

/// <summary>Something that readers keep and can make again, and that a <see cref="ReadBudget"/> may therefore take away.</summary>
public abstract class ReadCache
{
    /// <summary>The bytes that it is counted with.</summary>
    public long KeptBytes => Account?.Bytes ?? 0;

    internal ReadBudget.Account? Account { get; set; }

    /// <summary>Lets it survive the next round of evictions.</summary>
    public void NoteUse()
    {
        // All readers of a busy cache share this cache line, so they do not write to it without need.
        if (Account is { IsUsed: false } account)
            account.IsUsed = true;
    }

    /// <summary>Stops counting it, but leaves its content to the readers who still hold it.</summary>
    public void Release() => Account?.Budget.Release(this);

    /// <summary>Tells it that what it was derived from is left to its present readers.</summary>
    public virtual void Outdate() => Release();

    /// <summary>Stops counting it, and drops its content.</summary>
    public void Evict()
    {
        Release();
        Drop();
    }

    /// <summary>Lets go of the content. Any thread calls it, also under the budget's lock, so it must take no lock of its own.</summary>
    protected abstract void Drop();
}
