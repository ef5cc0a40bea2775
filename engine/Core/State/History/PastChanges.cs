using System.Text;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.History;

/// <summary>The changes that the state itself remembers with their time: versions of keys and statuses of checks (ui 2.3).</summary>
public static class PastChanges
{
    /// <summary>Returns the newest changes before a time, the oldest first. It looks at every key and version.</summary>
    public static IEnumerable<StateChange> Before(StateRoot root, DateTime end, int maxCount)
    {
        var newest = new PriorityQueue<StateChange, (long Ticks, long Index)>();
        foreach ((ReadOnlyMemory<byte> key, KeptVersions versions) in root.History.Versions.Scan([]))
        {
            ReadOnlySpan<byte> name = HistoryKey.NameOf(key.Span);
            // Only a check that still exists tells its service, and thus who may read about it.
            if (versions.All[0] is PastValue)
                AddValues(name, versions.All);
            else if (root.Catalog.ChecksByNode.TryGet(name, out CheckRecord? check))
                AddStatuses(check, versions.All);
        }

        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in root.Kv.Scan([]))
            AddWrite(key.Span, entry);
        while (newest.Count > 0)
            yield return newest.Dequeue();

        void AddValues(ReadOnlySpan<byte> key, PastVersion[] versions)
        {
            root.Kv.TryGet(key, out KvEntry? next);
            for (int i = versions.Length - 1; i >= 0; i--)
            {
                var past = (PastValue)versions[i];
                if (past.IsDeletion(next))
                    AddKey(key, "deleted", past.Index, past.Writer);
                AddWrite(key, past.Entry);
                next = past.Entry;
            }
        }

        void AddStatuses(CheckRecord check, PastVersion[] versions)
        {
            string from = "";
            foreach (PastStatus past in versions.Cast<PastStatus>())
            {
                if (IsWanted(past.Writer) && (from.Length > 0 || past.Status != CheckStatus.Passing))
                    Add(StateChange.OfStatus(check, from, past.Status, past.Index), past.Writer);
                from = past.Status;
            }
        }

        void AddWrite(ReadOnlySpan<byte> key, KvEntry entry) => AddKey(key, entry.CreateIndex == entry.ModifyIndex ? "created" : "written", entry.ModifyIndex, entry.Writer);

        void AddKey(ReadOnlySpan<byte> key, string what, long index, Writer writer)
        {
            if (IsWanted(writer))
                Add(new StateChange(ChangedThing.Key, Encoding.UTF8.GetString(key), "", "", what, index), writer);
        }

        bool IsWanted(Writer writer) => writer.IsKnown && writer.Time < end;

        void Add(StateChange change, Writer writer)
        {
            newest.Enqueue(change with { By = writer.AccessorId ?? "", Time = writer.Time }, (writer.Time.Ticks, change.Index));
            if (newest.Count > maxCount)
                newest.Dequeue();
        }
    }
}
