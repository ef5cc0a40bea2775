using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Core.Mesh.Fields;

/// <summary>Writes the members of plans and chains. What is null or empty is left out.</summary>
internal static class JsonMembers
{
    public static void Duration(this GoJsonWriter json, ReadOnlySpan<byte> name, long nanoseconds)
    {
        if (nanoseconds != 0)
            json.Member(name, GoDuration.Format(nanoseconds));
    }

    public static void Texts(this GoJsonWriter json, ReadOnlySpan<byte> name, IReadOnlyList<string>? texts, bool isShownEmpty = false)
    {
        if (texts is null || (texts.Count == 0 && !isShownEmpty))
            return;
        json.Name(name);
        json.StringList(texts);
    }

    public static void Object<T>(this GoJsonWriter json, T value, Action<GoJsonWriter, T> writeMembers)
    {
        json.BeginObject();
        writeMembers(json, value);
        json.EndObject();
    }

    public static void Part<T>(this GoJsonWriter json, ReadOnlySpan<byte> name, T? value, Action<GoJsonWriter, T> writeMembers)
    {
        if (value is null)
            return;
        json.Name(name);
        json.Object(value, writeMembers);
    }

    public static void Part<T>(this GoJsonWriter json, ReadOnlySpan<byte> name, T? value, ObjectFields<T> fields) where T : class, new() =>
        json.Part<object>(name, value, fields.MemberWriter);

    public static void Items<T>(this GoJsonWriter json, ReadOnlySpan<byte> name, IReadOnlyList<T>? items,
        Action<GoJsonWriter, T> writeMembers, bool isShownEmpty = false)
    {
        if (items is null || (items.Count == 0 && !isShownEmpty))
            return;
        json.Name(name);
        json.BeginArray();
        foreach (T item in items)
            json.Object(item, writeMembers);
        json.EndArray();
    }

    public static void Items<T>(this GoJsonWriter json, ReadOnlySpan<byte> name, IReadOnlyList<T> items, ObjectFields<T> fields)
        where T : class, new() => json.Items<T>(name, items, fields.MemberWriter);
}
