using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Dns.Recursion;

/// <summary>
/// Forwards queries to the configured recursors (dns 9), one after the other, each with a timeout, over the client's transport. Caches
/// nothing. A recursor is skipped only while it answers nothing and is full. Thread-safe.
/// </summary>
/// <param name="options">Returns the current options.</param>
/// <param name="time">Clock for timeouts.</param>
/// <param name="log">Log.</param>
internal sealed class Recursors(Func<DnsOptions> options, TimeProvider time, ILogger log)
{
    private const int DefaultPort = 53;
    private const int MaxHostRecords = 64;

    /// <summary>
    /// Most queries that wait for one recursor over one transport. While it is only busy, more get SERVFAIL at once: the next recursor
    /// may not know its zones, and would deny names that exist.
    /// </summary>
    private const int MaxUnderWay = TargetWaits.MaxWhileSilent;

    /// <summary>How long a loop stays a finding.</summary>
    private static readonly TimeSpan s_loopMemory = TimeSpan.FromMinutes(1);

    /// <summary>Only a reload adds names.</summary>
    private readonly ConcurrentDictionary<(string Recursor, DnsTransport Transport), TargetWaits> _waits = new();

    /// <summary>When each recursor has last sent a question back.</summary>
    private readonly ConcurrentDictionary<string, long> _loopedAt = new();

    private readonly OpenQuestions _open = new();
    private readonly LogPace _loops = new(kinds: 1);

    /// <summary>The configured recursors that give no answer, or send questions back.</summary>
    public IEnumerable<string> Dead => options().Recursors.Where(recursor =>
        _waits.GetValueOrDefault((recursor, DnsTransport.Udp))?.IsDead == true
        || _waits.GetValueOrDefault((recursor, DnsTransport.Tcp))?.IsDead == true
        || (_loopedAt.TryGetValue(recursor, out long at) && time.GetElapsedTime(at) < s_loopMemory));

    /// <summary>Forwards a request. Returns the reply of the first recursor that knows the answer, or null.</summary>
    public async ValueTask<byte[]?> ForwardAsync(ReadOnlyMemory<byte> request, DnsTransport transport, CancellationToken cancellation)
    {
        using OpenQuestions.Open? open = _open.Add(request, out string[] suspects);
        if (open is null)
        {
            if (suspects is [var only])
                _loopedAt[only] = time.GetTimestamp();
            if (_loops.MayWrite(0, Environment.TickCount64, out long leftOut))
                DnsLog.RecursorLoop(log, LogPace.More(leftOut), string.Join(' ', suspects));
            return null;
        }

        byte[]? reply = await AskInTurnAsync(open, transport, cancellation).ConfigureAwait(false);
        if (reply is not null)
            request.Span[..sizeof(ushort)].CopyTo(reply);
        return reply;
    }

    private async ValueTask<byte[]?> AskInTurnAsync(OpenQuestions.Open open, DnsTransport transport, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> request = open.Request;
        string[] recursors = InOrder();
        for (int i = 0; i < recursors.Length; i++)
        {
            TargetWaits waits = _waits.GetOrAdd((recursors[i], transport), static (_, clock) => new TargetWaits(clock), time);
            // One that fails for all other names may still answer its own zone, so none is skipped while it has room.
            if (waits.Count >= MaxUnderWay)
            {
                if (waits.IsClogged)
                    continue;
                return null;
            }

            open.Asked = [.. open.Asked, recursors[i]];
            byte[]? reply = await AskAsync(recursors[i], waits, request, transport, cancellation).ConfigureAwait(false);
            // NXDOMAIN is a valid answer. Other codes are errors of this recursor.
            if (reply is not null && CodeOf(reply) is ResponseCode.NoError or ResponseCode.NameError)
                return reply;
        }

        if (open.Returns == 0 && DnsRequestParser.Parse(request.Span, out DnsRequest question) == RequestVerdict.Question)
            DnsLog.AllRecursorsFailed(log, NameText.ToText(question.Name), (ushort)question.Type);
        return null;
    }

    /// <summary>Resolves a host outside the served domains to its addresses and aliases (dns 5). Empty if it is unknown.</summary>
    /// <param name="host">Name in wire format.</param>
    /// <param name="type">A or AAAA.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public async ValueTask<IReadOnlyList<HostRecord>> ResolveAsync(byte[] host, RecordType type, CancellationToken cancellation)
    {
        byte[] request = QuestionPacket.Of(host, type);
        byte[]? reply = await ForwardAsync(request, DnsTransport.Udp, cancellation).ConfigureAwait(false);
        if (reply is not null && IsTruncated(reply))
            reply = await ForwardAsync(request, DnsTransport.Tcp, cancellation).ConfigureAwait(false) ?? reply;
        return reply is null ? [] : HostRecord.Read(reply, MaxHostRecords);
    }

    private string[] InOrder()
    {
        DnsOptions now = options();
        string[] recursors = [.. now.Recursors];
        if (now.RecursorStrategy == "random")
            Random.Shared.Shuffle(recursors);
        return recursors;
    }

    private static ResponseCode CodeOf(byte[] reply) => (ResponseCode)(reply[3] & 0xf);

    private static bool IsTruncated(byte[] reply) => (reply[2] & 0x02) != 0;

