using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Forms a cluster from the first servers, with bootstrap_expect (gossip-raft 5). The server with the lowest id waits until enough servers
/// are known. Each of them promises to join this set and no other. Then all of them receive the same first configuration. Servers may
/// discover each other at different times; the promises prevent that two overlapping sets form clusters.
/// </summary>
public sealed class ClusterBootstrap(ServerRuntime server, ServerDirectory directory, string ownId, int expect, IRpcClient calls, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(2);

    private string _lastTold = "";
    private string _lastAttempted = "";

    /// <summary>All members that say they are servers, verified or not. Optional.</summary>
    public ServerDirectory? Claimed { get; init; }

    /// <summary>Runs until this server belongs to a cluster.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = time.Ticker(s_period);
        while (!server.HasPeers)
        {
            await AttemptAsync(cancellation).ConfigureAwait(false);
            if (!await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false))
                return;
        }
    }

    /// <summary>The configuration that this server must create; null if another server is responsible or some are missing.</summary>
    private ClusterConfiguration? Wanted()
    {
        // A -dev agent gets no vote here, and the leader adds it later. One that has a cluster of its own still stops the bootstrap.
        List<DatacenterServer> there =
        [
            .. directory.All.Where(static each => each is { Status: MemberStatus.Alive } and not { IsDev: true, ClusterId: "" })
                .OrderBy(static each => each.Id, StringComparer.Ordinal),
        ];
        if (there.Find(each => each.IsBootstrap && each.Id != ownId) is { } other)
            return Tell(LogLevel.Error, $"Member {other.Name} has bootstrap mode. Expect disabled.");
        if (there.Find(each => each.ClusterId.Length > 0 && each.Id != ownId) is { } founded)
            return Tell(LogLevel.Information, $"Existing Raft peers reported by {founded.Name}. Their leader will add this server.");
        if (there.Find(each => each.Expect != 0 && each.Expect != expect) is { } different)
            return Tell(LogLevel.Error,
                $"Member {different.Name} has a conflicting expect value. All nodes should expect the same number.");
        if (there.Count < expect || there.Find(static each => each.Expect != 0)?.Id != ownId)
            return null;
        // A server of a running cluster would refuse its promise. New ones must not form a second cluster because they cannot verify it.
        if (Claimed?.All.FirstOrDefault(each => each.Status == MemberStatus.Alive && (each.ClusterId.Length > 0 || each.IsBootstrap)
            && !there.Exists(known => known.Id == each.Id)) is { } running)
            return Tell(LogLevel.Warning, $"Member {running.Name} belongs to a cluster, and is not verified.");
        return new ClusterConfiguration([.. there.Select(static each => new ServerMember(each.Id, each.Address, IsVoter: true))]);
    }

    private async Task AttemptAsync(CancellationToken cancellation)
    {
        if (Wanted() is not { } servers)
            return;
        string addresses = string.Join(", ", servers.Servers.Select(static each => each.Address));
        if (addresses != _lastAttempted)
            BirthLog.Attempting(log, expect, addresses);
        _lastAttempted = addresses;
        // A server that is still starting refuses, too.
        if (await FormAsync(servers.Servers, cancellation).ConfigureAwait(false) is { } refusal)
            Tell(LogLevel.Warning, refusal);
    }

    /// <summary>Forms a cluster of these empty servers. Returns null, or the address and refusal of one.</summary>
    public async Task<string?> FormAsync(IReadOnlyList<ServerMember> members, CancellationToken cancellation)
    {
        var servers = new ClusterConfiguration([.. members]) { ClusterId = server.NewClusterId };
        if (await TellAllAsync(BootstrapPhase.Promise, servers, cancellation).ConfigureAwait(false) is { } refusal)
            return refusal;
        // A majority of the set is enough to elect a leader, which then informs the unreachable servers.
        await TellAllAsync(BootstrapPhase.Begin, servers, cancellation).ConfigureAwait(false);
        return null;
    }

    /// <summary>
    /// As <see cref="FormAsync"/>, where several servers may try at once. Each collects the promises in the order of the ids and stops
    /// at a refusal, so that one of them gets all.
    /// </summary>
    public async Task<string?> FormInTurnAsync(IReadOnlyList<ServerMember> members, CancellationToken cancellation)
    {
        ServerMember[] ordered = [.. members.OrderBy(static each => each.Id, StringComparer.Ordinal)];
        var servers = new ClusterConfiguration([.. ordered]) { ClusterId = server.NewClusterId };
        byte[] request = [(byte)BootstrapPhase.Promise, .. servers.Encode()];
        foreach (ServerMember each in ordered)
        {
            if (await AskAsync(each, request, cancellation).ConfigureAwait(false) is { } refusal)
                return refusal;
        }

        return await TellAllAsync(BootstrapPhase.Begin, servers, cancellation).ConfigureAwait(false);
    }

    private async Task<string?> TellAllAsync(BootstrapPhase phase, ClusterConfiguration servers, CancellationToken cancellation)
    {
        byte[] request = [(byte)phase, .. servers.Encode()];
        string?[] answers = await Task.WhenAll(servers.Servers.Select(each => AskAsync(each, request, cancellation))).ConfigureAwait(false);
        return answers.FirstOrDefault(static answer => answer is not null);
    }

    private async Task<string?> AskAsync(ServerMember each, byte[] request, CancellationToken cancellation)
    {
        try
        {
            ReadOnlyMemory<byte> answer = each.Id == ownId
                ? await server.AnswerAsync(new Caller(ownId, server.ClusterId), ServerMethod.Birth, request, cancellation).ConfigureAwait(false)
                : await calls.CallAsync(new ServerAddress(each.Id, each.Address), ServerMethod.Birth, request, s_callTimeout, cancellation).ConfigureAwait(false);
            return answer.IsEmpty ? null : $"{each.Address}: {System.Text.Encoding.UTF8.GetString(answer.Span)}";
        }
        catch (Exception failed) when (failed is ServerCallException or ServerErrorException)
        {
            return $"{each.Address}: {failed.Message}";
        }
    }

    /// <summary>Logs each reason once, not five times a second.</summary>
    private ClusterConfiguration? Tell(LogLevel level, string reason)
    {
        if (reason != _lastTold)
            BirthLog.NotYet(log, level, reason);
        _lastTold = reason;
        return null;
    }
}

/// <summary>Log events of the bootstrap.</summary>
internal static partial class BirthLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Found expected number of peers, attempting bootstrap: expect={Expect} addresses={Addresses}")]
    public static partial void Attempting(ILogger log, int expect, string addresses);

    [LoggerMessage(Level = LogLevel.Information, Message = "No cluster was found at the join addresses, so -dev has formed one: "
        + "servers={Servers}")]
    public static partial void FormedForDev(ILogger log, string servers);

    [LoggerMessage(Message = "Not bootstrapping: {Reason}")]
    public static partial void NotYet(ILogger log, LogLevel level, string reason);
}
