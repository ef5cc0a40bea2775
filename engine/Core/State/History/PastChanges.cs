using System.Text;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.History;

/// <summary>The changes that the state itself remembers with their time: versions of keys and statuses of checks (ui 2.3).</summary>
public static class PastChanges
{
    /// <summary>Returns the newest changes up to an index and before a time, the oldest first. It looks at every key and version.</summary>
    public static IEnumerable<StateChange> Before(StateRoot root, long lastIndex, DateTime end, int maxCount)
    {
        var newest = new PriorityQueue<Candidate, (long Ticks, long Index)>();
        foreach ((ReadOnlyMemory<byte> key, KeptVersions versions) in root.History.Versions.Scan([]))
        {
            ReadOnlyMemory<byte> name = key[^HistoryKey.NameOf(key.Span).Length..];
            // Only a check that still exists tells its service, and thus who may read about it.
            if (versions.All[0] is PastValue)
                AddValues(name, versions.All);
            else if (root.Catalog.Find<CheckRecord>(root.Catalog.CheckTable.ByNode, name.Span) is { } check)
                AddStatuses(check, versions.All);
        }

        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in root.Kv.Scan([]))
            AddWrite(key, entry);
        while (newest.Count > 0)
            yield return newest.Dequeue().ToChange();

        void AddValues(ReadOnlyMemory<byte> key, PastVersion[] versions)
        {
            root.Kv.TryGet(key.Span, out KvEntry? next);
            for (int i = versions.Length - 1; i >= 0; i--)
            {
                var past = (PastValue)versions[i];
                if (past.IsDeletion(next))
                    Add(new Candidate(key, null, "", "deleted", past.Index, past.Writer));
                AddWrite(key, past.Entry);
                next = past.Entry;
            }
        }

        void AddStatuses(CheckRecord check, PastVersion[] versions)
        {
            string from = "";
            foreach (PastStatus past in versions.Cast<PastStatus>())
            {
                if (from.Length > 0 || past.Status != CheckStatus.Passing)
                    Add(new Candidate(default, check, from, past.Status, past.Index, past.Writer));
                from = past.Status;
            }
        }

        void AddWrite(ReadOnlyMemory<byte> key, KvEntry entry) =>
            Add(new Candidate(key, null, "", entry.CreateIndex == entry.ModifyIndex ? "created" : "written", entry.ModifyIndex, entry.Writer));

        void Add(Candidate change)
        {
            if (!change.Writer.IsKnown || change.Index > lastIndex || change.Writer.Time >= end)
                return;
            newest.Enqueue(change, (change.Writer.Time.Ticks, change.Index));
            if (newest.Count > maxCount)
                newest.Dequeue();
        }
    }

    /// <summary>A change of a key or a check. It allocates nothing, because most are displaced by newer ones.</summary>
    private readonly record struct Candidate(ReadOnlyMemory<byte> Key, CheckRecord? Check, string From, string To, long Index, Writer Writer)
    {
        public StateChange ToChange()
        {
            StateChange change = Check is null ? new StateChange(ChangedThing.Key, Encoding.UTF8.GetString(Key.Span), "", From, To, Index) : StateChange.OfStatus(Check, From, To, Index);
            return change with { By = Writer.AccessorId ?? "", Time = Writer.Time };
        }
    }
}
