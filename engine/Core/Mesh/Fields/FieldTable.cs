using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.Json;

namespace Praetor.Core.Mesh.Fields;

/// <summary>
/// The fields behind an <see cref="ObjectFields{T}"/>, without the type of their owner. The native binary keeps a descriptor of every
/// generic instantiation in the memory of each process, and lists, dictionaries and fields for each owner type took 2 MB.
/// </summary>
/// <param name="ofEnterprise">The fields that are accepted only without content.</param>
internal sealed class FieldTable(string[] ofEnterprise)
{
    private readonly List<Field> _fields = [];
    private readonly Dictionary<string, (Field Field, bool IsForFiles)> _byKey = new(StringComparer.OrdinalIgnoreCase);
    private SelectorSchema<object>? _selectors;
    private readonly string[] _ofEnterprise = [.. ofEnterprise, .. ofEnterprise.Select(Underscored)];

    /// <summary>The selectors of all fields that filters support.</summary>
    public SelectorSchema<object> Selectors => _selectors ??= CreateSelectors();

    /// <summary>Adds a field. The accessors get objects of the owner's type only.</summary>
    public FieldTable Add<TValue>(string name, FieldType<TValue> type, Func<object, TValue> get, Action<object, TValue> set,
        FieldStyle style = default, string? alias = null, string? byDefault = null)
    {
        var field = new Field<TValue>(name, type, get, set, style) { Default = byDefault };
        _fields.Add(field);
        _byKey.Add(name, (field, false));
        string withUnderscores = Underscored(name);
        if (!string.Equals(withUnderscores, name, StringComparison.OrdinalIgnoreCase))
            _byKey.Add(withUnderscores, (field, style.HasFlag(FieldStyle.OneWord)));
        if (alias is not null)
            _byKey.Add(alias, (field, style.HasFlag(FieldStyle.OneWord)));
        return this;
    }

    public SortedList<string, object?> NumbersOf(object owner)
    {
        var numbers = new SortedList<string, object?>(StringComparer.Ordinal);
        foreach (Field field in _fields)
        {
            if (field.ValueIn(owner) is { } number)
                numbers.Add(field.Name, (double)(long)number);
        }

        return numbers;
    }

    /// <summary>The name of the field that a key means; the key itself if there is none.</summary>
    public string NameOf(string key) => _byKey.TryGetValue(key, out (Field Field, bool IsForFiles) found) ? found.Field.Name : key;

    /// <summary>Reads the members that have a field. Others are reported, except those that <paramref name="isKnown"/> accepts.</summary>
    public void ReadMembers(
        object into, SortedList<string, object?> members, string path, DocumentReader reader, Func<string, bool>? isKnown)
    {
        foreach ((string key, object? value) in members)
        {
            if (_byKey.TryGetValue(key, out (Field Field, bool IsForFiles) found) && IsAccepted(key, found.IsForFiles, reader.Source))
                found.Field.Read(into, value, Documents.Below(path, key), reader);
            else if (_ofEnterprise.Contains(key, StringComparer.OrdinalIgnoreCase))
                reader.RefuseContent(Documents.Below(path, key), value);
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
    public void WriteMembers(GoJsonWriter json, object value, bool isFirst, bool hasStatus)
    {
        foreach (Field field in _fields)
        {
            if (field.Style.HasFlag(FieldStyle.First) == isFirst && (hasStatus || !field.Style.HasFlag(FieldStyle.Status)))
                field.Write(json, value);
        }
    }

    /// <summary>Adds a field that holds an object with these fields to the selectors of its owner.</summary>
    /// <param name="to">The selectors of the owner.</param>
    /// <param name="name">Name of the field.</param>
    /// <param name="get">Reads the field.</param>
    /// <param name="absent">Is matched in place of null.</param>
    public void SelectPart(SelectorSchema<object> to, string name, Func<object, object?> get, object absent) =>
        to.Object(name, owner => get(owner) ?? absent, Selectors);

    /// <summary>Writes the fields and their types for editors (ui 2.2).</summary>
    public void Describe(GoJsonWriter json)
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

    private SelectorSchema<object> CreateSelectors()
    {
        var selectors = new SelectorSchema<object>();
        foreach (Field field in _fields)
            field.Select(selectors);
        return selectors;
    }

    /// <summary>MaxEjectionPercent to max_ejection_percent, TLSMinVersion to tls_min_version.</summary>
    private static string Underscored(string name)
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

        public string? Default { get; init; }

        /// <summary>Null if the field is empty.</summary>
        public abstract object? ValueIn(object owner);

        public abstract void Read(object into, object? value, string path, DocumentReader reader);

        public abstract void Write(GoJsonWriter json, object from);

        public abstract void Describe(GoJsonWriter json);

        public abstract void Select(SelectorSchema<object> to);
    }

    private sealed class Field<TValue>(
        string name, FieldType<TValue> type, Func<object, TValue> get, Action<object, TValue> set, FieldStyle style) : Field(name, style)
    {
        private readonly byte[] _name = Encoding.ASCII.GetBytes(name);

        public override object? ValueIn(object owner) => type.IsEmpty(get(owner)) ? null : get(owner);

        public override void Read(object into, object? value, string path, DocumentReader reader)
        {
            // null leaves the field as it was.
            if (value is not null && (!Style.HasFlag(FieldStyle.FromServers) || reader.Source == DocumentSource.State))
                set(into, type.Read(value, path, reader));
        }

        public override void Write(GoJsonWriter json, object from)
        {
            TValue value = get(from);
            if ((Style & (FieldStyle.Shown | FieldStyle.ShownAsNull)) == 0 && type.IsEmpty(value))
                return;
            json.Name(_name);
            type.Write(json, value, Style);
        }

        public override void Describe(GoJsonWriter json) => type.Describe(json);

        public override void Select(SelectorSchema<object> to) => type.Select(to, Name, get);
    }
}
