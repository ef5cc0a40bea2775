using System.Text;

namespace Praetor.Load.Envoys;

/// <summary>The little of protobuf's wire format that xDS needs here: numbers and delimited fields, numbered below 16.</summary>
internal static class Protobuf
{
    private const int Delimited = 2;

    public static byte[] Text(int field, string text) => Field(field, Encoding.UTF8.GetBytes(text));

    public static byte[] Message(int field, params byte[][] fields) => Field(field, [.. fields.SelectMany(static each => each)]);

    public static byte[] Number(int field, int number) => [(byte)(field << 3), .. Varint(number)];

    public static byte[] Field(int field, ReadOnlySpan<byte> value) =>
        [(byte)((field << 3) | Delimited), .. Varint(value.Length), .. value];

    /// <summary>Takes the next field with this number from the rest of a message. The value of a number is its varint.</summary>
    public static bool Next(scoped ref ReadOnlySpan<byte> rest, int field, out ReadOnlySpan<byte> value)
    {
        while (!rest.IsEmpty)
        {
            var tag = Take(ref rest);
            var length = (tag & 7) switch
            {
                0 => rest.IndexOfAnyInRange((byte)0, (byte)0x7f) + 1,
                Delimited => Take(ref rest),
                _ => throw new FormatException("the server has sent a field of an unexpected type"),
            };
            value = rest[..length];
            rest = rest[length..];
            if (tag >> 3 == field)
                return true;
        }

        value = default;
        return false;
    }

    /// <summary>Returns the first field with this number; empty if there is none.</summary>
    public static ReadOnlySpan<byte> At(this ReadOnlySpan<byte> message, int field) =>
        Next(ref message, field, out var value) ? value : default;

    public static int AsNumber(this ReadOnlySpan<byte> varint) => varint.IsEmpty ? 0 : Take(ref varint);

    private static int Take(scoped ref ReadOnlySpan<byte> rest)
    {
        var (number, at) = (0, 0);
        do
            number |= (rest[at] & 0x7f) << (7 * at);
        while (rest[at++] >= 0x80);
        rest = rest[at..];
        return number;
    }

    private static byte[] Varint(int number) => number < 0x80 ? [(byte)number] : [(byte)(number | 0x80), .. Varint(number >> 7)];
}
