using System.Buffers.Binary;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Core.Import;

/// <summary>
/// An object of Consul's. A missing field has its zero value, and one of another type throws a <see cref="FormatException"/>. It remembers which fields were read, so that
/// the others can be reported.
/// </summary>
internal sealed class PackMap
{
    private readonly HashSet<string> _read = [];

    /// <summary>The fields, as <see cref="PackReader.Value"/> returns them.</summary>
    public Dictionary<string, object?> Members { get; } = [];

    public long CreateIndex => Index(nameof(CreateIndex));

    public long ModifyIndex => Index(nameof(ModifyIndex));

    public static PackMap Of(object? value) => value as PackMap ?? throw new FormatException("a map is expected");

    public static string TextOf(object? value) => value is null ? "" : Encoding.UTF8.GetString(value as byte[] ?? throw new FormatException("a text is expected"));

    /// <exception cref="InvalidDataException">Clients could not read this index.</exception>
    public static long IndexOf(ulong number) => number <= FieldReader.LastClientIndex ? (long)number : throw new InvalidDataException($"index {number} is out of range");

    /// <summary>True for a value that sets nothing. Consul writes those, too.</summary>
    public static bool IsZero(object? value) => value is null or false or 0L or 0.0 or byte[] { Length: 0 } or List<object?> { Count: 0 } || (value is PackMap map && map.Members.Values.All(IsZero));

    public object? Any(string name)
    {
        if (Members.TryGetValue(name, out object? value))
            _read.Add(name);
        return value;
    }

    /// <summary>Removes fields that are copies of others, or that the servers compute.</summary>
    public PackMap Without(params ReadOnlySpan<string> names)
    {
        foreach (string name in names)
            Members.Remove(name);
        return this;
    }

    public byte[] Bytes(string name) => Typed<byte[]>(name) ?? [];

    public string Text(string name) => Encoding.UTF8.GetString(Bytes(name));

    /// <summary>A text without which the object cannot be stored.</summary>
    public string Required(string name) => Text(name) is { Length: > 0 } text ? text : throw new FormatException($"{name} is missing");

    /// <summary>Returns this object if it has a <see cref="Required"/> text.</summary>
    public PackMap Having(string name)
    {
        Required(name);
        return this;
    }

    public bool Flag(string name) => (Any(name) ?? false) as bool? ?? throw Unexpected(name);

    public long Long(string name) => (Any(name) ?? 0L) as long? ?? throw Unexpected(name);

    public ulong ULong(string name) => Any(name) as ulong? ?? (ulong)Long(name);

    public int Int(string name) => Long(name) is >= int.MinValue and <= int.MaxValue and var number ? (int)number : throw Unexpected(name);

    public long Index(string name) => IndexOf(ULong(name));

    public double Real(string name) => Any(name) as double? ?? Long(name);

    /// <summary>A time (consul-snapshot 2.2); null if it is not set.</summary>
    public DateTimeOffset? Time(string name)
    {
        ReadOnlySpan<byte> bytes = Bytes(name);
        if (bytes.IsEmpty)
            return null;
        if (bytes.Length is not (15 or 16))
            throw Unexpected(name);
        (ulong seconds, uint nanoseconds) = (BinaryPrimitives.ReadUInt64BigEndian(bytes[1..]), BinaryPrimitives.ReadUInt32BigEndian(bytes[9..]));
        if (seconds > (ulong)(DateTime.MaxValue.Ticks / TimeSpan.TicksPerSecond) || nanoseconds >= GoDuration.Second)
            throw Unexpected(name);
        return seconds == 0 ? null : new DateTimeOffset(((long)seconds * TimeSpan.TicksPerSecond) + (nanoseconds / 100), TimeSpan.Zero);
    }

    /// <summary>An inner object; an empty one if it is missing.</summary>
    public PackMap Inner(string name) => Typed<PackMap>(name) ?? new PackMap();

    /// <summary>An inner object; null if it sets nothing.</summary>
    public PackMap? Optional(string name) => Typed<PackMap>(name) is { } inner && !IsZero(inner) ? inner : null;

    public string[]? Texts(string name) => Typed<List<object?>>(name)?.ConvertAll(TextOf).ToArray();

    /// <summary>A list of objects; null if it is empty.</summary>
    public T[]? Objects<T>(string name, Func<PackMap, T> read) where T : class => Typed<List<object?>>(name) is { Count: > 0 } items ? [.. items.Select(item => read(Of(item)))] : null;

    public SortedList<string, string>? TextMap(string name) => Map(name, static (map, key) => map.Text(key));

    /// <summary>A map of lists of texts; null if it is empty.</summary>
    public SortedList<string, string[]>? TextListMap(string name) =>
        Map(name, static (map, key) => map.Texts(key) ?? []) is { Count: > 0 } lists ? lists : null;

    /// <summary>A map whose keys a user has chosen.</summary>
    public SortedList<string, T>? Map<T>(string name, Func<PackMap, string, T> read) where T : class =>
        Typed<PackMap>(name) is { } map ? new(map.Members.Keys.ToDictionary(static key => key, key => read(map, key)), StringComparer.Ordinal) : null;

    /// <summary>A free-form map as compact JSON (consul-snapshot 2.3); null if it is empty.</summary>
    public string? Json(string name) => Typed<PackMap>(name) is { Members.Count: > 0 } map ? CompactJson.Of(json => json.Any(map.Document())) : null;

    /// <summary>All fields, in the form of <see cref="GoJsonReader.ReadAny"/>.</summary>
    public SortedList<string, object?> Document(bool keepsZeros = true) =>
        new(Members.Keys.Where(key => keepsZeros || !IsZero(Members[key])).ToDictionary(static key => key, key => DocumentOf(Any(key), keepsZeros)), StringComparer.Ordinal);

    /// <summary>Reports the fields at any depth that set something and were not read.</summary>
    public static void FindUnread(object? value, Action<string> found)
    {
        if (value is List<object?> items)
        {
            foreach (object? item in items)
                FindUnread(item, found);
        }
        else if (value is PackMap map)
        {
            foreach ((string name, object? member) in map.Members)
            {
                if (map._read.Contains(name))
                    FindUnread(member, found);
                else if (!IsZero(member))
                    found(name);
            }
        }
    }

    private static object? DocumentOf(object? value, bool keepsZeros) => value switch
    {
        PackMap map => map.Document(keepsZeros),
        List<object?> items => items.ConvertAll(item => DocumentOf(item, keepsZeros)),
        byte[] => TextOf(value),
        long number => (double)number,
        ulong number => (double)number,
        double number when !double.IsFinite(number) => throw new FormatException("a number is not finite"),
        _ => value,
    };

    private static FormatException Unexpected(string name) => new($"{name} has an unexpected value");

    private T? Typed<T>(string name) where T : class => Any(name) is { } value ? value as T ?? throw Unexpected(name) : null;
}
