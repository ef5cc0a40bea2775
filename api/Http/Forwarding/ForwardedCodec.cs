using System.Buffers;
using System.Net;
using Praetor.Core.Codec;
using Praetor.Transport.Framing;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Forwarding;

/// <summary>Requests and answers of the HTTP API as they travel between an agent without state and a server. Pure.</summary>
internal static class ForwardedCodec
{
    private const byte Version = 1;

    /// <summary>Headers that belong to one connection (RFC 9110 7.6.1) or are made anew.</summary>
    private static readonly HashSet<string> s_ofConnection = new(StringComparer.OrdinalIgnoreCase)
    {
        "Connection", "Keep-Alive", "Proxy-Connection", "TE", "Trailer", "Transfer-Encoding", "Upgrade", "Host", "Content-Length", "Date", "Expect",
        // The API has no cookies, but other programs on the same host have.
        "Cookie", "Set-Cookie",
    };

    /// <summary>Writes a request.</summary>
    /// <param name="output">Where to.</param>
    /// <param name="agent">The agent that was asked.</param>
    /// <param name="client">Who asked it; null if that has no address.</param>
    /// <param name="method">Method.</param>
    /// <param name="target">Path and query as sent.</param>
    /// <param name="headers">Headers; null for none.</param>
    /// <param name="body">Body.</param>
    public static void Write(IBufferWriter<byte> output, string agent, IPAddress? client, string method, string target,
        HeaderList? headers, ReadOnlySpan<byte> body)
    {
        var writer = new FieldWriter(output);
        writer.Byte(Version);
        writer.Text(agent);
        writer.Bytes(client?.GetAddressBytes() ?? []);
        writer.Text(method);
        writer.Text(target);
        WriteHeaders(writer, headers ?? new HeaderList());
        writer.Bytes(body);
    }

    /// <summary>Returns the headers of an agent's own request with a token; an empty token is left out.</summary>
    public static HeaderList HeadersOf(string token)
    {
        var headers = new HeaderList();
        if (token.Length > 0)
            headers.Add(HeaderNames.Token, token);
        return headers;
    }

    /// <summary>Reads a request. Its body stays where it is: a copy would hold twice what the caller was given room for.</summary>
    public static ForwardedRequest ReadRequest(ReadOnlyMemory<byte> request)
    {
        var reader = new FieldReader(request.Span);
        CheckVersion(reader.Byte());
        string agent = reader.Text();
        ReadOnlySpan<byte> client = reader.Bytes();
        if (client.Length is not (0 or 4 or 16))
            throw new InvalidDataException("a client's address that is none");
        string method = reader.Text();
        string target = reader.Text();
        HeaderList headers = ReadHeaders(ref reader);
        ReadOnlyMemory<byte> body = request[^reader.Bytes().Length..];
        reader.End();
        // A read may wait for minutes, and all of its request with it.
        if (method is "GET" or "HEAD" && !body.IsEmpty)
            throw new InvalidDataException("a read with a body");
        return new ForwardedRequest(agent, client.IsEmpty ? null : new IPAddress(client), method, target, headers, body)
        {
            HeadBytes = request.Length - body.Length,
        };
    }

    /// <summary>True if a header travels with its request or answer.</summary>
    public static bool IsForwarded(string header) => !s_ofConnection.Contains(header);

    /// <summary>Encodes a short answer.</summary>
    public static byte[] EncodeAnswer(int status, HeaderList headers, ReadOnlySpan<byte> body) =>
        JoinAnswer(status, headers, body.ToArray()).ToArray();

    /// <summary>Encodes an answer. Its body is copied once, or not at all if it is <see cref="SharedBytes"/>.</summary>
    public static ReadOnlyMemory<byte> JoinAnswer(int status, HeaderList headers, ReadOnlyMemory<byte> body)
    {
        using var head = new PooledBuffer();
        var writer = new FieldWriter(head);
        writer.Byte(Version);
        writer.UInt((ulong)status);
        WriteHeaders(writer, headers);
        writer.UInt((ulong)body.Length);
        return SharedBytes.Join(head.Span, body);
    }

    /// <summary>Reads an answer's head; the body is what is left of <paramref name="answer"/> from the returned offset on.</summary>
    public static (int Status, HeaderList Headers, int BodyOffset) ReadAnswer(ReadOnlySpan<byte> answer)
    {
        var reader = new FieldReader(answer);
        CheckVersion(reader.Byte());
        int status = (int)Math.Min(reader.UInt(), 999);
        HeaderList headers = ReadHeaders(ref reader);
        int length = reader.Bytes().Length;
        return (status, headers, answer.Length - length);
    }

    private static void WriteHeaders(FieldWriter writer, HeaderList headers)
    {
        ulong count = 1;
        foreach (Header header in headers.All)
            count += IsForwarded(header.Name) ? 1u : 0;
        writer.UInt(count);
        foreach ((string name, string value) in headers.All)
        {
            if (!IsForwarded(name))
                continue;
            writer.Text(name);
            writer.Text(value);
        }
    }

    private static HeaderList ReadHeaders(ref FieldReader reader)
    {
        int count = Math.Max(0, reader.OptionalCount(2));
        var headers = new HeaderList();
        for (int i = 0; i < count; i++)
        {
            string name = reader.Text();
            if (name.Length == 0)
                throw new InvalidDataException("a header without a name");
            headers.Add(name, reader.Text());
        }

        return headers;
    }

    private static void CheckVersion(byte version)
    {
        if (version != Version)
            throw new InvalidDataException($"a forwarded request of version {version}, this agent understands {Version}");
    }
}

/// <summary>A request that another agent passed on.</summary>
/// <param name="Agent">The agent that was asked.</param>
/// <param name="Client">Who asked it; null if that has no address.</param>
/// <param name="Method">Method.</param>
/// <param name="Target">Path and query as sent.</param>
/// <param name="Headers">Headers.</param>
/// <param name="Body">Body.</param>
internal sealed record ForwardedRequest(
    string Agent, IPAddress? Client, string Method, string Target, HeaderList Headers, ReadOnlyMemory<byte> Body)
{
    /// <summary>The encoded length of all but the body.</summary>
    public int HeadBytes { get; init; }
}
