using System.Security.Cryptography;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>
/// The tables that a server of the primary has lately listed, so that the next list costs only what has changed. They share their
/// memory with the state. Whatever is forgotten costs one whole list. Thread-safe.
/// </summary>
/// <param name="time">Clock.</param>
internal sealed class SentLists(TimeProvider time)
{
    /// <summary>A secondary needs two for each table.</summary>
    private const int MaxLists = 1024;

    /// <summary>Longer than a secondary waits for a change.</summary>
    private static readonly TimeSpan s_keptTime = TimeSpan.FromMinutes(6);

    private readonly Lock _gate = new();
    private readonly List<Sent> _lists = [];

    /// <summary>It begins at random, so that the ids of another server or run mean nothing here.</summary>
    private long _lastId = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) >>> 2;

    /// <summary>Returns the changes after a list, or null. The lists that its receiver has passed or lost are forgotten.</summary>
    public ChangedKeys? Find(ReplicatedTable table, long id)
    {
        lock (_gate)
        {
            if (_lists.Find(list => list.Id == id && list.Table == table) is not { } found)
                return null;
            _lists.RemoveAll(list => list.Id == found.EarlierId || (list.EarlierId == found.EarlierId && list != found));
            return found.Changes;
        }
    }

    /// <summary>Notes a list, and returns its id.</summary>
    /// <param name="table">The table.</param>
    /// <param name="changes">Its changes from now on.</param>
    /// <param name="earlierId">The list that its receiver has; 0 for none.</param>
    public long Add(ReplicatedTable table, ChangedKeys changes, long earlierId)
    {
        lock (_gate)
        {
            _lists.RemoveAll(list => time.GetElapsedTime(list.SentAt) > s_keptTime);
            if (_lists.Count == MaxLists)
                _lists.RemoveAt(0);
            long id = ++_lastId;
            // First lists have nothing in common, so each gets an origin of its own.
            _lists.Add(new Sent(id, earlierId == 0 ? -id : earlierId, table, changes, time.GetTimestamp()));
            return id;
        }
    }

    /// <summary>Lets go of all tables.</summary>
    public void Clear()
    {
        lock (_gate)
            _lists.Clear();
    }

    private sealed record Sent(long Id, long EarlierId, ReplicatedTable Table, ChangedKeys Changes, long SentAt);
}
