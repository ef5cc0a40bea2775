using System.Buffers;
using System.Text;

namespace Praetor.Core.State.Catalog;

/// <summary>
/// Index keys of the catalog: lower-case names, joined so that byte order is (first name, second name, ...) order. Two different tuples
/// never have the same key, whatever bytes the names contain: 0x00 inside a name is followed by U+00FF, and the separator is 0x00 0x01.
/// </summary>
internal static class CatalogKey
{
    private static ReadOnlySpan<byte> Separator => [0, 1];

    /// <summary>Converts a name to lower case for comparison.</summary>
    public static string Lower(string name) => name.ToLowerInvariant();

    /// <summary>Key of a single name, without a separator: for tables with this name as the only key.</summary>
    public static byte[] Of(string name) => Join([name], separatorAtEnd: false);

    /// <summary>The same in a buffer, if it fits.</summary>
    public static ReadOnlySpan<byte> Of(string name, Span<byte> buffer) =>
        Ascii.ToLower(name, buffer, out int length) == OperationStatus.Done && !name.Contains('\0') ? buffer[..length] : Of(name);

    /// <summary>Key of two names.</summary>
    public static byte[] Of(string first, string second) => Join([first, second], separatorAtEnd: false);

    /// <summary>Key of three names.</summary>
    public static byte[] Of(string first, string second, string third) => Join([first, second, third], separatorAtEnd: false);

    /// <summary>Common prefix of all keys that begin with this name.</summary>
    public static byte[] Below(string first) => Join([first], separatorAtEnd: true);

    /// <summary>Common prefix of all keys that begin with these two names.</summary>
    public static byte[] Below(string first, string second) => Join([first, second], separatorAtEnd: true);

    /// <summary>Common prefix of all keys that begin with the names of this key.</summary>
    public static byte[] Below(ReadOnlySpan<byte> key) => [.. key, .. Separator];

    /// <summary>Key of a check among those of its instance.</summary>
    public static byte[] InInstance(CheckRecord check) => Of(check.Node, Folded(check.ServiceId), check.CheckId);

    /// <summary>Common prefix of the keys of an instance's checks. Outside ASCII, it may also cover those of a similar id.</summary>
    public static byte[] BelowInstance(string node, string serviceId) => Below(node, Folded(serviceId));

    /// <summary>Appends a stored name to a key.</summary>
    public static void Write(ArrayBufferWriter<byte> key, ReadOnlySpan<byte> name, bool isLast)
    {
        if (name.Contains((byte)0) || Ascii.ToLower(name, key.GetSpan(name.Length + 1), out int written) != OperationStatus.Done)
            key.Write(JoinUnusual([Encoding.UTF8.GetString(name)], separatorAtEnd: false));
        else
            key.Advance(written);
        if (!isLast)
            key.Write(Separator);
    }

    /// <summary>Returns the part of a key that <see cref="Below(string)"/> gives for its first name.</summary>
    public static ReadOnlySpan<byte> FirstOf(ReadOnlySpan<byte> key) => key[..(key.IndexOf(Separator) + Separator.Length)];

    /// <summary>Returns the first name of a key, as <see cref="Of(string)"/> gives it.</summary>
    public static ReadOnlySpan<byte> FirstNameOf(ReadOnlySpan<byte> key) => key[..key.IndexOf(Separator)];

    /// <summary>Returns a stored service id as <see cref="InInstance"/> uses it.</summary>
    public static ReadOnlySpan<byte> Folded(ReadOnlySpan<byte> serviceId) =>
        Ascii.IsValid(serviceId) ? serviceId : Encoding.UTF8.GetBytes(Folded(Encoding.UTF8.GetString(serviceId)));

    // A check belongs to an instance if their ids are equal in upper case. Some letters have two lower-case forms, such as sigma.
    private static string Folded(string serviceId) => Ascii.IsValid(serviceId) ? serviceId : serviceId.ToUpperInvariant();

    private static byte[] Join(ReadOnlySpan<string> names, bool separatorAtEnd)
    {
        int length = 0;
        foreach (string name in names)
        {
            if (!Ascii.IsValid(name) || name.Contains('\0'))
                return JoinUnusual(names, separatorAtEnd);
            length += name.Length;
        }

        int separators = separatorAtEnd ? names.Length : names.Length - 1;
        byte[] key = new byte[length + (2 * separators)];
        int at = 0;
        for (int i = 0; i < names.Length; i++)
        {
            Ascii.ToLower(names[i], key.AsSpan(at), out int written);
            at += written;
            if (i < separators)
            {
                key[at++] = 0;
                key[at++] = 1;
            }
        }

        return key;
    }

    private static byte[] JoinUnusual(ReadOnlySpan<string> names, bool separatorAtEnd)
    {
        var builder = new StringBuilder();
        for (int i = 0; i < names.Length; i++)
        {
            builder.Append(Lower(names[i]).Replace("\0", "\0\u00ff", StringComparison.Ordinal));
            if (separatorAtEnd || i + 1 < names.Length)
                builder.Append("\0\u0001");
        }

        return Encoding.UTF8.GetBytes(builder.ToString());
    }
}
