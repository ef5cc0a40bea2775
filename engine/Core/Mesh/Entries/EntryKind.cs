using Praetor.Core.Json;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries;

/// <summary>A kind of config entries: its name, its fields and the rights to it. Immutable.</summary>
public abstract class EntryKind
{
    private protected EntryKind(string name, EntryRights rights) => (Name, Rights) = (name, rights);

    /// <summary>Name in requests, such as <c>service-defaults</c>.</summary>
    public string Name { get; }

    /// <summary>The rights to read and write entries (mesh 3.2).</summary>
    public EntryRights Rights { get; }

    /// <summary>The name of the only entry of this kind; null if there can be several.</summary>
    public string? OnlyName { get; init; }

    /// <summary>True if clients see all problems of an entry, false if only the first.</summary>
    public bool ReportsAll { get; init; }

    /// <summary>True if the document has no name (mesh 4.9).</summary>
    public bool IsNameless { get; init; }

    /// <summary>Reads an entry without validating it. Problems are reported to the reader.</summary>
    /// <param name="document">The document, including its kind.</param>
    /// <param name="reader">Collects the problems.</param>
    public abstract ConfigEntry Read(SortedList<string, object?> document, DocumentReader reader);

    /// <summary>Writes names and types of the fields that a client can set, besides kind, name and meta (ui 2.2).</summary>
    public abstract void Describe(GoJsonWriter json);

    /// <summary>Writes the members of an entry up to <c>Meta</c>, into an object that is already open.</summary>
    /// <param name="json">Receives the members.</param>
    /// <param name="entry">The entry.</param>
    /// <param name="hasStatus">False to leave out what only servers set.</param>
    internal abstract void WriteMembers(GoJsonWriter json, ConfigEntry entry, bool hasStatus = true);

    /// <summary>Returns the entry as compact JSON without indexes: what the state stores.</summary>
    public byte[] Encode(ConfigEntry entry, bool hasStatus = true) => CompactJson.BytesOf(json =>
    {
        json.BeginObject();
        WriteMembers(json, entry, hasStatus);
        json.EndObject();
    });
}

/// <summary>A kind with the type of its entries.</summary>
public sealed class EntryKind<T>(string name, EntryRights rights, ObjectFields<T> fields) : EntryKind(name, rights) where T : ConfigEntry, new()
{
    private static readonly MapType<string> s_meta = new(FieldTypes.Text);

    /// <summary>The fields besides kind, name and meta.</summary>
    public ObjectFields<T> Fields { get; } = fields;

    /// <inheritdoc/>
    public override ConfigEntry Read(SortedList<string, object?> document, DocumentReader reader)
    {
        var entry = new T();
        Fields.ReadMembers(entry, document, "", reader, key => ReadCommon(entry, key, document[key], reader));
        return entry;
    }

    /// <inheritdoc/>
    public override void Describe(GoJsonWriter json) => Fields.Describe(json);

    internal override void WriteMembers(GoJsonWriter json, ConfigEntry entry, bool hasStatus = true)
    {
        Fields.WriteMembers(json, (T)entry, isFirst: true);
        json.Member("Kind"u8, Name);
        if (!IsNameless)
            json.Member("Name"u8, entry.Name);
        Fields.WriteMembers(json, (T)entry, isFirst: false, hasStatus);
        if (entry.Meta is { } meta)
        {
            json.Name("Meta"u8);
            json.StringMap(meta);
        }
    }

    /// <summary>Reads a member that all kinds have. Returns false if there is none with this name.</summary>
    private bool ReadCommon(T entry, string key, object? value, DocumentReader reader)
    {
        switch (key.ToLowerInvariant())
        {
            case "name" when !IsNameless:
                entry.Name = Documents.Text(value, key, reader);
                return true;
            case "meta":
                entry.Meta = s_meta.Read(value, key, reader);
                return true;
            case "kind" or "createindex" or "create_index" or "modifyindex" or "modify_index" or "hash" or "status":
                return true;
            default:
                return false;
        }
    }
}
