using System.Buffers.Binary;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Answers;

/// <summary>
/// Encodes a <see cref="Reply"/>: header (dns 1) and size limits (dns 7). Owns the buffers for that. One per answering loop; not
/// thread-safe.
/// </summary>
public sealed class ReplyEncoder
{
    private const ushort FlagResponse = 0x8000;
    private const ushort FlagAuthoritative = 0x0400;
    private const ushort FlagTruncated = 0x0200;
    private const ushort FlagRecursionDesired = 0x0100;
    private const ushort FlagRecursionAvailable = 0x0080;
    private const ushort FlagCheckingDisabled = 0x0010;
    private const ushort OpCodeMask = 0x7800;
    private const int Unmeasured = int.MaxValue / 2; // longer than any message, without overflow in sums

    private readonly NameTable _names = new();
    private int[] _ends = new int[64]; // end offset of each answer
    private int[] _trimmed = new int[64]; // message length with i answers and the matching additional records
    private bool[] _repeats = new bool[64]; // true if an earlier answer has the same target
    private int _additionalBytes; // at this message length, no further additional records are added

    /// <summary>Number of answers in the last message.</summary>
    public int Kept { get; private set; }

    /// <summary>Writes a reply without a body: FORMERR, NOTIMP, REFUSED (dns 1). Returns its length.</summary>
    public static int WriteHeaderOnly(scoped in DnsRequest request, ResponseCode code, Span<byte> buffer)
    {
        // NOTIMP repeats opcode and flags. The other codes answer like a QUERY with only RD.
        int kept = code == ResponseCode.NotImplemented ? OpCodeMask | FlagRecursionDesired | 0x0020 | FlagCheckingDisabled : FlagRecursionDesired;
        buffer[..DnsLimits.HeaderBytes].Clear();
        BinaryPrimitives.WriteUInt16BigEndian(buffer, request.Id);
        BinaryPrimitives.WriteUInt16BigEndian(buffer[2..], (ushort)(FlagResponse | (request.Flags & kept) | (int)code));
        return DnsLimits.HeaderBytes;
    }

    /// <summary>Writes the reply and returns its length.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="request">The request.</param>
    /// <param name="query">The parsed name of the question.</param>
    /// <param name="zone">Served domains.</param>
    /// <param name="options">Settings of compression, truncation and limits.</param>
    /// <param name="transport">Transport of the reply.</param>
    /// <param name="buffer">Receives the message; at least <see cref="DnsLimits.MessageBytes"/> long.</param>
    public int Encode(Reply reply, scoped in DnsRequest request, in QueryName query, DnsZone zone, DnsOptions options,
        DnsTransport transport, Span<byte> buffer)
    {
        DnsWriter writer = new(buffer, _names, !options.DisableCompression);
        writer.WriteQuestion(request, query.Zone == ZoneKind.Catalog ? query.DomainOffset : -1);
        if (query.Domain is not null)
            writer.NoteQuestionNames(zone, query.Domain);

        SoaFields soa = reply.Soa;
        Trimming trimming = Trimming.For(transport, request, options.UdpAnswerLimit);
        _additionalBytes = transport == DnsTransport.Udp ? DnsLimits.EdnsUdpBytes : DnsLimits.MessageBytes;
        Counts counts = reply.IsTrimmable
            ? WriteTrimmed(reply, request, soa, trimming, ref writer)
            : WriteWhole(reply, request, soa, ref writer);

        Kept = counts.Answers;
        int flags = FlagResponse | (int)reply.Code | (request.Flags & OpCodeMask);
        if ((request.Flags & OpCodeMask) == 0)
            flags |= request.Flags & (FlagRecursionDesired | FlagCheckingDisabled);
        if (reply.IsAuthoritative)
            flags |= FlagAuthoritative;
        if (options.Recurses)
            flags |= FlagRecursionAvailable;
        if (counts.IsCut && (options.EnableTruncate || trimming.IsBelowOffer))
            flags |= FlagTruncated;
        BinaryPrimitives.WriteUInt16BigEndian(buffer, request.Id);
        BinaryPrimitives.WriteUInt16BigEndian(buffer[2..], (ushort)flags);
        BinaryPrimitives.WriteUInt16BigEndian(buffer[4..], 1);
        BinaryPrimitives.WriteUInt16BigEndian(buffer[6..], (ushort)counts.Answers);
        BinaryPrimitives.WriteUInt16BigEndian(buffer[8..], (ushort)counts.Authority);
        BinaryPrimitives.WriteUInt16BigEndian(buffer[10..], (ushort)counts.Additional);
        return writer.Position;
    }

    private readonly record struct Counts(int Answers, int Authority, int Additional, bool IsCut = false);

    private Counts WriteWhole(Reply reply, scoped in DnsRequest request, in SoaFields soa, ref DnsWriter writer)
    {
        int answers = WriteSection(reply.Answers, soa, ref writer);
        return WriteRest(reply, request, soa, answers, ref writer);
    }

    /// <summary>Writes authority, additional records and OPT. Omits records that do not fit, OPT last.</summary>
    private Counts WriteRest(Reply reply, scoped in DnsRequest request, in SoaFields soa, int answers, ref DnsWriter writer)
    {
        int authority = WriteSection(reply.Authority, soa, ref writer);
        int additional = WriteSection(reply.Additional, soa, ref writer, _additionalBytes);
        return new Counts(answers, authority, additional + WriteOpt(reply, request, ref writer));
    }

