using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Tells the servers from members that only say so in gossip (gossip-raft 4). A call over TLS to the member's server port is the proof:
/// it needs a server's certificate. Without TLS all claims count. Thread-safe.
/// </summary>
/// <param name="server">This server.</param>
/// <param name="ownName">Its node name.</param>
/// <param name="claimed">Returns the members that say they are servers.</param>
/// <param name="usesTls">True while calls verify certificates.</param>
/// <param name="calls">Calls other servers.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
/// <param name="stopping">Ends the calls.</param>
public sealed class VerifiedServers(ServerRuntime server, string ownName, Func<IReadOnlyList<Member>> claimed, Func<bool> usesTls,
    IRpcClient calls, TimeProvider time, ILogger log, CancellationToken stopping)
{
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(5);
    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2));

    private readonly Lock _gate = new();
    private Dictionary<string, Claim> _claims = [];
    private volatile Listing? _listing;

    /// <summary>Called when a server has proven itself. Must not block.</summary>
    public Action? Proven { get; set; }

    /// <summary>False if nothing can be proven, so that all claims count.</summary>
    public bool IsEnabled => usesTls();

    /// <summary>The verified servers, and the others as far as they agree with the Raft configuration.</summary>
    public IReadOnlyList<Member> Members()
    {
        if (!IsEnabled)
            return claimed();
        ClusterConfiguration peers = server.Consensus.Now.Servers;
        if (_listing is { } last && ReferenceEquals(last.Claimed, claimed()) && ReferenceEquals(last.Peers, peers))
            return last.Accepted;
        lock (_gate)
        {
            IReadOnlyList<Member> members = claimed();
            Follow(members);
            Member[] accepted = [.. members.Where(member => Accepts(member, peers))];
            _listing = new Listing(members, peers, accepted);
            return accepted;
        }
    }

    /// <summary>True if the member has proven itself since it was last down.</summary>
    public bool IsVerified(Member member) => ClaimOf(member) is { IsProven: true };

    /// <summary>Why the last attempt to verify a member that does not vote has failed; otherwise null.</summary>
    public string? FailureOf(Member member) => IsEnabled && ClaimOf(member) is { IsProven: false } claim
        && !server.Consensus.Now.Servers.Servers.Contains(new ServerMember(claim.Server.Id, claim.Server.Address, IsVoter: true))
            ? claim.Failure
            : null;

    /// <summary>Answers <see cref="ServerMethod.Identify"/>.</summary>
    public ReadOnlyMemory<byte> Identify() =>
        claimed().FirstOrDefault(member => member.Name == ownName) is { } own && DatacenterServer.Of(own) is { } self
            ? Encoding.UTF8.GetBytes(IdentityOf(self))
            : throw new ServerErrorException("the server is starting");

    private static string IdentityOf(DatacenterServer of) => $"{of.Name} {of.Id} {of.Address}";

    private static bool IsUp(Member member) => member.Status is MemberStatus.Alive or MemberStatus.Leaving;

    private Claim? ClaimOf(Member member)
    {
        _ = Members();
        lock (_gate)
            return DatacenterServer.Of(member) is { } found ? _claims.GetValueOrDefault(IdentityOf(found)) : null;
    }

    /// <summary>A proof ends when its member is down, because another host may take its place.</summary>
    private void Follow(IReadOnlyList<Member> members)
    {
        Dictionary<string, Claim> before = _claims;
        _claims = [];
        foreach (DatacenterServer found in members.Where(IsUp).Select(DatacenterServer.Of).OfType<DatacenterServer>())
        {
            if (!before.Remove(IdentityOf(found), out Claim? claim))
            {
                claim = new Claim(found) { IsProven = found.Name == ownName };
                Duties.OfProcess.Track("server verification", ProveAsync(claim));
            }

            _claims[IdentityOf(found)] = claim;
        }

        foreach (Claim ended in before.Values)
            ended.HasEnded = true;
    }

    private bool Accepts(Member member, ClusterConfiguration peers)
    {
        if (DatacenterServer.Of(member) is not { } found)
            return false;
        if (_claims.GetValueOrDefault(IdentityOf(found)) is { IsProven: true })
            return true;
        if (_claims.Values.Any(claim => claim.IsProven && claim.Server.Id == found.Id))
            return false;
        return peers.Servers.FirstOrDefault(each => each.Id == found.Id) is { } peer ? peer.Address == found.Address : !IsUp(member);
    }

    private async Task ProveAsync(Claim claim)
    {
        // The caller holds the lock, and may be the loop of consensus.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        for (int failures = 1; claim is { IsProven: false, HasEnded: false } && !stopping.IsCancellationRequested; failures++)
        {
            if (await AskAsync(claim.Server).ConfigureAwait(false) is not { } failure)
            {
                lock (_gate)
                    (claim.IsProven, _listing) = (true, null);
                Proven?.Invoke();
                return;
            }

            // The first failures may be those of a server that restarts.
            if (failures >= 4 && int.IsPow2(failures))
                ServerSetLog.Unverified(log, GoQuote.Printable(claim.Server.Name), claim.Server.Address, failure);
            claim.Failure = failures >= 4 ? failure : null;
            await time.Delay(s_backoff.After(failures, 0), stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<string?> AskAsync(DatacenterServer asked)
    {
        try
        {
            ReadOnlyMemory<byte> answer =
                await calls.CallAsync(asked.Target, ServerMethod.Identify, default, s_callTimeout, stopping).ConfigureAwait(false);
            // A host could pass the connection on to a real server.
            return Encoding.UTF8.GetString(answer.Span) == IdentityOf(asked) ? null : "a server of another name or address answers there";
        }
        catch (Exception failed) when (failed is ServerCallException or ServerErrorException or OperationCanceledException)
        {
            return GoQuote.Printable((failed.InnerException ?? failed).Message);
        }
    }

    private sealed class Claim(DatacenterServer of)
    {
        public DatacenterServer Server => of;

        public bool IsProven { get; set; }

        public bool HasEnded { get; set; }

        public string? Failure { get; set; }
    }

    private sealed record Listing(IReadOnlyList<Member> Claimed, ClusterConfiguration Peers, IReadOnlyList<Member> Accepted);
}
