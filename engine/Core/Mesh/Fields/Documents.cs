using System.Globalization;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Core.Mesh.Fields;

/// <summary>
/// Values of documents, as <see cref="GoJsonReader.ReadAny"/> gives them, converted where their type is not the expected one: "5" to 5, 1 to true, a single value to
/// a list, a list of one object to the object (mesh 3.1).
/// </summary>
internal static class Documents
{
    public static string Text(object? value, string path, DocumentReader reader)
    {
        switch (value)
        {
            case null: return "";
            case string text: return text;
            case bool flag: return flag ? "1" : "0";
            case double number: return Math.Abs(number) < long.MaxValue && number == Math.Truncate(number) ? ((long)number).ToString(CultureInfo.InvariantCulture) : number.ToString("R", CultureInfo.InvariantCulture);
            default:
                reader.WrongType(path, "type 'string'", value);
                return "";
        }
    }

    public static bool Flag(object? value, string path, DocumentReader reader)
    {
        switch (value)
        {
            case null or "": return false;
            case bool flag: return flag;
            case double number: return number != 0;
            case string text when GoStrconv.TryParseBool(text, out bool flag, out _): return flag;
            default:
                reader.WrongType(path, "type 'bool'", value);
                return false;
        }
    }

    public static long Number(object? value, string path, DocumentReader reader)
    {
        switch (value)
        {
            case null or "": return 0;
            case bool flag: return flag ? 1 : 0;
            // The conversion saturates.
            case double number: return (long)number;
            case string text when long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number): return number;
            default:
                reader.WrongType(path, "type 'int'", value);
                return 0;
        }
    }

    public static double Real(object? value, string path, DocumentReader reader)
    {
        switch (value)
        {
            case null or "": return 0;
            case bool flag: return flag ? 1 : 0;
            case double number: return number;
            case string text when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) && double.IsFinite(number): return number;
            default:
                reader.WrongType(path, "type 'float64'", value);
                return 0;
        }
    }

    /// <summary>A duration in nanoseconds, from Go's text or from a number.</summary>
    public static long Duration(object? value, string path, DocumentReader reader)
    {
        if (value is not string text)
            return Number(value, path, reader);
        if (GoDuration.TryParse(text, out long nanoseconds, out string? error))
            return nanoseconds;
        reader.Unreadable(path, error);
        return 0;
    }

    /// <summary>Makes an object. Members without a value are left out: null, empty texts, and numbers below 1.</summary>
    public static SortedList<string, object?> Object(params ReadOnlySpan<(string Key, object? Value)> members)
    {
        var made = new SortedList<string, object?>(StringComparer.Ordinal);
        foreach ((string key, object? value) in members)
        {
            if (value is not (null or "" or <= 0L))
                made.Add(key, value is long number ? (double)number : value);
        }

        return made;
    }

    /// <summary>The elements of a list. A single value is a list of one; an empty object or text is an empty list.</summary>
    public static IReadOnlyList<object?> Items(object? value) => value switch
    {
        null or "" or SortedList<string, object?> { Count: 0 } => [],
        List<object?> list => list,
        _ => [value],
    };

    /// <summary>The members of an object or map; a list of objects is merged. Null if it is something else.</summary>
    public static SortedList<string, object?>? Members(object? value)
    {
        switch (value)
        {
            case SortedList<string, object?> members:
                return members;
            case List<object?> { Count: 1 } list:
                return list[0] as SortedList<string, object?>;
            case List<object?> list when list.TrueForAll(static item => item is SortedList<string, object?>):
                return Join([.. list.Cast<SortedList<string, object?>>()]);
            default:
                return null;
        }
    }

    /// <summary>Joins free-form settings. The last ones win.</summary>
    public static SortedList<string, object?> Join(params ReadOnlySpan<SortedList<string, object?>?> weakestFirst)
    {
        var joined = new SortedList<string, object?>(StringComparer.Ordinal);
        foreach (SortedList<string, object?>? settings in weakestFirst)
        {
            foreach ((string key, object? value) in settings ?? [])
                joined[key] = value;
        }

        return joined;
    }

    /// <summary>The type of a value as Go names it.</summary>
    public static string TypeName(object? value) => value switch
    {
        null => "nil",
        bool => "bool",
        double => "float64",
        string => "string",
        List<object?> => "slice",
        _ => "map",
    };

    /// <summary>True if objects and lists are nested more than <paramref name="depth"/> times.</summary>
    public static bool IsDeeper(object? value, int depth) => value switch
    {
        SortedList<string, object?> members => depth == 0 || members.Values.Any(each => IsDeeper(each, depth - 1)),
        List<object?> list => depth == 0 || list.Exists(each => IsDeeper(each, depth - 1)),
        _ => false,
    };

    /// <summary>True if there is a value at any depth that is not the zero of its type.</summary>
    public static bool HasContent(object? value) => value switch
    {
        SortedList<string, object?> members => members.Values.Any(HasContent),
        List<object?> list => list.Exists(HasContent),
        _ => value is not (null or false or "" or 0.0),
    };

    /// <summary>Path of a member.</summary>
    public static string Below(string path, string name) => path.Length == 0 ? name : $"{path}.{name}";
}
