using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Move.Copy;
using Praetor.Api.Move.Rehearsal;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Gossip;
using Praetor.Core.Move;
using Praetor.Core.State;
using Praetor.Core.State.Move;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Server;

namespace Praetor.Api.Move.Servers;

/// <summary>What a server in front of Consul leads a move with.</summary>
internal sealed record LeaderParts(
    ServerRuntime Server, AgentConfig Config, ConsulApi Consul, SingleServer Single, Copies Copies, HostTable Hosts, OtherMoves Others,
    TimeProvider Time, ILogger Log, CancellationToken Stopping);

/// <summary>The leader's steps before the switch, and the switch. One runs at a time. Thread-safe.</summary>
internal sealed class MoveLeader(LeaderParts parts)
{
    /// <summary>What a hold takes besides its import: five revisions that each server stores, and the start of the agents.</summary>
    private const long FixedHoldMs = 150;

    private static readonly TimeSpan s_refreshPeriod = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_refreshLimit = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_round = TimeSpan.FromSeconds(1);

    /// <summary>Time for the hosts to find a new leader, or to confirm.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    private readonly CopyServers _servers = new(parts);
    private int _isBusy;
    private volatile bool _refusesOtherSteps;
    private volatile SwitchRun? _run;
    private volatile string? _refreshError;
    private long? _failedAt;

    /// <summary>How long the last attempt of this leader held writes.</summary>
    public long HoldMs { get; private set; }

    /// <summary>The progress of the attempt that this server runs; null without one.</summary>
    public Progress? Progress => _run?.Progress;

    /// <summary>What this server knows of that attempt.</summary>
    public SwitchAttempt? Attempt => _run?.Attempt;

    private ServerRuntime Server => parts.Server;

