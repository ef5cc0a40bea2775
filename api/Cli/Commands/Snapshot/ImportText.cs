using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;
using Praetor.Core.Import;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>The report of an import for people (consul-snapshot 8).</summary>
internal static class ImportText
{
    /// <summary>Returns the flag that lets an import go on although objects change their meaning.</summary>
    public static BoolFlag AcceptLosses() =>
        new("accept-losses", "Imports Consul's state although some objects would change their meaning.");

    /// <summary>Prints a report, given as in the answer to a restore.</summary>
    public static void Print(CliOutput output, JsonElement report) => Print(output, report.Text("ConsulVersion"), report.Text("Datacenter"),
        part => [.. report.Field(part.Name).Elements().Select(NoteOf)]);

    /// <summary>Prints the report of an import in this process.</summary>
    public static void Print(CliOutput output, ImportReport report) =>
        Print(output, report.ConsulVersion, report.Datacenter, part => part.Of(report).All);

    private static ImportNote NoteOf(JsonElement note) => new(note.Text("What"))
    {
        Count = note.Number("Count"),
        Names = [.. note.Strings("Names")],
    };

    private static void Print(CliOutput output, string version, string datacenter, Func<Part, IReadOnlyList<ImportNote>> read)
    {
        output.WriteLine($"Snapshot of Consul {GoQuote.Name(version)}, datacenter {GoQuote.Name(datacenter)}");
        Print("Carried over:", new("Imported", static report => report.Imported));
        Print("Changed:", new("Changed", static report => report.Changed));
        Print("Left out:", new("LeftOut", static report => report.LeftOut));
        Print("Needs attention:", new("Attention", static report => report.Attention));
        Print("Changes its meaning:", new("MeaningLost", static report => report.MeaningLost));

        void Print(string title, Part part)
        {
            IReadOnlyList<ImportNote> notes = read(part);
            if (notes.Count > 0)
                output.WriteLine(title);
            foreach (ImportNote note in notes)
            {
                output.WriteLine($"  {CliOutput.Plain(note.What)}: {note.Count}");
                foreach (string name in note.Names)
                    output.WriteLine($"    {CliOutput.Plain(name)}");
            }
        }
    }

    private sealed record Part(string Name, Func<ImportReport, ImportNotes> Of);
}
