using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.Json;

namespace Praetor.Core.Mesh.Fields;

/// <summary>
/// The fields of an <see cref="IDocument"/>. From this one description follow reading, writing, and the selectors of filters. Immutable.
/// </summary>
/// <typeparam name="T">The object type. Its setters are only used while a document is read.</typeparam>
public sealed class ObjectFields<T> : FieldType<T?>, ISelectableObject where T : class, new()
{
    private readonly FieldTable _table;

    internal ObjectFields(FieldTable table) => _table = table;

    SelectorSchema<object> ISelectableObject.Selectors => _table.Selectors;

    internal Action<GoJsonWriter, object> MemberWriter => field ??= (json, value) => WriteMembers(json, (T)value);

    /// <summary>Creates selectors of all these fields, to which others can be added.</summary>
    /// <typeparam name="TItem">The object type: as a parameter of the method, so that only filtered types have a schema.</typeparam>
    public SelectorSchema<TItem> CreateSelectors<TItem>() where TItem : class, T => new SelectorSchema<TItem>().Include(_table.Selectors);

    /// <summary>The name of the field that a key means; the key itself if there is none.</summary>
    internal string NameOf(string key) => _table.NameOf(key);

    /// <inheritdoc cref="FieldTable.ReadMembers"/>
    internal void ReadMembers(
        T into, SortedList<string, object?> members, string path, DocumentReader reader, Func<string, bool>? isKnown = null) =>
        _table.ReadMembers(into, members, path, reader, isKnown);

    /// <inheritdoc cref="FieldTable.WriteMembers"/>
    internal void WriteMembers(GoJsonWriter json, T value, bool isFirst = false, bool hasStatus = true) =>
        _table.WriteMembers(json, value, isFirst, hasStatus);

    /// <summary>Returns the document of an object whose fields are all whole numbers; null if there is no object.</summary>
    internal SortedList<string, object?>? NumbersOf(T? value) => value is null ? null : _table.NumbersOf(value);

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

    internal override void Select(SelectorSchema<object> to, string name, Func<object, T?> get) =>
        _table.SelectPart(to, name, get, new T());

    internal override void Describe(GoJsonWriter json) => _table.Describe(json);
}
