using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Gossip;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Tests a leader's gossip before it marks members as gone, as <see cref="GossipTrust"/> decides (gossip-raft 4). It probes the other
/// voters at once: a large pool would take hours to notice their loss, and mark one client agent after the other. For one loop.
/// </summary>
/// <param name="server">The server.</param>
/// <param name="servers">Returns the servers in the LAN pool.</param>
/// <param name="reach">Probes a member by its name, and completes with its answer.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class GossipCheck(
    ServerRuntime server, Func<IReadOnlyList<Member>> servers, Func<string, Task> reach, TimeProvider time, ILogger log)
{
    /// <summary>Long enough for a busy machine. Gossip that works answers at once, so only a broken one costs this time.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    /// <summary>The members of a lost rack share one verdict.</summary>
    private static readonly TimeSpan s_verdictLife = TimeSpan.FromSeconds(1);

    private readonly GossipTrust _trust = new();
    private GossipVerdict _verdict;
    private long? _judgedAt;

    /// <summary>False while the leader must mark no member as failed or gone.</summary>
    public async ValueTask<bool> IsTrustedAsync(CancellationToken cancellation)
    {
        if (_judgedAt is { } at && time.GetElapsedTime(at) < s_verdictLife)
            return _verdict == GossipVerdict.Mark;
        GossipVerdict verdict = await JudgeAsync(cancellation).ConfigureAwait(false);
        if (verdict != GossipVerdict.Mark && _verdict == GossipVerdict.Mark)
            GossipCheckLog.Distrusted(log);
        if (verdict == GossipVerdict.GiveWay)
            server.GiveWay("its gossip does not reach the other servers");
        _verdict = verdict;
        _judgedAt = time.GetTimestamp();
        return verdict == GossipVerdict.Mark;
    }

    private async Task<GossipVerdict> JudgeAsync(CancellationToken cancellation)
    {
        RaftConfiguration configuration = await server.ConfigurationAsync(isStale: true, cancellation).ConfigureAwait(false);
        // For a new leader this includes those whose first answer is on its way. Dead ones among them are never most.
        List<RaftServer> voters = [.. configuration.Servers.Where(static each =>
            each is { Server.IsVoter: true, IsLeader: false } && each.SinceContact < RaftServer.ContactTime)];
        Member?[] members = [.. voters.Select(voter => servers().FirstOrDefault(member => member.Id == voter.Server.Id))];
        // With fewer voters, no answer could change the verdict.
        bool isDecisive = GossipTrust.IsMost(voters.Count, voters.Count);
        Task?[] probes = Array.ConvertAll(members, member => isDecisive && member is not null ? reach(member.Name) : null);
        int Unreached() => probes.Count(static probe => probe is not { IsCompleted: true });
        int Lost() => probes.Where((probe, i) => probe is not { IsCompleted: true } || !members[i]!.IsUp).Count();

        using var limit = time.Deadline(s_patience);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        Task[] Open() => [.. probes.OfType<Task>().Where(static probe => !probe.IsCompleted)];
        while (!either.IsCancellationRequested && Open() is { Length: > 0 } open && GossipTrust.IsMost(Lost(), voters.Count))
            await ((Task)Task.WhenAny(open).WaitAsync(either.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return _trust.Judge(voters.Count, Unreached(), Lost(), (long)time.GetElapsedTime(0).TotalMilliseconds);
    }
}

/// <summary>Log lines of <see cref="GossipCheck"/>.</summary>
internal static partial class GossipCheckLog
{
    [LoggerMessage(Level = LogLevel.Warning,
        Message = "gossip has lost most of the servers that answer in Raft, so this leader marks no member as failed for up to a minute")]
    public static partial void Distrusted(ILogger log);
}
