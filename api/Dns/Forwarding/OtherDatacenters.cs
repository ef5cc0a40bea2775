using Praetor.Api.Dns.Lookups;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>Sends questions about other datacenters to one of their servers, as a client agent does. Thread-safe.</summary>
/// <param name="federation">The datacenters.</param>
/// <param name="isLocalToken">True for a token that is only valid in this datacenter.</param>
/// <param name="root">Returns the state, which lists the datacenters that have reported to the primary.</param>
internal sealed class OtherDatacenters(Federation federation, Func<string, bool> isLocalToken, Func<StateRoot> root) : IOtherDatacenters
{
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
        ReadOnlyMemory<byte> answer = await federation.AskAsync(datacenter, ServerMethod.Dns, request, isRead: true, wait: TimeSpan.Zero, DnsForwarder.CallTimeout, cancellation).ConfigureAwait(false);
        return DnsQueryCodec.DecodeAnswer(answer.Span, offset);
    }
}
