namespace Praetor.Api.Dns.Lookups;

/// <summary>Another server, which answers while the state of this one is behind (gossip-raft 8.2). Thread-safe.</summary>
internal interface IDnsStandIn
{
    /// <summary>True while this server stands aside. Must not block.</summary>
    bool IsNeeded { get; }

    /// <summary>Asks it, with the parameters of <see cref="IOtherDatacenters.AskAsync"/>. Returns null if no server answers.</summary>
    ValueTask<PooledReply?> AskAsync(
        DnsBackend form, ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? hosts, int offset, CancellationToken cancellation);
}
