using System.Text;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Sessions;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>Keys that are held, and keys that cannot be taken during a lock-delay (ui 4.7).</summary>
internal static class LocksTopic
{
    /// <summary>Returns the topic. The end of a delay changes no table, so it is sent after the next heartbeat.</summary>
    public static ListTopic Named(string name) =>
        new([WatchTopic.Table(WatchTable.Sessions), WatchTopic.KvPrefix([])], ["key", "session", "lockIndex", "since", "delay"], static root => root.Index, Rows) { Name = name };

    private static IEnumerable<(byte[] Key, LiveRow Row)> Rows(StateRoot root, RecentChanges changes)
    {
        foreach (SessionRecord session in root.Sessions.All())
        {
            foreach (byte[] key in root.Kv.HeldBy(session.Id))
            {
                if (root.Viewer?.Rights.KeyRead(key) != false && root.Kv.TryGet(key, out KvEntry? entry))
                    yield return (key, RowOf(key, entry, entry.Writer.IsKnown ? new DateTimeOffset(entry.Writer.Time).ToUnixTimeMilliseconds() : 0, session.LockDelayNs));
            }
        }

        ILookup<string, RecentChange>? seen = null;
        foreach ((byte[] key, LockDelay delay) in root.Sessions.LockDelays())
        {
            root.Kv.TryGet(key, out KvEntry? entry);
            if (root.Viewer?.Rights.KeyRead(key) == false || entry?.Session is { Length: > 0 })
                continue;
            // The state has no clock. The delay began with the last change of the key, or before it.
            seen ??= changes.After(0).Where(static each => each.Change.Thing == ChangedThing.Key).ToLookup(static each => each.Change.Name);
            yield return (key, RowOf(key, entry, seen[Encoding.UTF8.GetString(key)].FirstOrDefault()?.Time.ToUnixTimeMilliseconds() ?? 0, delay.DelayNs));
        }
    }

    private static LiveRow RowOf(byte[] key, KvEntry? entry, long since, long delayNs) => LiveRow.Of(Encoding.UTF8.GetString(key), json =>
    {
        json.String(entry?.Session ?? "");
        json.Number(entry?.LockIndex ?? 0);
        json.Number(since);
        json.Number(Math.Min(delayNs, SessionRecord.MaxLockDelayNs) / 1_000_000);
    });
}
