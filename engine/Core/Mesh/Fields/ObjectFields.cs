using System.Text;
using Praetor.Core.Filtering;
using Praetor.Core.Json;

namespace Praetor.Core.Mesh.Fields;

/// <summary>
/// The fields of an object type in the order in which they are written. From this one description follow reading, writing, and the selectors of filters. Fields are added
/// while the type is initialised; after that it is immutable and shared.
/// </summary>
/// <typeparam name="T">The object type. Its setters are only used while a document is read.</typeparam>
public sealed class ObjectFields<T> : FieldType<T?>, ISelectableObject<T> where T : class, new()
{
    private readonly List<Field> _fields = [];
    private readonly Dictionary<string, (Field Field, bool IsForFiles)> _byKey = new(StringComparer.OrdinalIgnoreCase);
    private SelectorSchema<T>? _selectors;

    /// <summary>The selectors of all fields that filters support.</summary>
    public SelectorSchema<T> Selectors => _selectors ??= CreateSelectors();

    /// <summary>Text.</summary>
    public ObjectFields<T> String(string name, Func<T, string> get, Action<T, string> set, FieldStyle style = default) => Add(name, FieldTypes.Text, get, set, style);

    /// <summary>True or false.</summary>
    public ObjectFields<T> Bool(string name, Func<T, bool> get, Action<T, bool> set, FieldStyle style = default) => Add(name, FieldTypes.Flag, get, set, style);

    /// <summary>An integer.</summary>
    public ObjectFields<T> Int(string name, Func<T, long> get, Action<T, long> set, FieldStyle style = default) => Add(name, FieldTypes.Number, get, set, style);

    /// <summary>A number with a fraction.</summary>
    public ObjectFields<T> Float(string name, Func<T, double> get, Action<T, double> set, FieldStyle style = default) => Add(name, FieldTypes.Real, get, set, style);

    /// <summary>A duration in nanoseconds.</summary>
    public ObjectFields<T> Duration(string name, Func<T, long> get, Action<T, long> set, FieldStyle style = default) => Add(name, FieldTypes.Duration, get, set, style);

    /// <summary>An object of any content, as compact JSON; null if it is empty.</summary>
    public ObjectFields<T> Json(string name, Func<T, string?> get, Action<T, string?> set, FieldStyle style = default) => Add(name, FieldTypes.Json, get, set, style);

    /// <summary>A list of texts; null if it is empty.</summary>
    public ObjectFields<T> StringList(string name, Func<T, IReadOnlyList<string>?> get, Action<T, IReadOnlyList<string>?> set, FieldStyle style = default) =>
        Add(name, new ListType<string>(FieldTypes.Text), get, set, style);

    /// <summary>A list of integers; null if it is empty.</summary>
    public ObjectFields<T> IntList(string name, Func<T, IReadOnlyList<long>?> get, Action<T, IReadOnlyList<long>?> set, FieldStyle style = default) =>
        Add(name, new ListType<long>(FieldTypes.Number), get, set, style);

    /// <summary>A map of texts; null if it is empty.</summary>
    public ObjectFields<T> StringMap(string name, Func<T, IReadOnlyDictionary<string, string>?> get, Action<T, IReadOnlyDictionary<string, string>?> set, FieldStyle style = default) =>
        Add(name, new MapType<string>(FieldTypes.Text), get, set, style);

    /// <summary>An object with its own fields; null if it was not given.</summary>
    public ObjectFields<T> Object<TPart>(string name, ObjectFields<TPart> fields, Func<T, TPart?> get, Action<T, TPart?> set, FieldStyle style = default) where TPart : class, new() =>
        Add(name, fields, get, set, style);

    /// <summary>A list of objects; null if it is empty.</summary>
    public ObjectFields<T> ObjectList<TItem>(string name, ObjectFields<TItem> fields, Func<T, IReadOnlyList<TItem>?> get, Action<T, IReadOnlyList<TItem>?> set, FieldStyle style = default)
        where TItem : class, new() => Add(name, new ListType<TItem>(fields!), get, set, style);

    /// <summary>A map of objects; null if it is empty.</summary>
    public ObjectFields<T> ObjectMap<TItem>(
        string name, ObjectFields<TItem> fields, Func<T, IReadOnlyDictionary<string, TItem>?> get, Action<T, IReadOnlyDictionary<string, TItem>?> set, FieldStyle style = default)
        where TItem : class, new() => Add(name, new MapType<TItem>(fields!), get, set, style);

    /// <summary>Accepts another name for the field that was added last.</summary>
    /// <param name="key">The name, in any case.</param>
    /// <param name="isForFiles">True if clients of the HTTP API cannot use it.</param>
    public ObjectFields<T> Alias(string key, bool isForFiles = false)
    {
        _byKey.Add(key, (_fields[^1], isForFiles));
        return this;
    }

    /// <summary>Names what is in force without the field that was added last. This is help for editors (ui 4.10), and changes no entry.</summary>
    public ObjectFields<T> Default(string text)
    {
        _fields[^1].Default = text;
        return this;
    }

    /// <summary>Adds a field of any type.</summary>
    public ObjectFields<T> Add<TValue>(string name, FieldType<TValue> type, Func<T, TValue> get, Action<T, TValue> set, FieldStyle style = default)
    {
        var field = new Field<TValue>(name, type, get, set, style);
        _fields.Add(field);
        _byKey.Add(name, (field, false));
        string withUnderscores = Underscored(name);
        if (!string.Equals(withUnderscores, name, StringComparison.OrdinalIgnoreCase))
            _byKey.Add(withUnderscores, (field, style.HasFlag(FieldStyle.OneWord)));
        return this;
    }

