namespace Praetor.Core.State;

/// <summary>
/// Ids in the record heap. They grow for the lifetime of the process, are never reused, and are local to this server: snapshots and log
/// entries do not contain them.
/// </summary>
internal sealed class VersionIds
{
    private long _last;

    /// <summary>The highest id so far. Any thread; it is at least that of each root that the thread has seen.</summary>
    public long Last => Volatile.Read(ref _last);

    public long Next() => ++_last;
}
