using Praetor.Core.State;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>Folds many similar changes of one moment, such as those of an import, into one line (ui 2.3). Pure.</summary>
internal static class ChangeRuns
{
    /// <summary>A deployment registers its instances one by one.</summary>
    private static readonly (int Least, TimeSpan Gap) s_ofRegistrations = (3, TimeSpan.FromMinutes(1));

    /// <summary>No person makes so many changes so quickly.</summary>
    private static readonly (int Least, TimeSpan Gap) s_ofOthers = (10, TimeSpan.FromSeconds(5));

    /// <summary>Returns lines of one change or of a run, each at the place of its newest change. Changes come the newest first.</summary>
    public static IEnumerable<List<RecentChange>> Of(IEnumerable<RecentChange> changes)
    {
        var open = new Dictionary<(ChangedThing Thing, string Verb, string By), List<RecentChange>>();
        var all = new List<(RecentChange Change, List<RecentChange> Run)>();
        foreach (RecentChange change in changes)
        {
            (ChangedThing, string, string) key = (change.Change.Thing, VerbOf(change.Change), WriterOf(change.Change));
            if (!open.TryGetValue(key, out List<RecentChange>? run) || run[^1].Time - change.Time >= RuleOf(change).Gap)
                open[key] = run = [];
            run.Add(change);
            all.Add((change, run));
        }

        foreach ((RecentChange change, List<RecentChange> run) in all)
        {
            if (run.Count < RuleOf(change).Least)
                yield return [change];
            else if (ReferenceEquals(run[0], change))
                yield return run;
        }
    }

    /// <summary>What all changes of a run did. An import creates some things, and replaces others.</summary>
    public static string VerbOf(StateChange change) => change.To is "created" or "changed" ? "written" : change.To;

    /// <summary>The writer of a run. It counts only for keys, because each agent writes its checks with its own token.</summary>
    public static string WriterOf(StateChange change) => change.Thing == ChangedThing.Key ? change.By : "";

    private static (int Least, TimeSpan Gap) RuleOf(RecentChange change) =>
        change.Change.To is "registered" or "removed" ? s_ofRegistrations : s_ofOthers;
}
