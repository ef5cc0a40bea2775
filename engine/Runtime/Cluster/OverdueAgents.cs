using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Duty of the leader after a switch from Consul: fails the nodes whose agents should have joined. Gossip cannot find a host dead that it
/// has never seen. It goes by the members, because the catalog follows thousands of them only slowly.
/// </summary>
/// <param name="server">The server.</param>
/// <param name="members">Returns the LAN members.</param>
/// <param name="exchange">Exchanges the list of members with one of them.</param>
/// <param name="reconcile">Lets <see cref="LeaderDuties"/> look at all members, one of which may have joined during a write.</param>
/// <param name="time">Clock. The time counts from the start of the duty, so a change of leader does not start it again.</param>
/// <param name="log">Log.</param>
public sealed class OverdueAgents(
    ServerRuntime server, Func<IReadOnlyList<Member>> members, Func<IPEndPoint, Task> exchange, Action reconcile, TimeProvider time,
    ILogger log)
{
    private const int WritesAtOnce = 256;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    /// <summary>No node fails until this leader has seen no awaited agent join for so long.</summary>
    private static readonly TimeSpan s_quiet = TimeSpan.FromSeconds(5);

    private long _begunAt = time.GetTimestamp();
    private (long? Term, int Missing) _seen;
    private long _seenAt;
    private long _exchangedAt = time.GetTimestamp();

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation)
    {
        _begunAt = time.GetTimestamp();
        return new DutyRounds(server, time).RunAsync(LookAsync, cancellation);
    }

    /// <summary>Returns true if no agent is missing.</summary>
    internal async Task<bool> LookAsync()
    {
        if (server.Root is not { Move.IsCopy: false, Catalog: var catalog })
            return server.Root.Move is null;
        var known = members().Select(static each => each.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        CheckRecord[] missing = [.. AwaitedAgents.ExpectedIn(catalog).Where(check => !known.Contains(check.Node))];
        if (missing.Length == 0)
            return true;
        if (_seen != (server.ReadyTerm, missing.Length))
            (_seen, _seenAt) = ((server.ReadyTerm, missing.Length), time.GetTimestamp());
        if (time.GetElapsedTime(_begunAt) < s_patience || time.GetElapsedTime(_seenAt) < s_quiet)
        {
            AskServers();
            return false;
        }

        for (int done = 0; done < missing.Length && server.ReadyTerm == _seen.Term; done += WritesAtOnce)
            await Task.WhenAll(missing.Skip(done).Take(WritesAtOnce).Select(check => FailAsync(catalog, check))).ConfigureAwait(false);
        reconcile();
        return false;
    }

    /// <summary>Each agent joins one server. Among thousands of such news, gossip may lose one on its way here.</summary>
    private void AskServers()
    {
        if (time.GetElapsedTime(_exchangedAt) < s_quiet / 2)
            return;
        _exchangedAt = time.GetTimestamp();
        foreach (Member other in members().Where(static each => each.IsUp && each.Tags.GetValueOrDefault("role") == "consul"))
        {
            if (other.Id != server.Status.ServerId && GoAddress.TryParse(other.Addr, out IPAddress? address))
                Duties.OfProcess.Track("exchange of members", exchange(new IPEndPoint(address, other.Port)));
        }
    }

    /// <summary>The check keeps its mark, so the node is not removed as one without a member.</summary>
    private async Task FailAsync(CatalogTables catalog, CheckRecord check)
    {
        var request = new RegisterRequest
        {
            Node = catalog.FindNode(check.Node)! with { Id = "" },
            SkipNodeUpdate = true,
            Checks = [check with { Status = CheckStatus.Critical }],
        };
        if (await server.TryProposeAsLeaderAsync(request.Encode()).ConfigureAwait(false) is { IsApplied: true })
            AgentLog.MemberFailed(log, check.Node);
    }
}
