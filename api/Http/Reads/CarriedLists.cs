using Praetor.Core.Caching;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Http.Reads;

/// <summary>
/// The newest answers to the recent questions about a service, in which the next ones find their pieces. Each answer is counted by itself;
/// this is a <see cref="ReadCache"/> so that they are evicted with the roster. Thread-safe, without a lock.
/// </summary>
internal sealed class CarriedLists : ReadCache
{
    /// <summary>A new piece is looked for in all of them.</summary>
    private const int MaxLists = 8;

    private volatile Entry[] _entries = [];

    /// <summary>Returns those of a service; null if it has none.</summary>
    public static CarriedLists? Find(Roster roster) => roster.Carried.Find<CarriedLists>(nameof(CarriedLists));

    /// <summary>Returns those of a service with instances.</summary>
    public static CarriedLists Of(Roster roster) => Find(roster) ?? roster.Carried.Keep(nameof(CarriedLists), new CarriedLists());

    /// <summary>Returns the lists with pieces of one form. The answer to the same question comes first.</summary>
    public List<PieceCursor> CursorsFor(string key, InstanceForm form, bool isIndented)
    {
        List<PieceCursor> found = [];
        foreach (Entry entry in _entries)
        {
            if (entry.Key == key || (entry.Form == form && entry.IsIndented == isIndented))
                found.Insert(entry.Key == key ? 0 : found.Count, new(entry.Runs));
        }

        return found;
    }

    /// <summary>Replaces the answer to a question, unless that is of a later state.</summary>
    public void Add(Entry added)
    {
        Entry[] before;
        Entry? leaving;
        do
        {
            before = _entries;
            leaving = Array.Find(before, entry => entry.Key == added.Key);
            if (leaving?.Index > added.Index)
                return;
            leaving ??= before.Length == MaxLists ? before[^1] : null;
        }
        while (!TryReplace(before, [added, .. Array.FindAll(before, entry => entry.Answer != leaving?.Answer)]));
        leaving?.Answer.EndCarrying(isReplaced: leaving.Key == added.Key);
    }

    public bool Contains(RenderedAnswer answer) => Array.Exists(_entries, entry => entry.Answer == answer);

    public void Remove(RenderedAnswer answer)
    {
        Entry[] before;
        do
            before = _entries;
        while (!TryReplace(before, Array.FindAll(before, entry => entry.Answer != answer)));
    }

    protected override void Drop()
    {
        foreach (Entry entry in _entries)
            entry.Answer.Evict();
    }

    private bool TryReplace(Entry[] before, Entry[] after) => Interlocked.CompareExchange(ref _entries, after, before) == before;

    internal sealed record Entry(RenderedAnswer Answer, string Key, long Index, InstanceForm Form, bool IsIndented, BodyPart[] Runs);
}
