using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;

namespace Praetor.Api.Dns.Wire;

/// <summary>
/// Writes a message directly into the send buffer. Names are compressed against earlier ones. SRV targets are written in full (RFC 2782),
/// but later names may point to them. A record that does not fit is omitted completely.
/// </summary>
public ref struct DnsWriter
{
    private const int QuestionOffset = DnsLimits.HeaderBytes;
    private const ushort PointerMark = 0xC000;
    private const ushort ClassIn = 1;
    private const ushort ClientSubnetOption = 8;
    private const int SoaNumbersBytes = 20;

    private readonly Span<byte> _buffer;
    private readonly NameTable _names;
    private readonly bool _compress;
    private int _questionNameBytes;
    private DomainNames? _domain;
    private int _domainOffset;
    private int _domainBytes;

    /// <summary>Begins a message after the header, which is written last.</summary>
    public DnsWriter(Span<byte> buffer, NameTable names, bool compress)
    {
        _buffer = buffer;
        _names = names;
        _compress = compress;
        names.Clear();
        Position = QuestionOffset;
    }

    /// <summary>Number of bytes written so far, including the header.</summary>
    public int Position { get; private set; }

    /// <summary>
    /// Repeats the question. <paramref name="domainOffset"/> is the offset of the domain in its name; -1 if it is in none.
    /// </summary>
    public void WriteQuestion(scoped in DnsRequest request, int domainOffset)
    {
        request.Question.CopyTo(_buffer[Position..]);
        Position += request.Question.Length;
        _questionNameBytes = request.Name.Length;
        if (domainOffset >= 0)
        {
            _domainOffset = QuestionOffset + domainOffset;
            _domainBytes = request.Name.Length - domainOffset;
        }
    }

    /// <summary>
    /// Allows later names to point into the question, if its domain is in lower case: to the domain, and to the datacenter and kind labels
    /// before it.
    /// </summary>
    public void NoteQuestionNames(DnsZone zone, DomainNames domain)
    {
        _domain = domain;
        if (!_buffer.Slice(_domainOffset, _domainBytes).SequenceEqual(domain.Wire))
            return;
        _names.Add(domain.Apex, _domainOffset);
        int at = _domainOffset - zone.DatacenterName.Labels.Length;
        if (!StandsAt(zone.DatacenterName.Labels, at))
            return;
        _names.Add(zone.DatacenterName, at);
        foreach (WireName kind in (ReadOnlySpan<WireName>)[zone.Nodes, zone.Addresses])
        {
            if (StandsAt(kind.Labels, at - kind.Labels.Length))
                _names.Add(kind, at - kind.Labels.Length);
        }
    }

    /// <summary>Writes a record; false if it does not fit even without compression.</summary>
    public bool TryWrite(in AnswerRecord record, in SoaFields soa)
    {
        if (FullSize(record, soa) > _buffer.Length - Position)
            return false;
        if (record.Owner is null && _compress)
            WritePointer(QuestionOffset);
        else
            WriteName(record.Owner, mayPoint: true);
        Span<byte> head = _buffer.Slice(Position, WireReader.RecordFixedBytes);
        BinaryPrimitives.WriteUInt64BigEndian(head, ((ulong)record.Type << 48) | ((ulong)ClassIn << 32) | record.TtlS);
        int start = Position += WireReader.RecordFixedBytes;
        // A copy of a known length is one instruction.
        if (record is { Type: RecordType.A, Data.Length: 4 })
            Copy(record.Data.AsSpan(0, 4));
        else
            WriteData(record, soa);
        BinaryPrimitives.WriteUInt16BigEndian(head[8..], (ushort)(Position - start));
        return true;
    }

    /// <summary>Length of the record at the current position, with compression.</summary>
    public readonly int Size(in AnswerRecord record, in SoaFields soa)
    {
        if (!_compress)
            return FullSize(record, soa);
        return NameSize(record.Owner) + WireReader.RecordFixedBytes + record.Type switch
        {
            RecordType.Srv => 6 + FullNameSize(record.Target),
            RecordType.Cname or RecordType.Ns or RecordType.Ptr => NameSize(record.Target),
            RecordType.Soa => NameSize(soa.Domain!.NameServer) + NameSize(soa.Domain.Hostmaster) + SoaNumbersBytes,
            _ => record.Data!.Length,
        };
    }

    /// <summary>Length of the record without compression.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly int FullSize(in AnswerRecord record, in SoaFields soa) =>
        FullNameSize(record.Owner) + WireReader.RecordFixedBytes + record.Type switch
        {
            RecordType.Srv => 6 + FullNameSize(record.Target),
            RecordType.Cname or RecordType.Ns or RecordType.Ptr => FullNameSize(record.Target),
            RecordType.Soa => FullNameSize(soa.Domain!.NameServer) + FullNameSize(soa.Domain.Hostmaster) + SoaNumbersBytes,
            _ => record.Data!.Length,
        };

    /// <summary>True if this name was written before.</summary>
    public readonly bool Holds(WireName name) => _names.Find(name) >= 0;

    /// <summary>Removes everything from a position on, including its names. At most once per message.</summary>
    public void CutAt(int position)
    {
        Position = position;
        _names.CutAt(position);
    }

    /// <summary>
    /// Repeats EDNS0: the request's size and its client subnet, if any. The scope is the prefix or 0 (dns 6). False if there is no room.
    /// </summary>
    public bool TryWriteOpt(scoped in EdnsRequest edns, bool hasSubnetScope)
    {
        int size = OptSize(edns);
        if (size > _buffer.Length - Position)
            return false;
        Span<byte> opt = _buffer.Slice(Position, size);
        opt.Clear(); // root owner and version are zero
        opt[7] = edns.IsDnssecOk ? DnsLimits.DnssecOkBit : (byte)0;
        opt[5] = edns.Version == 0 ? (byte)0 : (byte)1; // upper bits of the response code: BADVERS is 16 (RFC 6891 6.1.3)
        BinaryPrimitives.WriteUInt16BigEndian(opt[1..], (ushort)RecordType.Opt);
        BinaryPrimitives.WriteUInt16BigEndian(opt[3..], edns.UdpSizeBytes);
        BinaryPrimitives.WriteUInt16BigEndian(opt[9..], (ushort)(size - 11));
        if (edns.HasSubnet)
            WriteSubnet(edns, hasSubnetScope, opt[11..]);
        Position += size;
        return true;
    }

    /// <summary>Length of the OPT record in the reply.</summary>
    public static int OptSize(scoped in EdnsRequest edns) => 11 + (edns.HasSubnet ? 8 + (edns.SubnetPrefixBits + 7) / 8 : 0);

    private static void WriteSubnet(scoped in EdnsRequest edns, bool hasScope, Span<byte> option)
    {
        int addressBytes = (edns.SubnetPrefixBits + 7) / 8;
        BinaryPrimitives.WriteUInt16BigEndian(option, ClientSubnetOption);
        BinaryPrimitives.WriteUInt16BigEndian(option[2..], (ushort)(4 + addressBytes));
        BinaryPrimitives.WriteUInt16BigEndian(option[4..], edns.SubnetFamily);
        option[6] = edns.SubnetPrefixBits;
        option[7] = hasScope ? edns.SubnetPrefixBits : (byte)0;
        Span<byte> address = option.Slice(8, addressBytes);
        edns.SubnetAddress[..Math.Min(addressBytes, edns.SubnetAddress.Length)].CopyTo(address);
        int spareBits = addressBytes * 8 - edns.SubnetPrefixBits;
        if (spareBits > 0)
            address[^1] &= (byte)(0xFF << spareBits);
    }

    private void WriteData(in AnswerRecord record, in SoaFields soa)
    {
        switch (record.Type)
        {
            case RecordType.Srv:
                BinaryPrimitives.WriteUInt16BigEndian(_buffer[Position..], AnswerRecord.SrvPriority);
                BinaryPrimitives.WriteUInt16BigEndian(_buffer[(Position + 2)..], record.Weight);
                BinaryPrimitives.WriteUInt16BigEndian(_buffer[(Position + 4)..], record.Port);
                Position += 6;
                WriteName(record.Target, mayPoint: false);
                break;
            case RecordType.Cname or RecordType.Ns or RecordType.Ptr:
                WriteName(record.Target, mayPoint: true);
                break;
            case RecordType.Soa:
                WriteName(soa.Domain!.NameServer, mayPoint: true);
                WriteName(soa.Domain.Hostmaster, mayPoint: true);
                Span<byte> numbers = _buffer.Slice(Position, SoaNumbersBytes);
                BinaryPrimitives.WriteUInt32BigEndian(numbers, soa.Serial);
                BinaryPrimitives.WriteUInt32BigEndian(numbers[4..], soa.Options.RefreshS);
                BinaryPrimitives.WriteUInt32BigEndian(numbers[8..], soa.Options.RetryS);
                BinaryPrimitives.WriteUInt32BigEndian(numbers[12..], soa.Options.ExpireS);
                BinaryPrimitives.WriteUInt32BigEndian(numbers[16..], soa.Options.MinTtlS);
                Position += SoaNumbersBytes;
                break;
            default:
                record.Data.CopyTo(_buffer[Position..]);
                Position += record.Data!.Length;
                break;
        }
    }

    private void WriteName(WireName? name, bool mayPoint)
    {
        bool points = mayPoint && _compress;
        if (name is null)
        {
            if (points)
                WritePointer(QuestionOffset);
            else
                Copy(_buffer.Slice(QuestionOffset, _questionNameBytes));
            return;
        }
        for (WireName? piece = name; piece is not null; piece = piece.Tail)
        {
            if (ReferenceEquals(piece, WireName.AskedDomain))
            {
                if (points)
                    WritePointer(_domainOffset);
                else
                    Copy(_buffer.Slice(_domainOffset, _domainBytes));
                return;
            }
            if (ReferenceEquals(piece, WireName.Domain))
                piece = _domain!.Apex;
            int known = _names.Find(piece);
            if (known >= 0 && points)
            {
                WritePointer(known);
                return;
            }
            if (known < 0)
                _names.Add(piece, Position);
            Copy(piece.Labels);
        }
        _buffer[Position++] = 0;
    }

    private readonly int NameSize(WireName? name)
    {
        if (name is null)
            return 2;
        int size = 0;
        for (WireName? piece = name; piece is not null; piece = piece.Tail)
        {
            if (ReferenceEquals(piece, WireName.Domain))
                piece = _domain!.Apex;
            if (ReferenceEquals(piece, WireName.AskedDomain) || _names.Find(piece) >= 0)
                return size + 2;
            size += piece.Labels.Length;
        }
        return size + 1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly int FullNameSize(WireName? name) =>
        name is null ? _questionNameBytes : name.LabelBytes + (name.EndsInDomain ? _domainBytes : 1);

    private readonly bool StandsAt(ReadOnlySpan<byte> labels, int offset) =>
        offset >= QuestionOffset && _buffer.Slice(offset, labels.Length).SequenceEqual(labels);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void WritePointer(int offset)
    {
        BinaryPrimitives.WriteUInt16BigEndian(_buffer[Position..], (ushort)(PointerMark | offset));
        Position += 2;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Copy(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_buffer[Position..]);
        Position += bytes.Length;
    }
}

/// <summary>Data of the SOA record in a reply.</summary>
public readonly struct SoaFields
{
    /// <summary>Domain of the SOA; null if the reply has none.</summary>
    public DomainNames? Domain { get; init; }

    /// <summary>Configured values.</summary>
    public SoaOptions Options { get; init; }

    /// <summary>Serial number: Unix time in seconds.</summary>
    public uint Serial { get; init; }
}
