using System.Diagnostics.CodeAnalysis;

namespace Praetor.Core.Filtering;

/// <summary>
/// Declares the selectable fields of an item: names, types and accessors (http-core 4.4). Built once, then immutable and shared. Accessors
/// run for every item on hot paths and must not allocate.
/// </summary>
public sealed class SelectorSchema<T> : ISelectable<T>
{
    private readonly Dictionary<string, Field> _fields = new(StringComparer.Ordinal);

    private delegate bool Field(FilterNode.Match match, int depth, out Predicate<T>? test, out string? error);

    /// <summary>A string field.</summary>
    public SelectorSchema<T> String(string name, Func<T, string> get) => Add(name, get, ScalarKinds.String);

    /// <summary>A signed integer field.</summary>
    public SelectorSchema<T> Int(string name, Func<T, long> get) => Add(name, get, ScalarKinds.Int);

    /// <summary>An unsigned integer field with 8, 16, 32 or 64 bits. Values out of range are refused.</summary>
    public SelectorSchema<T> Uint(string name, int bits, Func<T, ulong> get) => Add(name, get, ScalarKinds.Uint(bits));

    /// <summary>A floating-point field.</summary>
    public SelectorSchema<T> Float(string name, Func<T, double> get) => Add(name, get, ScalarKinds.Float);

    /// <summary>A boolean field.</summary>
    public SelectorSchema<T> Bool(string name, Func<T, bool> get) => Add(name, get, ScalarKinds.Bool);

    /// <summary>A list of strings; null counts as empty.</summary>
    public SelectorSchema<T> StringList(string name, Func<T, IReadOnlyList<string>?> get) =>
        Add(name, get, new ListKind<string>(ScalarKinds.String, StringItems.TryBind));

    /// <summary>A map of strings; null counts as empty.</summary>
    /// <param name="name">Name of the field.</param>
    /// <param name="get">Reads the field.</param>
    /// <param name="missing">The text that is compared in place of the value of a missing key. Optional.</param>
    public SelectorSchema<T> StringMap(string name, Func<T, IReadOnlyDictionary<string, string>?> get, string? missing = null) =>
        Add(name, get, new MapKind<string>(ScalarKinds.String, missing));

    /// <summary>A map of lists of strings; null counts as empty.</summary>
    public SelectorSchema<T> StringListMap(string name, Func<T, IReadOnlyDictionary<string, IReadOnlyList<string>>?> get) =>
        Add(name, get, new MapKind<IReadOnlyList<string>>(new ListKind<string>(ScalarKinds.String, StringItems.TryBind)!));

    /// <summary>An object with its own fields.</summary>
    public SelectorSchema<T> Object<TPart>(string name, Func<T, TPart> get, SelectorSchema<TPart> schema) => Add(name, get, schema);

    /// <summary>A list of objects; null counts as empty. A match is true if any element matches.</summary>
    public SelectorSchema<T> ObjectList<TItem>(string name, Func<T, IReadOnlyList<TItem>?> get, SelectorSchema<TItem> schema) =>
        Add(name, get, new ListKind<TItem>(schema));

    /// <summary>A map of objects; null counts as empty.</summary>
    public SelectorSchema<T> ObjectMap<TItem>(string name, Func<T, IReadOnlyDictionary<string, TItem>?> get, SelectorSchema<TItem> schema) =>
        Add(name, get, new MapKind<TItem>(schema));

    bool ISelectable<T>.TryBind(FilterNode.Match match, int depth, out Predicate<T>? test, out string? error) =>
        TryBind(match, depth, out test, out error);

    /// <summary>Compiles a match whose selector names a field of this schema at this depth.</summary>
    internal bool TryBind(FilterNode.Match match, int depth, [NotNullWhen(true)] out Predicate<T>? test, [NotNullWhen(false)] out string? error)
    {
        test = null;
        if (depth == match.Selector.Length)
            error = SelectorErrors.WrongOperator(match);
        else if (!_fields.TryGetValue(match.Selector[depth], out var field))
            error = SelectorErrors.NotValid(match, depth);
        else
            return field(match, depth + 1, out test, out error) && test is not null;
        return false;
    }

    /// <summary>Adds all fields of a schema whose accessors take the items as objects.</summary>
    internal SelectorSchema<T> Include(SelectorSchema<object> other)
    {
        var kind = new ObjectKind<T>(other);
        foreach (string name in other._fields.Keys)
            _fields.Add(name, (match, depth, out test, out error) => kind.TryBind(match, depth - 1, out test, out error));
        return this;
    }

    /// <summary>A field of any kind.</summary>
    internal SelectorSchema<T> Add<TValue>(string name, Func<T, TValue> get, ISelectable<TValue> kind)
    {
        _fields.Add(name, (match, depth, out test, out error) =>
        {
            test = null;
            if (!kind.TryBind(match, depth, out var inner, out error))
                return false;
            test = item => inner!(get(item));
            return true;
        });
        return this;
    }
}

/// <summary>A type of value that a selector can end in or continue through.</summary>
internal interface ISelectable<T>
{
    /// <summary>Compiles a match whose selector was followed up to this depth; false with the reason.</summary>
    bool TryBind(FilterNode.Match match, int depth, out Predicate<T>? test, out string? error);
}

/// <summary>Values of a class, selected by a schema that takes them as objects.</summary>
internal sealed class ObjectKind<T>(SelectorSchema<object> schema) : ISelectable<T>
{
    public bool TryBind(FilterNode.Match match, int depth, out Predicate<T>? test, out string? error)
    {
        bool isBound = schema.TryBind(match, depth, out Predicate<object>? ofObject, out error);
        test = (Predicate<T>?)(object?)ofObject;
        return isBound;
    }
}

/// <summary>Error texts for selectors (http-core 4.3).</summary>
internal static class SelectorErrors
{
    /// <summary>The selector's part at this depth does not exist.</summary>
    internal static string NotValid(FilterNode.Match match, int depth) => $"Selector {match.QuotedSelector(depth + 1)} is not valid";

    /// <summary>The selected value does not support the operator.</summary>
    internal static string WrongOperator(FilterNode.Match match) =>
        $"Invalid match operator \"{match.Operator.Name()}\" for selector {match.QuotedSelector()}";
}
