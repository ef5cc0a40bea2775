using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.Json;

namespace Praetor.Core.Mesh.Fields;

/// <summary>Reads, writes and selects values of one type. Immutable and shared.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public abstract class FieldType<T>
{
    /// <summary>Converts a value of a document. Reports what is wrong to the reader.</summary>
    internal abstract T Read(object? value, string path, DocumentReader reader);

    /// <summary>Writes a value.</summary>
    internal abstract void Write(GoJsonWriter json, T value, FieldStyle style);

    /// <summary>True if the value is absent unless its style shows it.</summary>
    internal abstract bool IsEmpty(T value);

    /// <summary>Writes the type for editors (ui 2.2).</summary>
    internal abstract void Describe(GoJsonWriter json);

    /// <summary>Adds the field to the selectors of filters. Types that filters cannot select do nothing.</summary>
    internal virtual void Select(SelectorSchema<object> to, string name, Func<object, T> get)
    {
    }
}

/// <summary>The types of fields without fields of their own.</summary>
internal static class FieldTypes
{
    public static readonly FieldType<string> Text = new Scalar<string>(
        "string", "", Documents.Text, static (json, value, _) => json.String(value), static (to, name, get) => to.String(name, get));

    public static readonly FieldType<bool> Flag = new Scalar<bool>(
        "boolean", false, Documents.Flag, static (json, value, _) => json.Bool(value), static (to, name, get) => to.Bool(name, get));

    public static readonly FieldType<double> Real = new Scalar<double>(
        "number", 0, Documents.Real, static (json, value, _) => json.Number(value), static (to, name, get) => to.Float(name, get));

    public static readonly FieldType<long> Number = Whole("integer", Documents.Number);
    public static readonly FieldType<long> Duration = Whole("duration", Documents.Duration);
    public static readonly FieldType<string?> Json = new JsonType();
    public static readonly FieldType<long?> OptionalNumber = new OptionalType(Number);
    public static readonly FieldType<long?> OptionalDuration = new OptionalType(Duration);
    public static readonly FieldType<long> Timeout = Whole("duration", AsTimeout(Duration, isAlwaysSent: false));
    public static readonly FieldType<long> TimeoutMs = Whole("integer", AsTimeout(Number, isAlwaysSent: false));

    /// <summary>For a field that clients send as the number 0 when it is not set. Only a text such as <c>0s</c> means no limit.</summary>
    public static readonly FieldType<long> AlwaysSentTimeout = Whole("duration", AsTimeout(Duration, isAlwaysSent: true));

    private delegate T Reader<T>(object? value, string path, DocumentReader reader);

    private static Scalar<long> Whole(string title, Reader<long> read) =>
        new(title, 0, read, WriteWhole, static (to, name, get) => to.Int(name, get));

    private static void WriteWhole(GoJsonWriter json, long value, FieldStyle style)
    {
        if (style.HasFlag(FieldStyle.AsText))
            json.String(Codec.GoDuration.Format(value));
        else
            json.Number(value);
    }

    /// <summary>
    /// A given 0 means no limit, and becomes -1. In the state 0 stands for the default, and Go's clients would drop it from an entry that
    /// they read and write back.
    /// </summary>
    private static Reader<long> AsTimeout(FieldType<long> number, bool isAlwaysSent) => (value, path, reader) =>
    {
        long given = number.Read(value, path, reader);
        bool isSet = reader.Source != DocumentSource.State && (value is string { Length: > 0 } || (value is double && !isAlwaysSent));
        return given == 0 && isSet ? -1 : given;
    };

    private sealed class Scalar<T>(string title, T empty, Reader<T> read, Action<GoJsonWriter, T, FieldStyle> write,
        Action<SelectorSchema<object>, string, Func<object, T>> select) : FieldType<T> where T : IEquatable<T>
    {
        internal override void Describe(GoJsonWriter json) => json.String(title);

        internal override T Read(object? value, string path, DocumentReader reader) => read(value, path, reader);

        internal override void Write(GoJsonWriter json, T value, FieldStyle style) => write(json, value, style);

        internal override bool IsEmpty(T value) => value.Equals(empty);

        internal override void Select(SelectorSchema<object> to, string name, Func<object, T> get) => select(to, name, get);
    }

    /// <summary>A number whose 0 is different from "not given".</summary>
    private sealed class OptionalType(FieldType<long> number) : FieldType<long?>
    {
        internal override void Describe(GoJsonWriter json) => number.Describe(json);

        internal override long? Read(object? value, string path, DocumentReader reader) => number.Read(value, path, reader);