    private static int WriteOpt(Reply reply, scoped in DnsRequest request, ref DnsWriter writer) =>
        request.Edns.Present && writer.TryWriteOpt(request.Edns, reply.HasSubnetScope && reply.Code == ResponseCode.NoError) ? 1 : 0;

    private static int WriteSection(RecordList section, in SoaFields soa, ref DnsWriter writer, int mostBytes = DnsLimits.MessageBytes)
    {
        int written = 0;
        foreach (ref readonly AnswerRecord record in section.Records)
        {
            if (writer.Position < mostBytes && writer.TryWrite(record, soa))
                written++;
        }
        return written;
    }

    private Counts WriteTrimmed(Reply reply, scoped in DnsRequest request, in SoaFields soa, Trimming trimming, ref DnsWriter writer)
    {
        int total = reply.Answers.Count;
        int kept = Math.Min(total, trimming.MaxAnswers);
        int start = writer.Position;
        int written = WriteAnswers(reply, kept, trimming, soa, ref writer);
        int optBytes = request.Edns.Present ? DnsWriter.OptSize(request.Edns) : 0;
        bool isTooMany = kept < total;
        if (!isTooMany)
        {
            Counts whole = WriteRest(reply, request, soa, written, ref writer);
            bool isWhole = written == total && whole.Authority == reply.Authority.Count && whole.Additional >= reply.Additional.Count;
            int length = isWhole ? writer.Position : Unmeasured;
            if (!trimming.Exceeds(kept, length) && length <= trimming.MaxBytes)
                return whole;
            Measure(reply, kept, written, start, optBytes, isFull: false, soa, ref writer);
            kept = trimming.Keep(kept, length, _trimmed.AsSpan(0, kept + 1));
        }
        else
        {
            Measure(reply, kept, written, start, optBytes, isFull: trimming.IsPlainUdp, soa, ref writer);
            kept = trimming.Keep(kept, _trimmed[kept], _trimmed.AsSpan(0, kept + 1));
        }

        writer.CutAt(kept == 0 ? start : _ends[kept - 1]);
        // A negative answer needs its SOA.
        int authority = total == 0 ? WriteSection(reply.Authority, soa, ref writer) : 0;
        int additional = WriteGlue(reply, kept, soa, ref writer) + WriteOpt(reply, request, ref writer);
        bool isCut = kept < (isTooMany && !trimming.IsPlainUdp ? trimming.MaxAnswers : total);
        return new Counts(kept, authority, additional, isCut);
    }

    /// <summary>Writes answers up to a number, or until the message is so long that the rest must be removed.</summary>
    private int WriteAnswers(Reply reply, int count, Trimming trimming, in SoaFields soa, ref DnsWriter writer)
    {
        if (_ends.Length <= count)
        {
            int capacity = Math.Max(count + 1, _ends.Length * 2);
            _ends = new int[capacity];
            _trimmed = new int[capacity];
            _repeats = new bool[capacity];
        }
        int hopeless = trimming.MaxBytes + Trimming.SearchThresholdBytes;
        for (int i = 0; i < count; i++)
        {
            ref AnswerRecord record = ref reply.Answers[i];
            _repeats[i] = record.Target is not null && writer.Holds(record.Target);
            if ((writer.Position > hopeless && i > 0) || !writer.TryWrite(record, soa))
                return i;
            _ends[i] = writer.Position;
        }
        return count;
    }

    /// <summary>Fills <see cref="_trimmed"/> for 0 to <paramref name="count"/> answers.</summary>
    private void Measure(Reply reply, int count, int written, int start, int optBytes, bool isFull, in SoaFields soa, ref DnsWriter writer)
    {
        int fullAnswers = start, additional = optBytes;
        _trimmed[0] = start + optBytes;
        for (int i = 0; i < count; i++)
        {
            if (i >= written)
            {
                _trimmed[i + 1] = Unmeasured;
                continue;
            }
            ref AnswerRecord answer = ref reply.Answers[i];
            fullAnswers += isFull ? writer.FullSize(answer, soa) : 0;
            for (int g = FirstGlue(answer, i); g >= 0; g = NextGlue(reply, g))
                additional += isFull ? writer.FullSize(reply.Additional[g], soa) : writer.Size(reply.Additional[g], soa);
            _trimmed[i + 1] = (isFull ? fullAnswers : _ends[i]) + additional;
        }
    }

    private int WriteGlue(Reply reply, int count, in SoaFields soa, ref DnsWriter writer)
    {
        int written = 0;
        for (int i = 0; i < count; i++)
        {
            for (int g = FirstGlue(reply.Answers[i], i); g >= 0; g = NextGlue(reply, g))
            {
                if (writer.TryWrite(reply.Additional[g], soa))
                    written++;
            }
        }
        return written;
    }

    private int FirstGlue(in AnswerRecord answer, int index) =>
        answer.Type == RecordType.Srv && !_repeats[index] ? answer.Glue : -1;

    /// <summary>Returns the record that a kept CNAME points to, or -1.</summary>
    private static int NextGlue(Reply reply, int glue)
    {
        WireName? target = reply.Additional[glue].Type == RecordType.Cname ? reply.Additional[glue].Target : null;
        for (int i = glue + 1; target is not null && i < reply.Additional.Count; i++)
        {
            if (ReferenceEquals(reply.Additional[i].Owner, target))
                return i;
        }
        return -1;
    }
}
