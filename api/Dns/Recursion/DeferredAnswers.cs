using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Preview;
using Praetor.Api.Dns.Sockets;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Recursion;

/// <summary>Makes one attempt to answer. The reply leaves <see cref="IDnsAnswers.LengthBytes"/> free at the beginning.</summary>
/// <param name="packet">The request; any bytes.</param>
/// <param name="asker">The client.</param>
/// <param name="resolved">Hosts resolved by recursors; null if none were queried.</param>
/// <param name="cancellation">Cancels the attempt.</param>
internal delegate ValueTask<PooledReply> AnswerOnce(ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? resolved, CancellationToken cancellation);

/// <summary>Answers that may need recursors: for complete requests (dns 9), and for hosts in answers (dns 5). Thread-safe.</summary>
/// <param name="once">Answers from the state.</param>
/// <param name="responders">Write error replies.</param>
/// <param name="recursors">Resolve other names.</param>
internal sealed class DeferredAnswers(AnswerOnce once, ResponderPool responders, Recursors recursors) : IDnsAnswers
{
    /// <summary>Answers from the local state.</summary>
    public DeferredAnswers(ResponderPool responders, Recursors recursors)
        : this((packet, asker, resolved, cancellation) => responders.AnswerAsync(packet, asker, resolved, IDnsAnswers.LengthBytes, cancellation), responders, recursors)
    {
    }

    /// <inheritdoc cref="Recursors.Dead"/>
    public IEnumerable<string> DeadRecursors => recursors.Dead;

    /// <inheritdoc/>
    public ValueTask<(byte[]? Frame, int Length)> FrameAsync(
        ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, CancellationToken cancellation) =>
        FrameAsync(packet, transport, client, null, cancellation);

    /// <inheritdoc cref="IDnsListener.QueryAsync"/>
    public async ValueTask<byte[]?> QueryAsync(
        ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, string? token, CancellationToken cancellation)
    {
        if (packet.Length > DnsLimits.MessageBytes
            || await FrameAsync(packet, transport, client, token, cancellation).ConfigureAwait(false) is not ({ } frame, int length))
            return null;
        byte[] reply = frame[IDnsAnswers.LengthBytes..length];
        ArrayPool<byte>.Shared.Return(frame);
        return reply;
    }

    private async ValueTask<(byte[]? Frame, int Length)> FrameAsync(
        ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, string? token, CancellationToken cancellation)
    {
        var asker = new LateAsker(transport, client?.GetAddressBytes() ?? [], Token: token) { IsClientsToken = token is not null };
        PooledReply reply = await once(packet, asker, null, cancellation).ConfigureAwait(false);
        if (reply.Length == Responder.NeedsHosts)
        {
            ResolvedHosts hosts = await ResolveAsync(reply.Wanted, FamilyOf(packet.Span), cancellation).ConfigureAwait(false);
            reply = await once(packet, asker, hosts, cancellation).ConfigureAwait(false);
        }

        if (reply.Length == Responder.Recurse)
            reply = await RecurseAsync(packet, transport, cancellation).ConfigureAwait(false);
        if (reply.Array is not { } frame)
            return (null, 0);
        BinaryPrimitives.WriteUInt16BigEndian(frame, (ushort)reply.Length);
        return (frame, IDnsAnswers.LengthBytes + reply.Length);
    }

    /// <summary>Answers a person who asks through the HTTP API, and never asks a recursor: a page that guesses names must not reach other servers.</summary>
    /// <param name="question">The question, of <see cref="AnswerPreview.Ask"/>.</param>
    /// <param name="reader">Token of that person. Secret.</param>
    /// <param name="cancellation">Cancels waiting for a server.</param>
    public async ValueTask<AnswerPreview> PreviewAsync(ReadOnlyMemory<byte> question, string reader, CancellationToken cancellation)
    {
        // TCP has room for all records.
        var asker = new LateAsker(DnsTransport.Tcp, [], Reader: reader);
        PooledReply reply = await once(question, asker, null, cancellation).ConfigureAwait(false);
        IReadOnlyList<byte[]> wanted = reply.Wanted;
        if (reply.Length == Responder.NeedsHosts)
            reply = await once(question, asker, new ResolvedHosts(), cancellation).ConfigureAwait(false);
        if (reply.Array is not { } frame)
            return new AnswerPreview { IsForRecursors = true };
        var preview = AnswerPreview.Of(frame.AsSpan(IDnsAnswers.LengthBytes, reply.Length), wanted, reply.Notes);
        ArrayPool<byte>.Shared.Return(frame);
        return preview;
    }

    private static RecordType FamilyOf(ReadOnlySpan<byte> packet) =>
        DnsRequestParser.Parse(packet, out DnsRequest request) == RequestVerdict.Question && request.Type == RecordType.Aaaa
            ? RecordType.Aaaa
            : RecordType.A;

    private async Task<ResolvedHosts> ResolveAsync(IReadOnlyList<byte[]> wanted, RecordType type, CancellationToken cancellation)
    {
        var told = new Task<IReadOnlyList<HostRecord>>[wanted.Count];
        for (int i = 0; i < told.Length; i++)
            told[i] = recursors.ResolveAsync(wanted[i], type, cancellation).AsTask();
        var hosts = new ResolvedHosts();
        for (int i = 0; i < told.Length; i++)
            hosts.Add(wanted[i], await told[i].ConfigureAwait(false));
        return hosts;
    }

    private async ValueTask<PooledReply> RecurseAsync(ReadOnlyMemory<byte> packet, DnsTransport transport, CancellationToken cancellation)
    {
        if (await recursors.ForwardAsync(packet, transport, cancellation).ConfigureAwait(false) is not { } told)
        {
            using LentResponder lent = responders.Take();
            return lent.Keep(lent.Responder.FailRecursion(packet.Span, transport, lent.Buffer), IDnsAnswers.LengthBytes);
        }

        byte[] frame = ArrayPool<byte>.Shared.Rent(IDnsAnswers.LengthBytes + told.Length);
        told.CopyTo(frame, IDnsAnswers.LengthBytes);
        return new PooledReply(frame, told.Length, []);
    }
}
