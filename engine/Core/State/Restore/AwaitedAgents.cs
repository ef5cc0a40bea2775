using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Restore;

/// <summary>
/// Marks imported nodes whose agents have not joined yet (consul-snapshot 4.1). The mark is the output of their gossip check: operators see it, and every leader has it.
/// </summary>
public static class AwaitedAgents
{
    private const string Mark = "Imported from Consul. The node is removed unless its agent joins by ";

    /// <summary>Time for replacing all agents of a datacenter.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromHours(24);

    /// <summary>Returns the time until which the node of a gossip check is kept; null if it has no mark.</summary>
    public static DateTimeOffset? DueBy(CheckRecord check) =>
        check.Output.StartsWith(Mark, StringComparison.Ordinal) && GoTime.TryParse(check.Output[Mark.Length..], out DateTimeOffset due) ? due : null;

    internal static CheckRecord Marked(CheckRecord check, DateTimeOffset dueBy) => check with { Output = Mark + GoTime.Format(dueBy.AddTicks(-(dueBy.Ticks % TimeSpan.TicksPerSecond))) };
}
