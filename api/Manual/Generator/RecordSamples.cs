using System.Collections;
using System.Reflection;
using Praetor.Core.Codec;

namespace Praetor.Api.Manual.Generator;

/// <summary>Makes values of a record type for its writer. Each field is set in some of them, and empty in others.</summary>
internal sealed class RecordSamples
{
    /// <summary>The only key of every map.</summary>
    public const string MapKey = "*";

    /// <summary>The only member of every object of free content.</summary>
    public const string FreeKey = "?";

    /// <summary>Every duration, and no other number.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(7);

    /// <summary>Every point in time.</summary>
    public static readonly DateTimeOffset Time = new(2001, 2, 3, 4, 5, 6, TimeSpan.Zero);

    private readonly NullabilityInfoContext _nullability = new();
    private readonly List<(Type Owner, string? Field)> _fields = [];
    private readonly HashSet<Type> _open = [];
    private (Type Owner, string? Field)? _emptied;

    /// <summary>Returns a value with all fields set, one without each field, and one without all fields of each inner record.</summary>
    public static IEnumerable<object> Of(Type type)
    {
        var samples = new RecordSamples();
        yield return samples.Record(type)!;
        foreach ((Type, string?) field in samples._fields.Distinct().ToArray())
        {
            samples._emptied = field;
            yield return samples.Record(type)!;
        }
    }

    private object? Record(Type type)
    {
        if (!_open.Add(type))
            return null;
        _fields.Add((type, null));
        ConstructorInfo constructor = type.GetConstructors().MaxBy(static each => each.GetParameters().Length)
            ?? throw new NotSupportedException($"{type} has no public constructor.");
        ParameterInfo[] parameters = constructor.GetParameters();
        object record = constructor.Invoke([.. parameters.Select(each => Field(type, each.Name!, _nullability.Create(each), each))]);
        foreach (PropertyInfo property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance))
        {
            if (property.CanWrite && !Array.Exists(parameters, each => each.Name == property.Name))
                property.SetValue(record, Field(type, property.Name, _nullability.Create(property), property));
        }

        _open.Remove(type);
        return record;
    }

    private object? Field(Type owner, string name, NullabilityInfo field, ICustomAttributeProvider declaration)
    {
        _fields.Add((owner, name));
        bool isEmpty = _emptied == (owner, name) || _emptied == (owner, null);
        // The items of a tuple always look nullable.
        if (isEmpty && field.ReadState == NullabilityState.Nullable && !owner.IsGenericType)
            return null;
        bool isFree = name.EndsWith("Json", StringComparison.Ordinal) || declaration.GetCustomAttributes(false).OfType<FieldAttribute>()
            .Any(static each => each.Type == "Json" || each.Style.HasFlag(FieldStyle.Opaque));
        Type type = Nullable.GetUnderlyingType(field.Type) ?? field.Type;
        if (isFree && type == typeof(string))
            return isEmpty ? "{}" : $$"""{"{{FreeKey}}":1}""";
        return type == typeof(long) && name.EndsWith("Ns", StringComparison.Ordinal) && !isEmpty
            ? GoDuration.FromTimeSpan(Duration)
            : Value(type, isEmpty);
    }

    private object? Value(Type type, bool isEmpty)
    {
        if (type == typeof(string))
            return isEmpty ? "" : "x";
        if (type == typeof(DateTimeOffset))
            return Time;
        if (type.IsEnum)
            return Enum.ToObject(type, isEmpty ? 0 : 1);
        if (type.IsPrimitive)
            return Convert.ChangeType(isEmpty ? 0 : type == typeof(double) ? 0.5 : 1, type, null);
        if (type == typeof(TimeSpan))
            return isEmpty ? TimeSpan.Zero : Duration;
        return type.IsAssignableTo(typeof(IEnumerable)) ? Collection(type, isEmpty) : Record(type);
    }

    private object Collection(Type type, bool isEmpty)
    {
        Type item = type.GetElementType() ?? type.GenericTypeArguments[^1];
        object? only = isEmpty ? null : Value(item, isEmpty: false);
        if (type.GenericTypeArguments.Length == 2)
        {
            var map = (IDictionary)Activator.CreateInstance(typeof(SortedList<,>).MakeGenericType(type.GenericTypeArguments))!;
            if (only is not null)
                map[MapKey] = only;
            return map;
        }

        var list = Array.CreateInstance(item, only is null ? 0 : 1);
        if (only is not null)
            list.SetValue(only, 0);
        return type.IsInstanceOfType(list) ? list : Activator.CreateInstance(type, [list])!;
    }
}
