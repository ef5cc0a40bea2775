using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Routing;
using Praetor.Transport.Tls;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>
/// encrypt_verify_changes (gossip-raft 3.4): a member calls back the server that sends a change of the key ring. Only a server can answer,
/// and only while it runs that change for a token that it has checked. Thread-safe.
/// </summary>
internal sealed class KeyChangeCalls(AgentContext context, GossipPools pools, TlsContext tls, IRpcClient calls)
{
    /// <summary>The refusal must be back before the exchange times out.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(8);

    /// <summary>A server answers whatever its own setting is, so that members can turn theirs on one by one.</summary>
    public static void SetUp(AgentContext context, GossipPools pools, TlsContext tls, IRpcClient calls, ServerRpcHandler? callee)
    {
        callee?.Serve(ServerMethod.ConfirmKeyChange, (hash, _) => pools.All.Any(pool => pool.Loop.KeyExchange.IsRunning(hash.Span))
            ? new(ReadOnlyMemory<byte>.Empty)
            : throw new ServerErrorException("the server does not run it"));
        if (!context.Config.EncryptVerifyChanges)
            return;
        var asker = new KeyChangeCalls(context, pools, tls, calls);
        pools.Lan.Loop.KeyExchange.Confirm = (id, hash, cancellation) => asker.ConfirmAsync(id, hash, isWan: false, cancellation);
        pools.Wan?.Loop.KeyExchange.Confirm = (id, hash, cancellation) => asker.ConfirmAsync(id, hash, isWan: true, cancellation);
    }

    private async Task<string?> ConfirmAsync(string serverId, byte[] hash, bool isWan, CancellationToken cancellation)
    {
        if (!tls.Settings.VerifyServerHostname)
            return "encrypt_verify_changes needs tls.internal_rpc.verify_server_hostname";
        string reason = "its sender is no known server";
        // Several members may claim the id. A server of this datacenter is called at its LAN address.
        foreach (Member member in pools.LanServers().Concat(isWan ? pools.WanMembers.Where(each => OtherDatacenter(each).Length > 0) : []))
        {
            if (DatacenterServer.Of(member) is not { } server || server.Id != serverId)
                continue;
            try
            {
                ServerAddress to = server.Target with { Datacenter = isWan ? OtherDatacenter(member) : "" };
                await calls.CallAsync(to, ServerMethod.ConfirmKeyChange, hash, s_timeout, cancellation).ConfigureAwait(false);
                return null;
            }
            catch (Exception failed) when (failed is ServerCallException or ServerErrorException)
            {
                reason = GoQuote.Printable(failed.Message);
            }
        }

        return $"no server confirms the change (encrypt_verify_changes): {reason}";
    }

    private string OtherDatacenter(Member member) =>
        member.Tags.GetValueOrDefault("dc") is { } datacenter && datacenter != context.Config.Datacenter ? datacenter : "";
}
