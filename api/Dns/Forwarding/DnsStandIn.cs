using Praetor.Api.Dns.Lookups;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>Sends the questions of a server that stands aside to another one, as a client agent does. Thread-safe.</summary>
/// <param name="own">Tells whether this server stands aside.</param>
/// <param name="others">The way to the other servers.</param>
internal sealed class DnsStandIn(Freshness own, ServerRouter others) : IDnsStandIn
{
    /// <inheritdoc/>
    public bool IsNeeded => own.IsAside;

    /// <inheritdoc/>
    public async ValueTask<PooledReply?> AskAsync(
        DnsBackend form, ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? hosts, int offset, CancellationToken cancellation)
    {
        byte[] request = DnsQueryCodec.EncodeQuery(form, asker, static token => token, packet.Span, hosts);
        // An old answer is better than none, and resolvers do not wait long.
        using var limit = form.Time.Deadline(ResponderPool.LeaderPatience);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            ReadOnlyMemory<byte> answer = await others
                .AskAsync(ServerMethod.Dns, request, isRead: true, wait: TimeSpan.Zero, DnsForwarder.CallTimeout, either.Token)
                .ConfigureAwait(false);
            return DnsQueryCodec.DecodeAnswer(answer.Span, offset);
        }
        catch (Exception silent) when (silent is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }
}