    /// <summary>Keeps the copy fresh, and ends what a former leader has begun. Runs until the switch.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (Server.Root.Move is not { IsCopy: false })
        {
            Task changed = Server.NextLeadershipChange;
            if (Server.IsReadyLeader && TryEnter())
            {
                try
                {
                    if (Server.Root.Move is { IsCopy: true } move)
                        await TendAsync(move, cancellation).ConfigureAwait(false);
                }
                catch (Exception failure) when (MoveControl.IsExpected(failure) && !cancellation.IsCancellationRequested)
                {
                    (_refreshError, _failedAt) = (Server.IsReadyLeader ? failure.Message : null, parts.Time.GetTimestamp());
                    MoveLog.NotRefreshed(parts.Log, failure.Message);
                }
                finally
                {
                    Leave();
                }
            }

            await changed.WithinAsync(s_round, parts.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Returns the status before the switch.</summary>
    public async Task<MoveStatus> StatusAsync(CancellationToken cancellation)
    {
        if (Server.Root.Move is not { Phase: MovePhase.Copying } move)
            return MoveStatus.None with { Move = Server.Root.Move };
        List<Obstacle> general = parts.Hosts.Objections(revision: 0);
        Member[] members = [];
        try
        {
            members = await parts.Consul.MembersAsync(move.Token, isWan: false, cancellation).ConfigureAwait(false);
            if (await MoveStatus.OfEnvoysAsync(Server.Root, parts.Consul, move.Token, cancellation).ConfigureAwait(false) is { } old)
                general.Add(old);
        }
        catch (Exception failure) when (failure is IOException or PermissionDeniedException)
        {
            general.Add(new Obstacle("consul", failure.Message, $"Look at the log of {parts.Config.NodeName}"));
        }

        if (parts.Copies.Shortage is { } shortage)
            general.Add(shortage);
        else if (_refreshError is { } error)
            general.Add(new Obstacle("copy", $"it cannot be refreshed: {error}", "Mend that, and run `praetor move start` again"));
        if (parts.Config.Cluster.FederatesThroughGateways)
            general.Add(new Obstacle("federation", "it goes through mesh gateways", "Let the servers reach each other directly first"));
        string[] others = OtherMoves.NamesIn(move);
        Progress?[] found = await Task.WhenAll(others.Select(name => parts.Others.ProgressAsync(name, cancellation))).ConfigureAwait(false);
        general.AddRange(others.Where((_, at) => found[at] is not { Move.Phase: <= MovePhase.Saving }).Select(static name => new Obstacle(
            name, "this datacenter has no copy, or does not answer", "Run `praetor move start` there, and open the extra port", true)));
        string[] voters = [.. Server.Status.Servers.Where(static each => each.IsVoter).Select(static each => each.Id)];
        MoveStatus status = MoveStatus.Before(Server.Root, members, parts.Hosts, voters) with { HoldMs = HoldMs };
        status.Obstacles.AddRange(general);
        return status;
    }

    /// <summary>Imports with a new token.</summary>
    public async Task StartAsync(MoveRequest request, CancellationToken cancellation)
    {
        // Consul judges the token first, or a caller without rights could keep operators out.
        await parts.Consul.JudgeAsync(request.Token, cancellation).ConfigureAwait(false);
        await EnterAsync(cancellation).ConfigureAwait(false);
        _refusesOtherSteps = false;
        try
        {
            await RefreshAsync(request.Token, rehearsal: 0, cancellation).ConfigureAwait(false);
            if (parts.Copies.IsUntried)
                await TryMemoryAsync(request.Token, cancellation).ConfigureAwait(false);
            await SettledStatusAsync(request, s_patience, cancellation).ConfigureAwait(false);
        }
        finally
        {
            Leave();
        }
    }

    /// <summary>Lets the hosts compare reads with a fresh copy. Returns the report, or null if it has passed the leadership on.</summary>
    public async Task<MoveAnswer?> TryRehearseAsync(MoveRequest request, CancellationToken cancellation)
    {
        await EnterAsync(cancellation).ConfigureAwait(false);
        var counts = new ConcurrentDictionary<string, byte[]>();
        try
        {
            if (await PassLeadershipAsync(request.Token, cancellation).ConfigureAwait(false))
                return null;
            // The switch will rely on these answers.
            await parts.Consul.ConfirmLeaderAsync(request.Token, cancellation).ConfigureAwait(false);
            string? unreplayed = await ReplayRefusalAsync(request.Token, cancellation).ConfigureAwait(false);
            MoveState move = await RefreshAsync(request.Token, Server.Root.Move!.Revision + 1, cancellation).ConfigureAwait(false);
            await parts.Time.Delay(request.Duration, cancellation).ConfigureAwait(false);
            parts.Hosts.OnCounts = (node, bytes) => counts[node] = bytes;
            move = await parts.Copies.WriteAsync(move.Next(MovePhase.Copying) with { Rehearsal = 0 }).ConfigureAwait(false);
            await parts.Hosts.WaitForAsync(move, withClients: true, s_patience * 3).ConfigureAwait(false);
            List<(string, byte[])> hosts = [];
            foreach ((string node, byte[] bytes) in counts)
                hosts.Add((node, bytes));
            MoveStatus status = await StatusAsync(cancellation).ConfigureAwait(false);
            List<string> obstacles = status.Remaining(request).ConvertAll(static each => $"{each}");
            string? untold = await DelayRefusalAsync(request.Token, cancellation).ConfigureAwait(false);
            HashSet<string> tried = new(counts.Keys, StringComparer.OrdinalIgnoreCase);
            string? untried = UntriedProxies.ReasonOf(Server.Root, node => tried.Contains(node) || request.GivesUp(node));
            obstacles.AddRange(new[] { unreplayed, untold, untried }.OfType<string>());
            long holdMs = FixedHoldMs + (long)parts.Copies.Time.TotalMilliseconds;
            return new MoveAnswer(200, RehearsalReport.Write(hosts, parts.Copies.Report, obstacles, holdMs));
        }
        finally
        {
            parts.Hosts.OnCounts = null;
            Leave();
        }
    }

    /// <summary>
    /// Makes an attempt. For <see cref="MoveVerb.Join"/> it returns when that has begun, otherwise with the switch. Returns false if it has
    /// passed the leadership to the server of Consul's leader, which must be asked.
    /// </summary>
    public async Task<bool> TrySwitchAsync(MoveRequest request, CancellationToken cancellation)
    {
        await EnterAsync(cancellation).ConfigureAwait(false);
        SwitchRun? run = null;
        try
        {
            run = await BeginAsync(request, cancellation).ConfigureAwait(false);
        }
        finally
        {
            if (run is null)
                Leave();
        }

        if (run is null)
            return false;
        if (request.Verb == MoveVerb.Join)
            Duties.OfProcess.Track("switch", CompleteAsync(run));
        else if (await CompleteAsync(run).ConfigureAwait(false) is { } failure)
            throw failure;
        return true;
    }

    private async Task<SwitchRun?> BeginAsync(MoveRequest request, CancellationToken cancellation)
    {
        // A new leader waits for the clients, too, since it needs their checks.
        MoveRequest asked = request with { AreClientsChecked = false };
        MoveStatus status = await SettledStatusAsync(asked, s_patience, cancellation).ConfigureAwait(false);
        if (status.Remaining(request).Count > 0)
        {
            // The obstacles may be those of an old copy, which lacks the token of a new host.
            await RefreshAsync(request.Token, rehearsal: 0, cancellation).ConfigureAwait(false);
            (await SettledStatusAsync(request, s_patience * 3, cancellation).ConfigureAwait(false)).Refuse(request);
        }

        if (await PassLeadershipAsync(request.Token, cancellation).ConfigureAwait(false))
            return null;
        request = request with { AreClientsChecked = true };
        if (await ReplayRefusalAsync(request.Token, cancellation).ConfigureAwait(false) is { } unreplayed)
            throw new MoveRefusedException(unreplayed);
        // Hosts try their proxies on this copy, and it shows that the import will work.
        await RefreshAsync(request.Token, rehearsal: 0, cancellation).ConfigureAwait(false);
        if (!request.AcceptsLosses && parts.Copies.Report?.Refusal() is { } losses)
            throw new MoveRefusedException(losses);
        string? untold = await DelayRefusalAsync(request.Token, cancellation).ConfigureAwait(false);
        if (!request.AcceptsLosses && untold is not null)
            throw new MoveRefusedException(untold);
        await parts.Copies.MakeRoomAsync(cancellation).ConfigureAwait(false);
        (await SettledStatusAsync(request, s_patience, cancellation).ConfigureAwait(false)).Refuse(request);
        MoveState move = Server.Root.Move!;
        ConsulRaft consul = await parts.Consul.RaftAsync(request.Token, cancellation).ConfigureAwait(false);
        if (Switcher.Refusal(consul, [.. move.OwnServers.Select(static each => each.Id)]) is { } reason)
            throw new MoveRefusedException($"{reason}. Try again");
        // A datacenter that is given up has only a copy, which no request may reach.
        move = move with { Servers = [.. move.Servers.Where(each => each.Datacenter.Length == 0 || !request.GivesUp(each.Datacenter))] };
        move = await parts.Copies.WriteAsync(request.Verb == MoveVerb.Join
            ? Federated.Join(move, parts.Config.NodeId, request.Decider, request.Attempt)
            : Switcher.Begin(move, parts.Config.NodeId)).ConfigureAwait(false);
        var attempt = new SwitchAttempt(move.Attempt, consul) { IsRefreshed = !parts.Copies.IsCheap };
        return _run = new SwitchRun(parts, attempt, asked) { KeepsDelays = untold is null };
    }

    /// <summary>Tries the replay of a single server. Returns null if it works, or none is needed.</summary>
    private async Task<string?> ReplayRefusalAsync(string token, CancellationToken cancellation)
    {
        try
        {
            if ((await parts.Consul.RaftAsync(token, cancellation).ConfigureAwait(false)).Voters.Length == 1)
                await parts.Single.TryAsync(token, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (IOException failed)
        {
            return failed.Message;
        }
    }

    /// <summary>Asks what the switch will ask during its hold. Returns null if Consul answers.</summary>
    private async Task<string?> DelayRefusalAsync(string token, CancellationToken cancellation)
    {
        try
        {
            await LockDelays.FindAsync(parts.Consul.AskAsync, token, Server.Root, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (IOException untold)
        {
            return $"{untold.Message}. With -accept-losses, the switch ends all lock-delays";
        }
    }

    /// <summary>The server of Consul's leader must lead, to read the last snapshot itself. False if nothing has changed.</summary>
    private async Task<bool> PassLeadershipAsync(string token, CancellationToken cancellation)
    {
        ConsulServer[] servers = await parts.Consul.ServersAsync(token, cancellation).ConfigureAwait(false);
        if (Array.Find(servers, static each => each.IsLeader) is not { } leader || leader.Id == parts.Config.NodeId
            || !parts.Hosts.HasServer(leader.Id))
            return false;
        Task changed = Server.NextLeadershipChange;
        if (await Server.TransferLeadershipAsync(leader.Id, cancellation).ConfigureAwait(false) is { } refusal)
            throw new MoveRefusedException($"the server of Consul's leader, {leader.Node}, cannot lead Praetor's: {refusal}");
        await changed.WithinAsync(s_patience, parts.Time, cancellation).ConfigureAwait(false);
        return true;
    }

    /// <summary>Returns why there was no switch, or null.</summary>
    private async Task<Exception?> CompleteAsync(SwitchRun run)
    {
        try
        {
            MoveState outcome = await run.RunAsync(parts.Stopping).ConfigureAwait(false);
            await parts.Hosts.WaitForAsync(outcome, withClients: false, s_patience).ConfigureAwait(false);
            HoldMs = run.HeldAt is { } since ? (long)parts.Time.GetElapsedTime(since).TotalMilliseconds : 0;
            if (outcome.IsCopy)
            {
                string late = parts.Hosts.SilentServer(outcome) is { } slow ? $". But {slow.Name} has not resumed yet: see its log" : "";
                return run.HeldAt is null && run.Refusal is { } refusal
                    ? new MoveRefusedException(refusal)
                    : new IOException($"the switch was aborted, and Consul goes on: {outcome.Abort}{late}");
            }

            await parts.Hosts.WaitForAsync(outcome, withClients: true, s_patience).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure) when (MoveControl.IsExpected(failure))
        {
            return failure;
        }
        finally
        {
            _run = null;
            Leave();
        }
    }

    /// <summary>Waits for the obstacles of hosts to pass. What hosts have objected does not count: an attempt asks them again.</summary>
    private async Task<MoveStatus> SettledStatusAsync(MoveRequest request, TimeSpan limit, CancellationToken cancellation)
    {
        for (long begun = parts.Time.GetTimestamp(); ; await parts.Time.Delay(s_patience / 10, cancellation).ConfigureAwait(false))
        {
            await _servers.FollowAsync(request.Token, cancellation).ConfigureAwait(false);
            MoveStatus status = await StatusAsync(cancellation).ConfigureAwait(false);
            status.Obstacles.RemoveAll(static each => each.IsObjection);
            List<Obstacle> left = status.Remaining(request);
            if (left.Count == 0 || parts.Time.GetElapsedTime(begun) > (left.Exists(static each => each.IsOfNode) ? limit : s_patience))
                return status;
        }
    }

    private async Task TendAsync(MoveState move, CancellationToken cancellation)
    {
        if (move.IsSwitching)
        {
            await new SwitchRun(parts, attempt: null, new MoveRequest(MoveVerb.Switch)).RunAsync(cancellation).ConfigureAwait(false);
            return;
        }

        if (move.Rehearsal != 0)
            await parts.Copies.WriteAsync(move.Next(MovePhase.Copying) with { Rehearsal = 0 }).ConfigureAwait(false);
        // If Consul refuses this, the next import says so.
        using (var limit = parts.Time.Deadline(s_patience))
            await _servers.FollowAsync(move.Token, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // The time may be that of another leader. A copy of the future means that a clock was set, and its age is unknown.
        bool isOld = (parts.Time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(move.CopiedAtMs)).Duration() > s_refreshPeriod;
        if ((isOld || parts.Copies.IsUntried) && !(_failedAt is { } failed && parts.Time.GetElapsedTime(failed) < s_refreshPeriod / 10))
            await RefreshAsync(move.Token, rehearsal: 0, cancellation).ConfigureAwait(false);
    }

    /// <summary>The first import had no copy beside it, as all later ones have. If the second does not fit, the status tells it.</summary>
    private async Task TryMemoryAsync(string token, CancellationToken cancellation)
    {
        try
        {
            await RefreshAsync(token, rehearsal: 0, cancellation).ConfigureAwait(false);
        }
        catch (ArchiveException refused) when (refused.IsForMemory)
        {
            MoveLog.NotRefreshed(parts.Log, refused.Message);
        }
    }

    /// <summary>Replaces the copy. A rehearsal tries a stale snapshot, on which the switch relies.</summary>
    private async Task<MoveState> RefreshAsync(string token, long rehearsal, CancellationToken cancellation)
    {
        using var timer = parts.Time.Deadline(s_refreshLimit);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        if (Server.Root.Move is { Phase: not MovePhase.Copying } busy)
            throw new MoveRefusedException(MoveStatus.NextOf(busy));
        if (Server.Root.FeatureLevel < FeatureLevel.Floor)
            await Server.ProposeAsLeaderAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode()).ConfigureAwait(false);
        MoveServer[] servers = await _servers.ListAsync(token, limit.Token).ConfigureAwait(false);
        long skipped = Server.Root.Move is null ? await _servers.UsedRevisionsAsync(servers).ConfigureAwait(false) : 0;
        MoveState move = await parts.Copies.ReplaceAsync(
            archive => parts.Consul.SaveAsync(token, isStale: rehearsal != 0, archive, limit.Token),
            next => next.After(skipped) with { Token = token, Servers = servers, Rehearsal = rehearsal },
            limit.Token).ConfigureAwait(false);
        _refreshError = null;
        return move;
    }

    /// <summary>An operator waits for an import, but not for a rehearsal or a switch.</summary>
    private async Task EnterAsync(CancellationToken cancellation)
    {
        for (; !TryEnter(); await parts.Time.Delay(TimeSpan.FromMilliseconds(50), cancellation).ConfigureAwait(false))
        {
            if (_refusesOtherSteps || Server.Root.Move is { IsSwitching: true })
                throw new MoveRefusedException("another step of the move is running. Wait for its end; `praetor move status` tells more");
        }

        _refusesOtherSteps = true;
    }

    private bool TryEnter() => Interlocked.Exchange(ref _isBusy, 1) == 0;

    private void Leave()
    {
        _refusesOtherSteps = false;
        Volatile.Write(ref _isBusy, 0);
    }
}
