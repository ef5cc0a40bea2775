using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Recursion;
using Praetor.Api.Dns.Sockets;
using Praetor.Api.Dns.Wire;
using Praetor.Api.Move.Rehearsal;
using Praetor.Core.Background;

namespace Praetor.Api.Move;

/// <summary>Passes DNS queries to Consul over the client's transport, which limits the answer (cli 7.5). Thread-safe.</summary>
/// <param name="child">Where Consul listens.</param>
/// <param name="zone">Its domains.</param>
/// <param name="time">Clock.</param>
internal sealed class ChildDns(IPEndPoint child, DnsZone zone, TimeProvider time) : IDnsAnswers, IDisposable
{
    /// <summary>Longer than Consul waits for a leader or a few recursors.</summary>
    private static readonly TimeSpan s_tcpLimit = TimeSpan.FromSeconds(15);

    /// <summary>During a hold, Consul's agent may wait for a server that has been killed.</summary>
    private static readonly TimeSpan s_holdPatience = TimeSpan.FromMilliseconds(25);

    private readonly ChildDatagrams _udp = new(child);

    /// <summary>Praetor's own DNS. During a hold it answers from the copy what Consul does not. Optional.</summary>
    public IDnsListener? Praetor { get; set; }

    /// <summary>Tells whether requests are held, and the copy is in reach.</summary>
    public Func<bool> IsHolding { get; init; } = static () => false;

    /// <summary>True when only <see cref="Praetor"/> is asked.</summary>
    public bool IsSwitched { get; set; }

    /// <summary>Compares replies with those of the copy. Optional.</summary>
    public Sampler? Sampler { get; set; }

    private bool MayAskCopy => IsSwitched || IsHolding();

    public async ValueTask<(byte[]? Frame, int Length)> FrameAsync(
        ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, CancellationToken cancellation)
    {
        byte[]? reply = await AskAsync(packet, transport, client, cancellation).ConfigureAwait(false);
        if (reply is null)
            return default;
        Sampler?.CompareDns(packet.Span, reply, transport, client);
        byte[] frame = ArrayPool<byte>.Shared.Rent(IDnsAnswers.LengthBytes + reply.Length);
        BinaryPrimitives.WriteUInt16BigEndian(frame, (ushort)reply.Length);
        reply.CopyTo(frame, IDnsAnswers.LengthBytes);
        return (frame, IDnsAnswers.LengthBytes + reply.Length);
    }

    public void Dispose() => _udp.Dispose();

    private static bool HasFailed(byte[]? reply) => reply is [_, _, _, var flags, ..] && (flags & 0x0f) == (int)ResponseCode.ServerFailure;

    private ValueTask<byte[]?> AskAsync(
        ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, CancellationToken cancellation) => Praetor switch
        {
            { } praetor when IsSwitched => praetor.QueryAsync(packet, transport, client, null, cancellation),
            { } praetor => AskEitherAsync(praetor, packet, transport, client, cancellation),
            _ => AskConsulAsync(packet, transport, client, cancellation),
        };

    private async ValueTask<byte[]?> AskEitherAsync(
        IDnsListener praetor, ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, CancellationToken cancellation)
    {
        // The slower of the two outlives the caller's packet.
        packet = packet.ToArray();
        Task<byte[]?> consul = AskConsulAsync(packet, transport, client, cancellation).AsTask();
        // A hold can begin while Consul has the query, and end the server that would answer it.
        do
            await ((Task)consul).WithinAsync(s_holdPatience, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!consul.IsCompleted && !MayAskCopy && !cancellation.IsCancellationRequested);
        if (consul.IsCompleted && await consul.ConfigureAwait(false) is var current && (!HasFailed(current) || !MayAskCopy))
            return current;
        Task<byte[]?> copy = praetor.QueryAsync(packet, transport, client, null, cancellation).AsTask();
        Task<byte[]?> first = await Task.WhenAny(consul, copy).ConfigureAwait(false);
        byte[]? reply = await first.ConfigureAwait(false);
        return HasFailed(reply) ? await (first == copy ? consul : copy).ConfigureAwait(false) : reply;
    }

    private async ValueTask<byte[]?> AskConsulAsync(
        ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, CancellationToken cancellation)
    {
        RequestVerdict verdict = DnsRequestParser.Parse(packet.Span, out DnsRequest query);
        if (verdict == RequestVerdict.Ignore)
            return null;
        (bool hasEdns, int questionBytes) = (query.Edns.Present, query.Question.Length);
        byte[]? located = verdict == RequestVerdict.Question && client is not null && !client.Equals(child.Address)
            ? ClientSubnet.Add(query, packet.Span, client, zone)
            : null;
        ReadOnlyMemory<byte> sent = located is null ? packet : located;
        byte[]? reply = await (transport == DnsTransport.Udp ? _udp.AskAsync(sent.Span) : AskByTcpAsync(sent, cancellation))
            .ConfigureAwait(false);
        return reply is null ? Failure(packet.Span, questionBytes) : located is null ? reply : ClientSubnet.Remove(reply, hasEdns);
    }

    /// <summary>Returns SERVFAIL, with the id, opcode, RD flag and question of the query.</summary>
    private static byte[] Failure(ReadOnlySpan<byte> query, int questionBytes) =>
    [
        query[0], query[1], (byte)(0x80 | (query[2] & 0x79)), (byte)ResponseCode.ServerFailure, 0, (byte)Math.Sign(questionBytes),
        0, 0, 0, 0, 0, 0, .. query.Slice(DnsLimits.HeaderBytes, questionBytes),
    ];

    private async Task<byte[]?> AskByTcpAsync(ReadOnlyMemory<byte> query, CancellationToken cancellation)
    {
        using var limit = time.Deadline(s_tcpLimit);
        using CancellationTokenRegistration stopping = cancellation.Register(limit.Cancel);
        try
        {
            return await Recursors.AskByTcpAsync(child, query, limit.Token).ConfigureAwait(false);
        }
        catch (Exception failed) when (failed is SocketException or FormatException or OperationCanceledException)
        {
            return null;
        }
    }
}
