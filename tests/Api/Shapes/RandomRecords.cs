using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Shapes;

/// <summary>Fills records by reflection, so that no field is forgotten. Seed 0 sets all; others mix in null, empty and odd.</summary>
internal sealed class RandomRecords(int seed)
{
    private static readonly string[] s_oddTexts =
        ["", "", "", "<a&b>", "\"\\\n", "\u00e9\u2028\U0001F600", "passing", "critical", "warning", "connect-proxy", "mesh-gateway", "Ab"];

    private static readonly string?[] s_objects = ["""{"a":[1,{"b":null}],"c":"d"}""", "{}", null];
    private static readonly int[] s_oddNumbers = [0, 0, 1, 1, -1, 127, 65536, int.MaxValue, int.MinValue];
    private static readonly NullabilityInfoContext s_nullability = new();

    private readonly Random _random = new(seed);

    public static T Of<T>(int seed) => (T)new RandomRecords(seed).Record(typeof(T));

    /// <summary>All public properties at any depth, by name. Null and empty differ.</summary>
    public static string Describe(object? value) => Describe(new StringBuilder(), value).ToString();

    private static StringBuilder Describe(StringBuilder text, object? value) => value switch
    {
        null => text.Append("null"),
        DateTimeOffset time => Describe(text, time.UtcTicks),
        ReadOnlyMemory<byte> bytes => Describe(text, bytes.ToArray()),
        string or bool or IFormattable => text.Append(CultureInfo.InvariantCulture, $"'{value}'"),
        IEnumerable items => items.Cast<object>().Aggregate(text.Append('['), Describe).Append(']'),
        _ => PropertiesOf(value.GetType())
            .Aggregate(text.Append('{'), (all, each) => Describe(all.Append(each.Name), each.GetValue(value))).Append('}'),
    };

    private static IEnumerable<PropertyInfo> PropertiesOf(Type type) =>
        type.GetProperties(BindingFlags.Public | BindingFlags.Instance).OrderBy(static each => each.Name, StringComparer.Ordinal);

    private static bool IsOptional(PropertyInfo property)
    {
        lock (s_nullability)
            return s_nullability.Create(property).ReadState == NullabilityState.Nullable;
    }

    private bool IsOdd() => seed != 0 && _random.Next(8) <= seed % 8;

    private object Record(Type type)
    {
        ConstructorInfo constructor = type.GetConstructors().Single();
        object record = constructor.Invoke(new object?[constructor.GetParameters().Length]);
        foreach (PropertyInfo property in PropertiesOf(type).Where(static each => each.SetMethod is { IsPublic: true }))
        {
            property.SetValue(record, IsOptional(property) && IsOdd() && _random.Next(2) == 0 ? null
                : property.Name.EndsWith("Json", StringComparison.Ordinal) ? Opaque(property)
                : Value(property.PropertyType));
        }

        return record;
    }

    private string? Opaque(PropertyInfo property) =>
        s_objects[IsOdd() ? _random.Next(s_objects.Length) : 0] ?? (IsOptional(property) ? null : "null");

    private object Value(Type type) => type switch
    {
        _ when type == typeof(string) => IsOdd() ? s_oddTexts[_random.Next(s_oddTexts.Length)] : $"t{_random.Next(1000)}",
        _ when type == typeof(bool) => !IsOdd(),
        _ when type == typeof(int) => Number(),
        _ when type == typeof(long) => Math.Abs((long)Number()) * 1_000_003,
        _ when type == typeof(TimeSpan) => TimeSpan.FromMilliseconds(Number()),
        _ when type == typeof(ulong) => unchecked((ulong)Number()),
        _ when type == typeof(uint) => unchecked((uint)Number()),
        _ when type == typeof(byte) => unchecked((byte)Number()),
        _ when type == typeof(ReadOnlyMemory<byte>) => new ReadOnlyMemory<byte>((byte[])List(typeof(byte))),
        _ when type == typeof(DateTimeOffset) => DateTimeOffset.UnixEpoch.AddTicks(Number() * 1_000_003L),
        _ when Nullable.GetUnderlyingType(type) is { } given => Value(given),
        { IsEnum: true } when Enum.GetValues(type) is var all => all.GetValue(_random.Next(all.Length))!,
        _ when type == typeof(ServicePort[]) =>
            new ServicePort[] { new($"P{_random.Next(9)}", Number(), IsDefault: true), new("other", 81, IsDefault: IsOdd()) },
        { IsArray: true } => List(type.GetElementType()!),
        { GenericTypeArguments: [Type item] } => List(item),
        { GenericTypeArguments: [_, Type item] } => Map(item),
        _ => Record(type),
    };

    private int Number() => IsOdd() ? s_oddNumbers[_random.Next(s_oddNumbers.Length)] : _random.Next(2, 60000);

    private Array List(Type item)
    {
        var items = Array.CreateInstance(item, seed == 0 ? 1 : _random.Next(3));
        for (int i = 0; i < items.Length; i++)
            items.SetValue(Value(item), i);
        return items;
    }

    private IDictionary Map(Type item)
    {
        Type kind = IsOdd() ? typeof(Dictionary<,>) : typeof(SortedList<,>);
        var map = (IDictionary)Activator.CreateInstance(kind.MakeGenericType(typeof(string), item), StringComparer.Ordinal)!;
        foreach (object value in List(item))
            map[Value(typeof(string))] = value;
        return map;
    }
}
