using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Text;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Preview;

/// <summary>Reads a reply as the lines of a zone file, one section after the other. Stops at the first malformed record.</summary>
internal ref struct MessageText
{
    private readonly ReadOnlySpan<byte> _message;
    private int _at;
    private int _section;

    /// <summary>Begins behind the question.</summary>
    public MessageText(ReadOnlySpan<byte> message)
    {
        _message = message;
        _at = DnsLimits.HeaderBytes;
        _section = 6;
        if (Word(4) > 0 && WireReader.TrySkipName(message, ref _at))
            _at += 4;
    }

    /// <summary>Response code.</summary>
    public readonly string Code => DnsNames.NameOf((ResponseCode)(_message[3] & 0xF));

    /// <summary>Flags that are set.</summary>
    public readonly string[] Flags
    {
        get
        {
            int flags = Word(2);
            return [.. new[] { (Name: "aa", Bit: 0x0400), (Name: "tc", Bit: 0x0200), (Name: "ra", Bit: 0x0080) }.Where(flag => (flags & flag.Bit) != 0).Select(static flag => flag.Name)];
        }
    }

    /// <summary>Reads the next section: answers, authority, additional.</summary>
    /// <param name="ttlS">The shortest TTL; 0 without records.</param>
    /// <param name="onlyAddresses">Leaves out all records but A and AAAA.</param>
    /// <param name="only">Leaves out all records of other types.</param>
    public List<string> ReadSection(out uint ttlS, bool onlyAddresses = false, RecordType only = RecordType.Any)
    {
        var lines = new List<string>();
        uint shortest = uint.MaxValue;
        int count = Word(_section);
        _section += 2;
        for (; count > 0; count--)
        {
            byte[]? owner = WireReader.ReadName(_message, _at);
            if (owner is null || !WireReader.TryReadRecord(_message, ref _at, out RecordType type, out _, out ReadOnlySpan<byte> data))
                break;
            if ((onlyAddresses && type is not (RecordType.A or RecordType.Aaaa)) || (only != RecordType.Any && type != only))
                continue;
            int begin = _at - data.Length;
            uint ttl = BinaryPrimitives.ReadUInt32BigEndian(_message[(begin - 6)..]);
            shortest = Math.Min(shortest, ttl);
            lines.Add(string.Create(CultureInfo.InvariantCulture, $"{NameText.ToText(owner)} {ttl} IN {DnsNames.NameOf(type)} {DataText(type, begin, data)}"));
        }

        ttlS = lines.Count > 0 ? shortest : 0;
        return lines;
    }

    private readonly string DataText(RecordType type, int begin, ReadOnlySpan<byte> data) => type switch
    {
        RecordType.A or RecordType.Aaaa when data.Length is 4 or 16 => new IPAddress(data).ToString(),
        RecordType.Ns or RecordType.Cname or RecordType.Ptr => NameAt(ref begin),
        RecordType.Srv when data.Length > 6 => $"{Word(begin)} {Word(begin + 2)} {Word(begin + 4)} {NameAt(begin + 6)}",
        RecordType.Soa when data.Length > 20 => $"{NameAt(ref begin)} {NameAt(ref begin)} {Numbers(data[^20..])}",
        RecordType.Txt => Strings(data),
        _ => $"\\# {data.Length} {Convert.ToHexStringLower(data)}",
    };

    private readonly int Word(int at) => BinaryPrimitives.ReadUInt16BigEndian(_message[at..]);

    private readonly string NameAt(int at) => NameAt(ref at);

    /// <summary>Reads a name that may be compressed, and moves behind it.</summary>
    private readonly string NameAt(ref int at)
    {
        byte[]? name = WireReader.ReadName(_message, at);
        WireReader.TrySkipName(_message, ref at);
        return name is null ? "?" : NameText.ToText(name);
    }

    private static string Numbers(ReadOnlySpan<byte> data)
    {
        var text = new StringBuilder();
        for (; !data.IsEmpty; data = data[4..])
            text.Append(CultureInfo.InvariantCulture, $"{BinaryPrimitives.ReadUInt32BigEndian(data)} ");
        return text.ToString().TrimEnd();
    }

    private static string Strings(ReadOnlySpan<byte> data)
    {
        var text = new StringBuilder();
        while (!data.IsEmpty)
        {
            int length = Math.Min(data[0], data.Length - 1);
            text.Append(text.Length > 0 ? " \"" : "\"");
            foreach (byte each in data.Slice(1, length))
            {
                if (each is (byte)'"' or (byte)'\\')
                    text.Append('\\').Append((char)each);
                else if (each is >= (byte)' ' and <= (byte)'~')
                    text.Append((char)each);
                else
                    text.Append(CultureInfo.InvariantCulture, $"\\{each:000}");
            }

            text.Append('"');
            data = data[(1 + length)..];
        }

        return text.ToString();
    }
}