    /// <summary>The name of the field that a key means; the key itself if there is none.</summary>
    internal string NameOf(string key) => _byKey.TryGetValue(key, out (Field Field, bool IsForFiles) found) ? found.Field.Name : key;

    /// <summary>Reads the members that have a field. Others are reported, except those that <paramref name="isKnown"/> accepts.</summary>
    internal void ReadMembers(T into, SortedList<string, object?> members, string path, DocumentReader reader, Func<string, bool>? isKnown = null)
    {
        foreach ((string key, object? value) in members)
        {
            if (_byKey.TryGetValue(key, out (Field Field, bool IsForFiles) found) && IsAccepted(key, found.IsForFiles, reader.Source))
                found.Field.Read(into, value, Documents.Below(path, key), reader);
            else if (isKnown?.Invoke(key) != true)
                reader.Unknown(Documents.Below(path, key), key);
        }
    }

    private static bool IsAccepted(string key, bool isForFiles, DocumentSource source) => source switch
    {
        DocumentSource.Client => !isForFiles,
        // No real name has an underscore.
        DocumentSource.StrictBody => !key.Contains('_', StringComparison.Ordinal),
        _ => true,
    };

    /// <summary>Writes the fields of one group into an object that is already open.</summary>
    /// <param name="json">Receives the fields.</param>
    /// <param name="value">The object.</param>
    /// <param name="isFirst">True for the fields with <see cref="FieldStyle.First"/>, false for all others.</param>
    /// <param name="hasStatus">False to leave out what only servers set.</param>
    internal void WriteMembers(GoJsonWriter json, T value, bool isFirst = false, bool hasStatus = true)
    {
        foreach (Field field in _fields)
        {
            if (field.Style.HasFlag(FieldStyle.First) == isFirst && (hasStatus || !field.Style.HasFlag(FieldStyle.Status)))
                field.Write(json, value);
        }
    }

    internal override T? Read(object? value, string path, DocumentReader reader)
    {
        var read = new T();
        if (Documents.Members(value) is { } members)
            ReadMembers(read, members, path, reader);
        else if (value is not null)
            reader.WrongType(path, "a map", value);
        return read;
    }

    internal override void Write(GoJsonWriter json, T? value, FieldStyle style)
    {
        if (value is null && style.HasFlag(FieldStyle.ShownAsNull))
        {
            json.Null();
            return;
        }

        json.BeginObject();
        WriteMembers(json, value ?? new T());
        json.EndObject();
    }

    internal override bool IsEmpty(T? value) => value is null;

    internal override void Select<TOwner>(SelectorSchema<TOwner> to, string name, Func<TOwner, T?> get)
    {
        var absent = new T();
        to.Object(name, owner => get(owner) ?? absent, Selectors);
    }

    internal override void Describe(GoJsonWriter json)
    {
        json.BeginObject();
        foreach (Field field in _fields.FindAll(static each => !each.Style.HasFlag(FieldStyle.FromServers)))
        {
            json.Name(field.Name);
            field.Describe(json);
            if (field.Default is null)
                continue;
            json.Name($"{field.Name}=");
            json.String(field.Default);
        }

        json.EndObject();
    }

    /// <summary>Creates selectors of all these fields, to which others can be added.</summary>
    public SelectorSchema<T> CreateSelectors()
    {
        var selectors = new SelectorSchema<T>();
        foreach (Field field in _fields)
            field.Select(selectors);
        return selectors;
    }

    /// <summary>MaxEjectionPercent to max_ejection_percent, TLSMinVersion to tls_min_version.</summary>
    internal static string Underscored(string name)
    {
        var text = new StringBuilder(name.Length + 8);
        for (int i = 0; i < name.Length; i++)
        {
            bool beginsWord = i > 0 && (char.IsAsciiLetterUpper(name[i])
                ? !char.IsAsciiLetterUpper(name[i - 1]) || (i + 1 < name.Length && char.IsAsciiLetterLower(name[i + 1]))
                : char.IsAsciiDigit(name[i]) && char.IsAsciiLetterLower(name[i - 1]));
            if (beginsWord)
                text.Append('_');
            text.Append(char.ToLowerInvariant(name[i]));
        }

        return text.ToString();
    }

    private abstract class Field(string name, FieldStyle style)
    {
        public string Name { get; } = name;

        public FieldStyle Style { get; } = style;

        public string? Default { get; set; }

        public abstract void Read(T into, object? value, string path, DocumentReader reader);

        public abstract void Write(GoJsonWriter json, T from);

        public abstract void Describe(GoJsonWriter json);

        public abstract void Select(SelectorSchema<T> to);
    }

    private sealed class Field<TValue>(string name, FieldType<TValue> type, Func<T, TValue> get, Action<T, TValue> set, FieldStyle style) : Field(name, style)
    {
        private readonly byte[] _name = Encoding.ASCII.GetBytes(name);

        public override void Read(T into, object? value, string path, DocumentReader reader)
        {
            // null leaves the field as it was.
            if (value is not null && (!Style.HasFlag(FieldStyle.FromServers) || reader.Source == DocumentSource.State))
                set(into, type.Read(value, path, reader));
        }

        public override void Write(GoJsonWriter json, T from)
        {
            TValue value = get(from);
            if ((Style & (FieldStyle.Shown | FieldStyle.ShownAsNull)) == 0 && type.IsEmpty(value))
                return;
            json.Name(_name);
            type.Write(json, value, Style);
        }

        public override void Describe(GoJsonWriter json) => type.Describe(json);

        public override void Select(SelectorSchema<T> to) => type.Select(to, Name, get);
    }
}
