using Praetor.Core.Codec;

namespace Praetor.Core.Import;

/// <summary>The fields of a protobuf message by number (consul-snapshot 4.17). A missing field has its zero value.</summary>
public sealed class ProtoMessage
{
    /// <summary>The longest lists are addresses of servers and roots.</summary>
    private const int MaxFields = 4096;

    private readonly List<Field> _fields = [];

    /// <summary>Reads a message from its bytes.</summary>
    /// <exception cref="FormatException">The value is no message.</exception>
    public ProtoMessage(object? value)
    {
        var reader = new FieldReader(value as byte[] ?? throw new FormatException("a string is expected"));
        try
        {
            while (!reader.AtEnd)
            {
                ulong tag = _fields.Count < MaxFields ? reader.UInt() : throw new FormatException($"it has more than {MaxFields} fields");
                _fields.Add(new Field(tag >> 3, (tag & 7) switch
                {
                    0 => reader.UInt(),
                    1 => reader.Take(8).ToArray(),
                    2 => reader.Bytes().ToArray(),
                    5 => reader.Take(4).ToArray(),
                    _ => throw new FormatException("it has a field of an unknown wire type"),
                }));
            }
        }
        catch (InvalidDataException malformed)
        {
            throw new FormatException("it is no protobuf message", malformed);
        }
    }

    internal IEnumerable<object> All(ulong number) => _fields.Where(each => each.Number == number).Select(static each => each.Value);

    internal string[] Texts(ulong number) => [.. All(number).Select(PackMap.TextOf)];

    internal string Text(ulong number) => PackMap.TextOf(All(number).LastOrDefault());

    /// <summary>The last value of a varint field.</summary>
    public ulong Number(ulong number) => All(number).LastOrDefault() as ulong? ?? 0;

    internal ProtoMessage Inner(ulong number) => new(All(number).LastOrDefault() ?? Array.Empty<byte>());

    private sealed record Field(ulong Number, object Value);
}
