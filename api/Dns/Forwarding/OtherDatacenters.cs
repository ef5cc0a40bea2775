using System.Collections.Concurrent;
using Praetor.Api.Dns.Lookups;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>Sends questions about other datacenters to one of their servers, as a client agent does. Thread-safe.</summary>
/// <param name="federation">The datacenters.</param>
/// <param name="isLocalToken">True for a token that is only valid in this datacenter.</param>
/// <param name="root">Returns the state, which lists the datacenters that have reported to the primary.</param>
internal sealed class OtherDatacenters(Federation federation, Func<string, bool> isLocalToken, Func<StateRoot> root) : IOtherDatacenters
{
    /// <summary>Only known datacenters are asked, so invented names cannot fill the memory.</summary>
    private readonly ConcurrentDictionary<string, TargetWaits> _waits = new();

    /// <inheritdoc/>
    /// <remarks>Gossip does not know one that has been down since this server's start. Its names must fail, and not seem absent.</remarks>
    public bool Knows(string datacenter) =>
        federation.Knows(datacenter) || (!federation.HasSeen(datacenter) && root().FederationStates.ByDatacenter.ContainsKey(datacenter));

    /// <inheritdoc/>
    public async ValueTask<PooledReply> AskAsync(
        string datacenter, DnsBackend form, ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? hosts, int offset, CancellationToken cancellation)
    {
        string ValidThere(string token) => isLocalToken(token) ? "" : token;
        byte[] request = DnsQueryCodec.EncodeQuery(form, asker, ValidThere, packet.Span, hosts);
        ReadOnlyMemory<byte> answer = await AskAsync(datacenter, request, form.Time, cancellation).ConfigureAwait(false);
        return DnsQueryCodec.DecodeAnswer(answer.Span, offset);
    }

    /// <summary>Queries that wait hold places of the UDP loops, which those for all other names need.</summary>
    private async ValueTask<ReadOnlyMemory<byte>> AskAsync(
        string datacenter, byte[] request, TimeProvider time, CancellationToken cancellation)
    {
        TargetWaits waits = _waits.GetOrAdd(datacenter, static (_, clock) => new TargetWaits(clock), time);
        if (waits.IsClogged)
            throw new OverloadedException();
        WaitEnd end = WaitEnd.Abandoned;
        long mark = waits.Begin();
        try
        {
            ReadOnlyMemory<byte> answer = await federation
                .AskAsync(datacenter, ServerMethod.Dns, request, isRead: true, wait: TimeSpan.Zero, DnsForwarder.CallTimeout, cancellation)
                .ConfigureAwait(false);
            end = WaitEnd.Answered;
            return answer;
        }
        catch (IOException)
        {
            end = WaitEnd.Failed;
            throw;
        }
        finally
        {
            waits.End(mark, end);
        }
    }
}