    /// <summary>Queries one recursor; null if it does not answer in time.</summary>
    private async ValueTask<byte[]?> AskAsync(
        string recursor, TargetWaits waits, ReadOnlyMemory<byte> request, DnsTransport transport, CancellationToken cancellation)
    {
        using var timeout = time.Deadline(options().RecursorTimeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        WaitEnd end = WaitEnd.Abandoned;
        long mark = waits.Begin();
        try
        {
            IPEndPoint target = await ResolveAsync(recursor, either.Token).ConfigureAwait(false);
            byte[] reply = transport == DnsTransport.Udp
                ? await AskByUdpAsync(target, request, either.Token).ConfigureAwait(false)
                : await AskByTcpAsync(target, request, either.Token).ConfigureAwait(false);
            end = WaitEnd.Answered;
            return reply;
        }
        catch (Exception failed) when (failed is SocketException or FormatException || (failed is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            DnsLog.RecursorFailed(log, recursor, failed is OperationCanceledException ? "i/o timeout" : failed.Message);
            end = WaitEnd.Failed;
            return null;
        }
        finally
        {
            waits.End(mark, end);
        }
    }

    /// <summary>Splits host or host:port.</summary>
    /// <exception cref="FormatException">The text is malformed; the message says why.</exception>
    public static (string Host, int Port) Parse(string recursor)
    {
        if (!recursor.StartsWith('[') && GoAddress.TryParse(recursor, out _))
            return (recursor, DefaultPort);
        int colon = recursor.EndsWith(']') ? -1 : recursor.LastIndexOf(':');
        string host = colon < 0 ? recursor : recursor[..colon];
        bool isBracketed = host.StartsWith('[') && host.EndsWith(']');
        if (host.Contains(':') && !isBracketed)
            throw new FormatException($"address {recursor}: too many colons in address");
        int port = DefaultPort;
        if (colon >= 0 && (!int.TryParse(recursor.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port) || port > ushort.MaxValue))
            throw new FormatException($"address {recursor[(colon + 1)..]}: invalid port");
        host = isBracketed ? host[1..^1] : host;
        return host.Length > 0 ? (host, port) : throw new FormatException($"address {recursor}: missing host in address");
    }

    /// <summary>Resolves the recursor's name each time, because its address may change.</summary>
    private static async ValueTask<IPEndPoint> ResolveAsync(string recursor, CancellationToken cancellation)
    {
        (string host, int port) = Parse(recursor);
        if (!GoAddress.TryParse(host, out IPAddress? address))
            address = (await SystemResolver.ResolveAsync(host, cancellation).ConfigureAwait(false)).FirstOrDefault()
                ?? throw new FormatException($"{host} has no address");
        return new IPEndPoint(address, port);
    }

    /// <summary>Sends from a random port over a connected socket, so that no other host can inject an answer.</summary>
    private static async ValueTask<byte[]> AskByUdpAsync(IPEndPoint target, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        using var socket = new Socket(target.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        await socket.ConnectAsync(target, cancellation).ConfigureAwait(false);
        await socket.SendAsync(request, SocketFlags.None, cancellation).ConfigureAwait(false);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(DnsLimits.MessageBytes);
        try
        {
            while (true)
            {
                int length = await socket.ReceiveAsync(buffer, SocketFlags.None, cancellation).ConfigureAwait(false);
                if (IsReplyTo(request.Span, buffer.AsSpan(0, length)))
                    return buffer[..length];
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    internal static async ValueTask<byte[]> AskByTcpAsync(IPEndPoint target, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        using var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(target, cancellation).ConfigureAwait(false);
        byte[] frame = new byte[2 + request.Length];
        BinaryPrimitives.WriteUInt16BigEndian(frame, (ushort)request.Length);
        request.CopyTo(frame.AsMemory(2));
        for (ReadOnlyMemory<byte> rest = frame; !rest.IsEmpty;)
            rest = rest[await socket.SendAsync(rest, SocketFlags.None, cancellation).ConfigureAwait(false)..];
        await FillAsync(socket, frame.AsMemory(0, 2), cancellation).ConfigureAwait(false);
        byte[] reply = new byte[BinaryPrimitives.ReadUInt16BigEndian(frame)];
        await FillAsync(socket, reply, cancellation).ConfigureAwait(false);
        return IsReplyTo(request.Span, reply) ? reply : throw new FormatException("what came back is no reply");
    }

    private static async ValueTask FillAsync(Socket socket, Memory<byte> buffer, CancellationToken cancellation)
    {
        while (!buffer.IsEmpty)
        {
            int received = await socket.ReceiveAsync(buffer, SocketFlags.None, cancellation).ConfigureAwait(false);
            if (received == 0)
                throw new SocketException((int)SocketError.ConnectionReset);
            buffer = buffer[received..];
        }
    }

    /// <summary>True if the reply has the same id, is a response, and repeats the question if it has one.</summary>
    internal static bool IsReplyTo(ReadOnlySpan<byte> request, ReadOnlySpan<byte> reply)
    {
        if (reply.Length < DnsLimits.HeaderBytes || !reply[..2].SequenceEqual(request[..2]) || (reply[2] & 0x80) == 0)
            return false;
        if (BinaryPrimitives.ReadUInt16BigEndian(reply[4..]) == 0)
            return true;
        int length = WireReader.PlainNameLength(request[DnsLimits.HeaderBytes..]);
        if (length < 0 || reply.Length < DnsLimits.HeaderBytes + length + 4)
            return false;
        Span<byte> asked = stackalloc byte[DnsLimits.NameBytes];
        Span<byte> answered = stackalloc byte[DnsLimits.NameBytes];
        NameText.ToLower(request.Slice(DnsLimits.HeaderBytes, length), asked[..length]);
        NameText.ToLower(reply.Slice(DnsLimits.HeaderBytes, length), answered[..length]);
        return asked[..length].SequenceEqual(answered[..length]);
    }
}
