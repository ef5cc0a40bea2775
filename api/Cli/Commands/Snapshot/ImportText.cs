using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>The report of an import for people (consul-snapshot 8).</summary>
internal static class ImportText
{
    /// <summary>Returns the flag that lets an import go on although objects change their meaning.</summary>
    public static BoolFlag AcceptLosses() =>
        new("accept-losses", "Imports Consul's state although some objects would change their meaning.");

    /// <summary>Prints a report, given as in the answer to a restore.</summary>
    public static void Print(CliOutput output, JsonElement report)
    {
        output.WriteLine($"Snapshot of Consul {GoQuote.Name(report.Text("ConsulVersion"))}, datacenter {GoQuote.Name(report.Text("Datacenter"))}");
        Print("Carried over:", "Imported");
        Print("Changed:", "Changed");
        Print("Left out:", "LeftOut");
        Print("Needs attention:", "Attention");
        Print("Changes its meaning:", "MeaningLost");

        void Print(string title, string part)
        {
            if (report.Field(part) is { ValueKind: JsonValueKind.Array } notes && notes.GetArrayLength() > 0)
                output.WriteLine(title);
            foreach (JsonElement note in report.Field(part).Elements())
            {
                output.WriteLine($"  {CliOutput.Plain(note.Text("What"))}: {note.Number("Count")}");
                foreach (JsonElement name in note.Field("Names").Elements())
                    output.WriteLine($"    {CliOutput.Plain(name.AsText())}");
            }
        }
    }
}
