using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Restore;

/// <summary>
/// Marks imported nodes whose agents have not joined yet (consul-snapshot 4.1). The mark is the output of their gossip check: operators see it, and every leader has it.
/// </summary>
public static class AwaitedAgents
{
    private const string Mark = "Imported from Consul. The node is removed unless its agent joins by ";

    /// <summary>In the notes, because the output decides how every release applies a conditional restore.</summary>
    private const string ExpectedMark = "This check fails unless the agent joins within seconds of the switch from Consul";

    /// <summary>Time for replacing all agents of a datacenter.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromHours(24);

    /// <summary>Returns the time until which the node of a gossip check is kept; null if it has no mark.</summary>
    public static DateTimeOffset? DueBy(CheckRecord check) =>
        check.Output.StartsWith(Mark, StringComparison.Ordinal) && GoTime.TryParse(check.Output[Mark.Length..], out DateTimeOffset due) ? due : null;

    /// <summary>The marked nodes that count as alive, and have services or sessions.</summary>
    public static IEnumerable<string> InUse(StateRoot root) => root.Catalog.Nodes().Select(static node => node.Name).Where(node =>
        root.Catalog.FindCheck(node, CatalogBatch.AgentCheck) is { Status: CheckStatus.Passing } check && DueBy(check) is not null
        && (root.Catalog.ServicesOfNode(node).Any() || root.Sessions.OfNode(node).Any()));

    /// <summary>The passing gossip checks of the nodes whose agents take part in a switch, and have not joined.</summary>
    public static IEnumerable<CheckRecord> ExpectedIn(CatalogTables catalog) => catalog.Nodes()
        .Select(node => catalog.FindCheck(node.Name, CatalogBatch.AgentCheck)).OfType<CheckRecord>()
        .Where(static check => check is { Status: CheckStatus.Passing, Notes: ExpectedMark });

    internal static CheckRecord Expected(CheckRecord check) => check with { Notes = ExpectedMark };

    internal static CheckRecord Marked(CheckRecord check, DateTimeOffset dueBy) => check with { Output = Mark + GoTime.Format(dueBy.AddTicks(-(dueBy.Ticks % TimeSpan.TicksPerSecond))) };
}
