using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Core.Import;

/// <summary>What an import takes, changes and leaves out (consul-snapshot 8). It contains no secrets, and its size is bounded.</summary>
public sealed class ImportReport
{
    /// <summary>The datacenter of the nodes in the snapshot; empty without nodes.</summary>
    public string Datacenter { get; internal set; } = "";

    /// <summary>The version of a server in the snapshot; empty if none is registered.</summary>
    public string ConsulVersion { get; internal set; } = "";

    /// <summary>Numbers of imported objects by kind.</summary>
    public ImportNotes Imported { get; } = new();

    /// <summary>Objects that are imported in another form.</summary>
    public ImportNotes Changed { get; } = new();

    /// <summary>Objects that are not imported.</summary>
    public ImportNotes LeftOut { get; } = new();

    /// <summary>Imported objects that the operator should know about.</summary>
    public ImportNotes Attention { get; } = new();

    /// <summary>Objects that would mean something else afterwards. They stop an import unless the user accepts that.</summary>
    public ImportNotes MeaningLost { get; } = new();

    /// <summary>Returns why the import stops unless the user accepts its losses; null if it has none.</summary>
    public string? Refusal(bool isOneLine = false)
    {
        (string losses, string item, string end) = isOneLine ? ("", " ", ". ") : ("", "\n  ", "\n");
        foreach (ImportNote note in MeaningLost.All)
            losses += $"{item}{note.What}: {note.Count} ({note.QuotedNames})";
        return losses.Length == 0 ? null
            : $"some objects would change their meaning:{losses}{end}Nothing is changed. "
                + "Change them in Consul, or go on with -accept-losses";
    }

    /// <summary>Writes the report as one object.</summary>
    public void Write(GoJsonWriter json)
    {
        json.BeginObject();
        json.Member("Datacenter"u8, Datacenter);
        json.Member("ConsulVersion"u8, ConsulVersion);
        Imported.Write(json, nameof(Imported));
        Changed.Write(json, nameof(Changed));
        LeftOut.Write(json, nameof(LeftOut));
        Attention.Write(json, nameof(Attention));
        MeaningLost.Write(json, nameof(MeaningLost));
        json.EndObject();
    }
}

/// <summary>One part of a report.</summary>
public sealed class ImportNotes
{
    private const int MaxNames = 100;
    private const int MaxNameLength = 300;

    private readonly List<ImportNote> _notes = [];

    /// <summary>The notes, in the order of their first objects.</summary>
    public IReadOnlyList<ImportNote> All => _notes;

    /// <summary>Counts objects.</summary>
    /// <param name="what">Their kind and the reason. Never a text from the snapshot.</param>
    /// <param name="name">Identifies them. Optional.</param>
    /// <param name="count">Their number.</param>
    public void Add(string what, string? name = null, long count = 1)
    {
        if (count == 0)
            return;
        if (_notes.Find(each => each.What == what) is not { } note)
            _notes.Add(note = new ImportNote(what));
        note.Count += count;
        if (name is not null && note.Names.Count < MaxNames && !note.Names.Contains(Shortened(name)))
            note.Names.Add(Shortened(name));
    }

    internal static string Shortened(string name) => name.Length > MaxNameLength ? name[..MaxNameLength] + "..." : name;

    internal void Write(GoJsonWriter json, string name)
    {
        json.Name(name);
        json.ObjectList(_notes, note =>
        {
            json.Member("What"u8, note.What);
            json.Member("Count"u8, note.Count);
            json.Name("Names"u8);
            json.StringList(note.Names);
        });
    }
}

/// <summary>Objects that an import treats alike.</summary>
public sealed class ImportNote(string what)
{
    /// <summary>Their kind, and the reason.</summary>
    public string What => what;

    /// <summary>Their number.</summary>
    public long Count { get; set; }

    /// <summary>The first names on one line, quoted for a log.</summary>
    public string QuotedNames => string.Join(',', Names.ConvertAll(GoQuote.Name));

    /// <summary>The names of the first objects.</summary>
    public List<string> Names { get; init; } = [];
}
