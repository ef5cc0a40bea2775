namespace Praetor.Core.Json;

/// <summary>Makes values as <see cref="GoJsonReader.ReadAny"/> returns them. Pure.</summary>
public static class JsonValues
{
    /// <summary>Returns an object without the null members. A name that ends in <c>?</c> is also left out for "", 0 and false.</summary>
    public static SortedList<string, object?> Object(params (string Name, object? Value)[] members)
    {
        var all = new SortedList<string, object?>(members.Length, StringComparer.Ordinal);
        foreach ((string name, object? value) in members)
        {
            if (value is not null && !(name.EndsWith('?') && value is "" or 0 or false))
                all[name.TrimEnd('?')] = Of(value);
        }

        return all;
    }

    /// <summary>Returns an object with a member for each item.</summary>
    public static SortedList<string, object?> Map<T>(IEnumerable<T> items, Func<T, string> name, Func<T, object> value)
    {
        var all = new SortedList<string, object?>(StringComparer.Ordinal);
        foreach (T item in items)
            all[name(item)] = Of(value(item));
        return all;
    }

    private static object Of(object value) => value switch
    {
        int number => (double)number,
        long number => (double)number,
        IEnumerable<object> items => new List<object?>(items),
        _ => value,
    };
}
