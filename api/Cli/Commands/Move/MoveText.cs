using System.Globalization;
using System.Text;
using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Move;

/// <summary>The status of the move (move 2) for a person. The next step comes last, where the eye rests. Pure.</summary>
internal static class MoveText
{
    private const int MaxHosts = 20;
    private const int MaxObstacles = 10;
    private const string Rest = "`praetor move status -all` lists all.";

    /// <summary>The whole text. Its lists are bounded, unless <paramref name="showsAll"/>.</summary>
    public static string Of(JsonElement status, bool showsAll)
    {
        string phase = status.Text("Phase");
        List<Host> hosts = [];
        foreach (JsonElement host in status.Field("Hosts").Elements())
            hosts.Add(new(host.Text("Node"), host.Text("Address"), host.IsSet("Server"), host.Text("State"), host.Text("Version")));

        List<string[]> facts = [["Phase:", phase + MeaningOfPhase(phase)]];
        if (hosts.Count > 0)
            facts.Add(["Hosts:", $"{hosts.Count} ({Tally(hosts)})"]);
        if (status.Number("CopyIndex") > 0)
            facts.Add(["Copy:", $"Consul's index {status.Number("CopyIndex")}, imported at {status.Text("CopiedAt")}"]);
        if (status.Text("Abort") is { Length: > 0 } abort)
            facts.Add(["Aborted:", $"attempt {status.Number("Attempt")}: {abort}"]);
        if (status.Number("HoldMs") > 0)
            facts.Add(["Hold:", $"attempt {status.Number("Attempt")} held writes for {status.Number("HoldMs")} ms"]);

        var text = new StringBuilder(ColumnTable.Format(facts));
        if (string.Join(", ", hosts.Select(static host => host.Version).Except([""]).Order(StringComparer.Ordinal)) is [_, ..] versions)
            text.Append("Consul: ").Append(CliOutput.Plain(versions)).Append('\n');
        if (status.Text("Drain") is [_, ..] drain)
            text.Append('\n').Append(CliOutput.Plain(drain)).Append(".\n");
        AppendHosts(text, showsAll ? hosts : hosts.FindAll(host => NeedsAttention(host.State, phase)), showsAll);
        AppendObstacles(text, status.Field("Obstacles"), showsAll);
        if (status.Text("Next") is { Length: > 0 } next)
            text.Append("\nNext: ").Append(CliOutput.Plain(next)).Append('\n');
        return text.ToString();
    }

    /// <summary>The length of a list; 0 if there is none.</summary>
    public static int Count(JsonElement list) => list.ValueKind == JsonValueKind.Array ? list.GetArrayLength() : 0;

    private static bool NeedsAttention(string state, string phase) => state switch
    {
        "front" => phase is "switched" or "finished",
        "praetor" => phase == "finished",
        "finished" => false,
        _ => true,
    };

    private static string MeaningOfPhase(string phase) => phase switch
    {
        "none" => " (no move has started)",
        "copying" => " (Consul is the authority, and Praetor keeps a copy)",
        "switching" => " (an attempt to switch is under way)",
        "switched" or "finished" => " (Praetor is the authority)",
        _ => "",
    };

    private static string MeaningOfState(string state) => state switch
    {
        "consul" => "no Praetor reports from there",
        "front" => "Praetor runs in front of Consul",
        "down" => "failed in gossip",
        "praetor" => "Consul's files are still in place",
        "finished" => "Praetor runs alone",
        _ => "-",
    };

    private static string Tally(List<Host> hosts) => string.Join(", ", hosts.GroupBy(static host => host.State)
        .OrderBy(static same => same.Key, StringComparer.Ordinal).Select(static same => $"{same.Count()} {same.Key}"));

    private static void AppendHosts(StringBuilder text, List<Host> hosts, bool showsAll)
    {
        if (hosts.Count == 0)
            return;
        // What stops the move must not fall off the end of the list.
        hosts.Sort(static (a, b) => a.Rank != b.Rank ? a.Rank - b.Rank : string.CompareOrdinal(a.Node, b.Node));
        int shown = showsAll ? hosts.Count : Math.Min(hosts.Count, MaxHosts);
        List<string[]> rows = [["Node", "Address", "Type", "State", "Meaning"]];
        foreach (Host host in hosts[..shown])
            rows.Add([host.Node, host.Address, host.IsServer ? "server" : "client", host.State, MeaningOfState(host.State)]);
        text.Append(showsAll ? "\n" : "\nHosts that need attention:\n").Append(ColumnTable.Format(rows));
        AppendRest(text, hosts.Count - shown);
    }

    private static void AppendObstacles(StringBuilder text, JsonElement obstacles, bool showsAll)
    {
        int count = Count(obstacles), shown = 0;
        if (count > 0)
            text.Append(CultureInfo.InvariantCulture, $"\nObstacles: {count}\n");
        foreach (JsonElement obstacle in obstacles.Elements())
        {
            if (!showsAll && shown == MaxObstacles)
                break;
            shown++;
            string subject = CliOutput.Plain(obstacle.Text("Subject"));
            text.Append("- ").Append(subject).Append(subject.Length > 0 ? ": " : "").Append(CliOutput.Plain(obstacle.Text("Text")));
            text.Append("\n  Remedy: ").Append(CliOutput.Plain(obstacle.Text("Remedy"))).Append('\n');
            if (obstacle.IsSet("CanGiveUp"))
                text.Append("  Or go on without it, by naming it in -give-up.\n");
        }

        AppendRest(text, count - shown);
    }

    private static void AppendRest(StringBuilder text, int more)
    {
        if (more > 0)
            text.Append(CultureInfo.InvariantCulture, $"... and {more} more. {Rest}\n");
    }

    private sealed record Host(string Node, string Address, bool IsServer, string State, string Version)
    {
        public int Rank => (State == "down" ? 2 : 0) + (IsServer ? 0 : 1);
    }
}
