using Praetor.Core.Codec;

namespace Praetor.Core.Doctor;

/// <summary>The findings about duties that fail. The names are sent to other agents, and must stay.</summary>
public static class DutyChecks
{
    /// <summary>The last reload has failed.</summary>
    public const string Reload = "reload";

    /// <summary>An automatic reload has left out changed settings of TLS or gossip encryption.</summary>
    public const string HeldSettings = "held settings";

    /// <summary>The query of a configured watch fails.</summary>
    public const string WatchQuery = "watch query";

    /// <summary>The last run of a watch's handler has failed.</summary>
    public const string WatchHandler = "watch handler";

    /// <summary>The result of a watch is empty for lack of rights.</summary>
    public const string WatchRights = "watch rights";

    /// <summary>The agent token may not write the node.</summary>
    public const string NodeRights = "node rights";

    /// <summary>The start has left out a service whose file is unreadable.</summary>
    public const string StoredServices = "stored services";

    private const string Separator = ": ";

    /// <summary>Returns the symptom of a duty.</summary>
    /// <param name="node">The agent.</param>
    /// <param name="duty">The name of the duty.</param>
    /// <param name="cause">Empty if it is unknown, or hidden from the caller.</param>
    public static Symptom SymptomOf(string node, string duty, string cause = "") =>
        new(SymptomKind.FailingDuty, node, cause.Length > 0 ? duty + Separator + cause : duty);

    internal static void Check(Symptom symptom, SeenAgent[] node, FindingList found)
    {
        string[] parts = symptom.Detail.Split(Separator, 2);
        (string text, string remedy) = WordsOf(parts[0]);
        if (parts is [_, string cause])
            text += $" Cause: {cause.TrimEnd('.')}.";
        else
            remedy += " The agent's log has the cause. With agent:read, `praetor doctor` at that agent shows most causes.";
        found.Add(isCritical: parts[0] == Reload, Topics.Duties, node, text, remedy);
    }

    private static (string Text, string Remedy) WordsOf(string duty) => duty switch
    {
        Reload => ("The last reload has failed: the agent ignores changes of its files, and would not start again.",
            "Do not restart it. Correct the files, and run `praetor reload` there."),
        HeldSettings => ("Changed settings of TLS or gossip encryption are not in effect: auto_reload_config does not apply them.",
            "Check them, and run `praetor reload` there."),
        WatchQuery => ("The query of a watch keeps failing, so its handler hears of no change.",
            "Correct the watch, or the rights of its token. It asks again by itself."),
        WatchHandler => ("The handler of a watch has failed, so it may have missed a change.",
            "Repair the handler, or what it calls. It runs again at the next change, and except for events at `praetor reload`."),
        WatchRights => ("A watch gets an empty result, because its token may not read what it watches.",
            "Give the watch a `token` with the rights that watches.md lists. Without one it uses acl.tokens.default."),
        NodeRights => ("The agent token may not write the agent's node, so its metadata and its coordinate are not updated.",
            "Give the agent a token with node:write on its name (`praetor acl set-agent-token agent TOKEN`)."),
        StoredServices => ("A service that was registered at the agent is missing since its start, because its file is unreadable.",
            "Register the service again, with its checks. If nobody needs it, delete the file and restart the agent."),
        _ => ($"The background task {GoQuote.Quote(duty)} keeps failing.",
            "Mend the cause; findings.md says what each task needs. If nothing outside of Praetor is at fault, report it as a bug."),
    };
}
