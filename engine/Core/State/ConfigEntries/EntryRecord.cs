using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Intentions;

namespace Praetor.Core.State.ConfigEntries;

/// <summary>
/// A stored config entry. It keeps the document as it was written, so an entry of a newer release passes through a snapshot unchanged. Immutable.
/// </summary>
/// <param name="Kind">Name of the kind, which this release may not know.</param>
/// <param name="Name">Name of the entry.</param>
/// <param name="Document">The entry as compact JSON, from <see cref="EntryKind.Encode"/>.</param>
/// <param name="CreateIndex">Log index of creation.</param>
/// <param name="ModifyIndex">Log index of the last change.</param>
public sealed record EntryRecord(string Kind, string Name, ReadOnlyMemory<byte> Document, long CreateIndex = 0, long ModifyIndex = 0)
{
    // Set only if the record was made from it.
    private ConfigEntry? _entry;
    private ParsedEntry? _parsed;
    private ulong _hash;

    // After a SetIntention, the document exists only in these parts. Successive versions share nearly all of them.
    private SourceList? _parts;

    /// <summary>The entry as compact JSON.</summary>
    public ReadOnlyMemory<byte> Document { get => _parts is null ? field : _parts.ToDocument(); } = Document;

    /// <summary>Length of <see cref="Document"/>, without building it.</summary>
    internal int DocumentLength => _parts?.DocumentLength ?? Document.Length;

    /// <summary>The entry; null if this release cannot read it. It is parsed on first use, and cached.</summary>
    public ConfigEntry? Entry => _entry ?? _parsed?.Find() ?? Parse();

    /// <summary>Changes with the content, without indexes and without what only servers set (mesh 3.1).</summary>
    public ulong Hash => _hash != 0 ? _hash : _hash = Fnv64.Of(Entry is { } entry ? entry.Kind.Encode(entry, hasStatus: false) : Document.Span);

    /// <summary>
    /// The services that a terminating gateway names. Applying the entry gives them virtual addresses (mesh 6), so all servers must agree on them, also if their releases read the
    /// document differently: the writer stores them.
    /// </summary>
    public IReadOnlyList<string> LinkedServices { get; init; } = [];

    /// <summary>The record of an entry.</summary>
    public static EntryRecord Of(ConfigEntry entry) => new(entry.Kind.Name, entry.Name, entry.Kind.Encode(entry)) { _entry = entry, LinkedServices = LinksOf(entry) };

    /// <summary>Returns the record with one source changed; null if the command does not fit it.</summary>
    internal EntryRecord? With(SetIntention change, long index)
    {
        // The form in memory differs between servers, and must not decide the result.
        ServiceIntentions? entry = (_entry ?? _parsed?.Find()) is ServiceIntentions { Sources: SourceList } split
            ? split
            : SourceList.Read(Document);
        return (entry?.Sources as SourceList)?.With(entry!.Name, change.Source, change.Text) is { } sources
            ? new EntryRecord(Kind, Name, default, CreateIndex, index) { _entry = entry.With(sources), _parts = sources }
            : null;
    }

    /// <summary>Writes the entry as clients see it (mesh 3.1). Only if this release can read it.</summary>
    public void Show(GoJsonWriter json)
    {
        json.BeginObject();
        Entry!.Kind.WriteMembers(json, Entry);
        json.Member("Hash"u8, Hash);
        json.Member("CreateIndex"u8, CreateIndex);
        json.Member("ModifyIndex"u8, ModifyIndex);
        json.EndObject();
    }

    /// <summary>Encodes the record for the log and snapshots.</summary>
    internal void Write(FieldWriter writer)
    {
        writer.Text(Kind);
        writer.Text(Name);
        writer.Bytes(Document.Span);
        writer.Int(CreateIndex);
        writer.Int(ModifyIndex);
        if (LinkedServices.Count > 0)
            writer.TextList(LinkedServices);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    internal static EntryRecord Read(ref FieldReader reader) => new(reader.Text(), reader.Text(), reader.Bytes().ToArray(), reader.Index(), reader.Index())
    {
        LinkedServices = reader.AtEnd ? [] : reader.TextList() ?? [],
    };

    private static string[] LinksOf(ConfigEntry entry) => entry is not TerminatingGateway { Services: { } services } ? []
        : [.. services.Select(static service => service.Name).Where(static name => name is not (HostNames.Wildcard or "")).Distinct(StringComparer.OrdinalIgnoreCase)];

    private ConfigEntry? Parse()
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        if (Read() is not { } entry)
            return null;
        _parsed = new ParsedEntry(entry, GC.GetAllocatedBytesForCurrentThread() - before);
        return entry;
    }

    private ConfigEntry? Read()
    {
        bool hasManySources = Kind == ServiceIntentions.Description.Name && Document.Length >= SourceList.LeastBytes;
        if (hasManySources && SourceList.Read(Document) is { } entry)
            return entry;
        try
        {
            var json = new GoJsonReader(Document.Span);
            return EntryKinds.Read(json.ReadAny(), DocumentSource.State, out _);
        }
        catch (GoJsonException)
        {
            return null;
        }
    }
}
