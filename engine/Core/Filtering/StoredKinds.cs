using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Core.Filtering;

/// <summary>Decides a match on stored bytes.</summary>
internal delegate bool BytesTest(ReadOnlySpan<byte> stored);

/// <summary>Finds a field in the stored bytes of a record.</summary>
internal delegate ReadOnlySpan<byte> BytesField(ReadOnlySpan<byte> record);

/// <summary>Reads a number from the stored bytes of a record.</summary>
internal delegate int NumberField(ReadOnlySpan<byte> record);

/// <summary>
/// The operators on values as <see cref="FieldWriter"/> stores them. A schema has accepted the match before, so nothing is refused here.
/// </summary>
internal static class StoredKinds
{
    /// <summary>False if bytes may compare otherwise than texts: all that is not Unicode becomes the same replacement character.</summary>
    public static bool CanDecide(FilterNode.Match match) => IsExact(match.Value) && Array.TrueForAll(match.Selector, IsExact);

    public static BytesTest Text(FilterNode.Match match, BytesField field)
    {
        byte[] wanted = Encoding.UTF8.GetBytes(match.Value);
        bool isPositive = IsPositive(match);
        return match.Operator switch
        {
            FilterOperator.Equal or FilterOperator.NotEqual => record => field(record).SequenceEqual(wanted) == isPositive,
            FilterOperator.In or FilterOperator.NotIn => record => (field(record).IndexOf(wanted) >= 0) == isPositive,
            _ => record => match.RegexTest!(Encoding.UTF8.GetString(field(record))),
        };
    }

    public static BytesTest Number(FilterNode.Match match, NumberField field)
    {
        ScalarKinds.Int.TryBind(match, match.Selector.Length, out Predicate<long>? test, out _);
        return record => test!(field(record));
    }

    public static BytesTest Flag(FilterNode.Match match, BytesTest field)
    {
        ScalarKinds.Bool.TryBind(match, match.Selector.Length, out Predicate<bool>? test, out _);
        return record => test!(field(record));
    }

    public static BytesTest TextList(FilterNode.Match match, BytesField field) => Container(match, field, isMap: false);

    /// <summary>The selector is the name of the map, with or without a key.</summary>
    public static BytesTest TextMap(FilterNode.Match match, BytesField field)
    {
        if (match.Selector is not [_, string name])
            return Container(match, field, isMap: true);
        byte[] key = Encoding.UTF8.GetBytes(name);
        BytesTest test = Text(match, static value => value);
        bool ofMissing = match.Operator.OfMissingKey();
        return record => TryFind(field(record), key, isMap: true, out ReadOnlySpan<byte> value) ? test(value) : ofMissing;
    }

    private static BytesTest Container(FilterNode.Match match, BytesField field, bool isMap)
    {
        bool isPositive = IsPositive(match);
        if (match.Operator is FilterOperator.IsEmpty or FilterOperator.IsNotEmpty)
            return record => (new FieldReader(field(record)).OptionalCount(1) <= 0) == isPositive;
        byte[] wanted = Encoding.UTF8.GetBytes(match.Value);
        return record => TryFind(field(record), wanted, isMap, out _) == isPositive;
    }

    private static bool TryFind(ReadOnlySpan<byte> container, byte[] wanted, bool isMap, out ReadOnlySpan<byte> value)
    {
        var from = new FieldReader(container);
        value = [];
        for (int left = from.OptionalCount(1); left > 0; left--)
        {
            bool isFound = from.Bytes().SequenceEqual(wanted);
            if (isMap)
                value = from.Bytes();
            if (isFound)
                return true;
        }

        return false;
    }

    private static bool IsPositive(FilterNode.Match match) =>
        match.Operator is FilterOperator.Equal or FilterOperator.In or FilterOperator.IsEmpty;

    private static bool IsExact(string text) => Ascii.IsValid(text) || Encoding.UTF8.GetBytes(text).AsSpan().IndexOf("\uFFFD"u8) < 0;
}