        internal override void Write(GoJsonWriter json, long? value, FieldStyle style) => number.Write(json, value ?? 0, style);

        internal override bool IsEmpty(long? value) => value is null;
    }

    /// <summary>An object that is kept as it was given: compact JSON, or null.</summary>
    private sealed class JsonType : FieldType<string?>
    {
        private const int MaxDepth = 32;

        internal override void Describe(GoJsonWriter json) => json.String("object");

        internal override string? Read(object? value, string path, DocumentReader reader)
        {
            if (value is null)
                return null;
            if (Documents.Members(value) is not { } members)
                reader.WrongType(path, "a map", value);
            else if (Documents.IsDeeper(members, MaxDepth))
                reader.Unreadable(path, $"objects and lists are nested more than {MaxDepth} times");
            else
                return members.Count == 0 ? null : CompactJson.Of(json => json.Any(members));
            return null;
        }

        internal override void Write(GoJsonWriter json, string? value, FieldStyle style)
        {
            if (value is null)
                json.Null();
            else
                json.Raw(System.Text.Encoding.UTF8.GetBytes(value));
        }

        internal override bool IsEmpty(string? value) => value is null;
    }
}

/// <summary>A list. An empty one is stored as null.</summary>
internal sealed class ListType<T>(FieldType<T> item) : FieldType<IReadOnlyList<T>?>
{
    internal override void Describe(GoJsonWriter json)
    {
        json.BeginArray();
        item.Describe(json);
        json.EndArray();
    }

    internal override IReadOnlyList<T>? Read(object? value, string path, DocumentReader reader)
    {
        IReadOnlyList<object?> items = Documents.Items(value);
        if (items.Count == 0)
            return null;
        var read = new T[items.Count];
        for (int i = 0; i < read.Length; i++)
            read[i] = item.Read(items[i], $"{path}[{i}]", reader);
        return read;
    }

    internal override void Write(GoJsonWriter json, IReadOnlyList<T>? value, FieldStyle style)
    {
        if (value is null)
        {
            json.Null();
            return;
        }

        json.BeginArray();
        foreach (T each in value)
            item.Write(json, each, FieldStyle.Shown);
        json.EndArray();
    }

    internal override bool IsEmpty(IReadOnlyList<T>? value) => value is null or { Count: 0 };

    internal override void Select(SelectorSchema<object> to, string name, Func<object, IReadOnlyList<T>?> get)
    {
        if (get is Func<object, IReadOnlyList<string>?> texts)
            to.StringList(name, texts);
        else if (item is ISelectableObject fields && get is Func<object, IReadOnlyList<object>?> objects)
            to.ObjectList(name, objects, fields.Selectors);
    }
}

/// <summary>A map by text, sorted by key (ordinal). An empty one is stored as null.</summary>
internal sealed class MapType<T>(FieldType<T> item) : FieldType<IReadOnlyDictionary<string, T>?>
{
    internal override void Describe(GoJsonWriter json)
    {
        json.BeginObject();
        json.Name("*"u8);
        item.Describe(json);
        json.EndObject();
    }

    internal override IReadOnlyDictionary<string, T>? Read(object? value, string path, DocumentReader reader)
    {
        if (value is null)
            return null;
        if (Documents.Members(value) is not { } members)
        {
            reader.WrongType(path, "a map", value);
            return null;
        }

        var map = new SortedList<string, T>(members.Count, StringComparer.Ordinal);
        foreach ((string key, object? each) in members)
            map.Add(key, item.Read(each, Documents.Below(path, key), reader));
        return map.Count == 0 ? null : map;
    }

    internal override void Write(GoJsonWriter json, IReadOnlyDictionary<string, T>? value, FieldStyle style)
    {
        if (value is null)
        {
            json.Null();
            return;
        }

        json.BeginObject();
        foreach ((string key, T each) in value)
        {
            json.Name(key);
            item.Write(json, each, FieldStyle.Shown);
        }

        json.EndObject();
    }

    internal override bool IsEmpty(IReadOnlyDictionary<string, T>? value) => value is null or { Count: 0 };

    internal override void Select(SelectorSchema<object> to, string name, Func<object, IReadOnlyDictionary<string, T>?> get)
    {
        if (get is Func<object, IReadOnlyDictionary<string, string>?> texts)
            to.StringMap(name, texts);
        else if (item is ISelectableObject fields)
            to.Add(name, get, new MapKind<T>(new ObjectKind<T>(fields.Selectors)));
    }
}

/// <summary>An object whose fields filters can select.</summary>
internal interface ISelectableObject
{
    SelectorSchema<object> Selectors { get; }
}
