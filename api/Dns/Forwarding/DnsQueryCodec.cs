using System.Buffers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Codec;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>
/// Encodes queries from client agents to servers. First come the agent's DNS settings, which determine the form of the answer, then the
/// client, then the packet, then the agent's DNS token if it has one, then the token of a person who reads the answer. Pure.
/// </summary>
internal static partial class DnsQueryCodec
{
    private const byte Version = 3;

    /// <summary>Encodes the settings. Equal settings give equal bytes.</summary>
    public static byte[] EncodeSettings(string domain, string altDomain, DnsOptions options) => FieldWriter.ToBytes(writer =>
    {
        writer.Byte(Version);
        writer.Text(domain);
        writer.Text(altDomain);
        WriteOptions(writer, options);
    });

    /// <exception cref="InvalidDataException">The settings are malformed.</exception>
    public static (string Domain, string AltDomain, DnsOptions Options) DecodeSettings(ReadOnlySpan<byte> settings)
    {
        var reader = new FieldReader(settings);
        if (reader.Byte() != Version)
            throw new InvalidDataException("DNS settings of another version");
        return (reader.Text(), reader.Text(), ReadOptions(ref reader));
    }

    /// <summary>Encodes a complete request.</summary>
    /// <param name="settings">The result of <see cref="EncodeSettings"/>.</param>
    /// <param name="asker">The client and its transport.</param>
    /// <param name="packet">The client's request.</param>
    /// <param name="resolved">Hosts resolved by recursors; null if none were queried.</param>
    public static byte[] EncodeQuery(byte[] settings, in DnsClientInfo asker, ReadOnlySpan<byte> packet, ResolvedHosts? resolved)
    {
        var bytes = new ArrayBufferWriter<byte>(settings.Length + packet.Length + 64);
        var writer = new FieldWriter(bytes);
        writer.Bytes(settings);
        writer.Byte((byte)asker.Transport);
        writer.Text(asker.Agent ?? "");
        writer.Bytes(asker.Address);
        writer.Bytes(packet);
        EncodeHosts(ref writer, resolved);
        // Both fields are optional.
        if (asker.Token is { Length: > 0 } || asker.Reader is not null)
            writer.Text(asker.Token ?? "");
        if (asker.Reader is { } person)
            writer.Text(person);
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Encodes a query that a server passes on, with its settings. The function gives the token that counts there.</summary>
    internal static byte[] EncodeQuery(
        DnsBackend form, LateAsker asker, Func<string, string> tokenThere, ReadOnlySpan<byte> packet, ResolvedHosts? resolved)
    {
        string token = tokenThere(asker.Token ?? form.Token());
        string? reader = asker.Reader is { } person ? tokenThere(person) : null;
        var client = new DnsClientInfo(asker.Transport, asker.Address, asker.Agent ?? form.Agent, token, reader);
        return EncodeQuery(EncodeSettings(form.Zone.Domain, form.Zone.AltDomain, form.Settings.Options), client, packet, resolved);
    }

    /// <summary>Reads the hosts at the end of a request.</summary>
    /// <exception cref="InvalidDataException">The hosts are malformed.</exception>
    public static ResolvedHosts? DecodeHosts(ref FieldReader reader)
    {
        int count = reader.OptionalCount(2);
        if (count < 0)
            return null;
        var hosts = new ResolvedHosts();
        for (; count > 0; count--)
            hosts.Add(Name(ref reader), reader.List(4, ReadRecord) ?? []);
        return hosts;
    }

    /// <summary>Reads the token behind the hosts; empty if there is none.</summary>
    public static string DecodeToken(ref FieldReader reader) => reader.AtEnd ? "" : reader.Text();

    /// <summary>Reads the token of a person behind that of the agent; null for a DNS client.</summary>
    public static string? DecodeReader(ref FieldReader reader) => reader.AtEnd ? null : reader.Text();

    /// <summary>Encodes the server's answer: a type byte, followed by the reply or by the inputs that are missing.</summary>
    /// <param name="length">Result of <see cref="Responder.Answer"/>.</param>
    /// <param name="reply">The reply.</param>
    /// <param name="wanted">Hosts to resolve first, if any.</param>
    /// <param name="notes">What a person learns besides; null for a DNS client.</param>
    public static byte[] EncodeAnswer(int length, ReadOnlySpan<byte> reply, IReadOnlyList<byte[]> wanted, AnswerNotes? notes = null)
    {
        if (length >= 0 && notes is null)
            return [(byte)AnswerKind.Reply, .. reply[..length]];
        if (length == Responder.Recurse)
            return [(byte)AnswerKind.Recurse];
        var bytes = new ArrayBufferWriter<byte>(256);
        var writer = new FieldWriter(bytes);
        if (length >= 0)
        {
            writer.Byte((byte)AnswerKind.Noted);
            WriteNotes(writer, notes!);
            writer.Bytes(reply[..length]);
            return bytes.WrittenSpan.ToArray();
        }

        writer.Byte((byte)AnswerKind.Wanted);
        writer.List(wanted, static (to, host) => to.Bytes(host));
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Decodes the result of <see cref="EncodeAnswer"/>.</summary>
    /// <param name="answer">The server's answer.</param>
    /// <param name="offset">Number of bytes to leave free before the reply.</param>
    /// <exception cref="InvalidDataException">The answer is malformed.</exception>
    public static PooledReply DecodeAnswer(ReadOnlySpan<byte> answer, int offset)
    {
        var reader = new FieldReader(answer);
        switch ((AnswerKind)reader.Byte())
        {
            case AnswerKind.Reply when answer.Length == 1:
                return new PooledReply(null, 0, []);
            case AnswerKind.Reply:
                return Keep(answer[1..], offset, null);
            case AnswerKind.Noted:
                AnswerNotes notes = ReadNotes(ref reader);
                return Keep(reader.Bytes(), offset, notes);
            case AnswerKind.Recurse:
                return new PooledReply(null, Responder.Recurse, []);
            case AnswerKind.Wanted:
                return new PooledReply(null, Responder.NeedsHosts, reader.List(1, Name) ?? []);
            default:
                throw new InvalidDataException("no answer to a DNS query");
        }
    }

    private static PooledReply Keep(ReadOnlySpan<byte> message, int offset, AnswerNotes? notes)
    {
        if (message.Length > DnsLimits.MessageBytes)
            throw new InvalidDataException("longer than a DNS message");
        byte[] reply = ArrayPool<byte>.Shared.Rent(offset + message.Length);
        message.CopyTo(reply.AsSpan(offset));
        return new PooledReply(reply, message.Length, [], notes);
    }

    [Mapping]
    private static partial void WriteNotes(FieldWriter writer, AnswerNotes notes);

    [Mapping]
    private static partial AnswerNotes ReadNotes(ref FieldReader reader);

    [Mapping]
    private static partial void WriteOptions(FieldWriter writer, DnsOptions options);

    [Mapping]
    private static partial DnsOptions ReadOptions(ref FieldReader reader);

    private static void ServiceTtlOfOptions(FieldWriter writer, DnsOptions options) =>
        writer.List([.. options.ServiceTtl.Keys.Order(StringComparer.Ordinal)], (to, name) =>
        {
            to.Text(name);
            to.Int(options.ServiceTtl[name].Ticks);
        });

    private static Dictionary<string, TimeSpan> ServiceTtlOfOptions(ref FieldReader reader)
    {
        Dictionary<string, TimeSpan> ttls = [];
        for (int count = reader.OptionalCount(2); count > 0; count--)
            ttls[reader.Text()] = new TimeSpan(reader.Int());
        return ttls;
    }

    private static void EncodeHosts(ref FieldWriter writer, ResolvedHosts? resolved)
    {
        writer.UInt(resolved is null ? 0 : (ulong)resolved.All.Count + 1);
        foreach ((byte[] host, IReadOnlyList<HostRecord> records) in resolved?.All ?? [])
        {
            writer.Bytes(host);
            writer.List(records, static (to, record) =>
            {
                to.Bytes(record.Owner);
                to.UInt((ulong)record.Type);
                to.Bytes(record.Data);
                to.UInt(record.TtlS);
            });
        }
    }

    private static HostRecord ReadRecord(ref FieldReader reader)
    {
        byte[] owner = Name(ref reader);
        var type = (RecordType)reader.UInt();
        ReadOnlySpan<byte> data = reader.Bytes();
        return (type, data.Length) is (RecordType.A, 4) or (RecordType.Aaaa, 16) || (type == RecordType.Cname && IsName(data))
            ? new HostRecord(owner, type, data.ToArray(), (uint)reader.UInt())
            : throw new InvalidDataException("no address and no alias");
    }

    private static byte[] Name(ref FieldReader reader)
    {
        ReadOnlySpan<byte> name = reader.Bytes();
        return IsName(name) ? name.ToArray() : throw new InvalidDataException("no name");
    }

    private static bool IsName(ReadOnlySpan<byte> name) => name.Length <= DnsLimits.NameBytes && WireReader.PlainNameLength(name) == name.Length;

    private enum AnswerKind : byte
    {
        Reply,
        Recurse,
        Wanted,
        Noted,
    }
}
