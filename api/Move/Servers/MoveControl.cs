using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Move;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Move;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Server;

namespace Praetor.Api.Move.Servers;

/// <summary>Takes requests about the move to the leader, where it judges their tokens and phases (move 1). Thread-safe.</summary>
internal sealed class MoveControl(
    ServerRuntime server, ICallerResolver? callers, IRpcClient calls, HostTable hosts, TimeProvider time, CancellationToken stopping)
{
    private const int MaxHops = 4;

    private static readonly TimeSpan s_leaderLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Null unless this server runs in front of Consul.</summary>
    public MoveLeader? Leader { get; init; }

    /// <summary>The Consul beside this server; null without one.</summary>
    public ConsulApi? Consul { get; init; }

    /// <inheritdoc cref="Leader"/>
    public Formation? Formation { get; init; }

    /// <inheritdoc cref="Leader"/>
    public SurvivorReads? Survivor { get; init; }

    /// <summary>True for the failures of a step that are no fault of this program.</summary>
    public static bool IsExpected(Exception failure) => failure is IOException or MoveRefusedException or PermissionDeniedException
        or ArchiveException or ServerCallException or ServerErrorException or TimeoutException or OperationCanceledException
        or ServerStoppedException or UnauthorizedAccessException || FailedWrite.CanRetry(failure);

    /// <summary>Answers a request at any server.</summary>
    public async Task<MoveAnswer> AnswerAsync(MoveRequest request, CancellationToken cancellation)
    {
        try
        {
            if (request.Verb == MoveVerb.HasLog)
                return new MoveAnswer(Formation?.HasLog == false ? 404 : 200, []);
            if (Consul is not null && server.Root.Move is null && request.Verb != MoveVerb.Start && (request.IsRead || !server.HasPeers))
                return request.Verb == MoveVerb.Status ? MoveStatus.None.AnswerFor(Authorizer.Everything) : throw Refused();
            if (Formation is not null && HostTable.LeaderOf(server) is null && request.Verb == MoveVerb.Start
                && server.Root.Move?.IsCopy != false)
                await FormAsync(request.Token, cancellation).ConfigureAwait(false);
            if (stopping.IsCancellationRequested)
                return MoveAnswer.Error(503, "Praetor's agent starts again on this server. Repeat the command");
            for (long begun = time.GetTimestamp(); ; await time.Delay(s_pause, cancellation).ConfigureAwait(false))
            {
                if (server.IsReadyLeader)
                {
                    if (await LeadAsync(request, cancellation).ConfigureAwait(false) is { } answer)
                        return answer;
                    (request, begun) = (request with { AreClientsChecked = true }, time.GetTimestamp());
                }
                else if (hosts.OtherLeader() is { } leader && request.Hops < MaxHops)
                {
                    return await PassAsync(leader, request, cancellation).ConfigureAwait(false);
                }
                else if (time.GetElapsedTime(begun) > s_leaderLimit)
                {
                    throw new IOException("Praetor's servers have no leader. Look at their logs, and whether they reach the extra port."
                        + (HostDuty.MayDiscardCopy(server.Root.Move) ? " `praetor move start` there forms them anew." : ""));
                }
            }
        }
        catch (Exception failure) when (IsExpected(failure) && !cancellation.IsCancellationRequested)
        {
            int status = failure switch { MoveRefusedException => 409, PermissionDeniedException => 403, _ => 500 };
            return MoveAnswer.Error(status, failure.Message);
        }
    }

    private MoveRefusedException Refused() => new(MoveStatus.NextOf(server.Root.Move));

    private async Task<MoveAnswer> PassAsync(ServerAddress leader, MoveRequest request, CancellationToken cancellation)
    {
        try
        {
            byte[] passed = (request with { Hops = (byte)(request.Hops + 1) }).Encode();
            return MoveAnswer.Decode(
                await calls.CallAsync(leader, ServerMethod.MoveControl, passed, request.Limit, cancellation).ConfigureAwait(false));
        }
        catch (ServerCallException lost)
        {
            throw new IOException($"Praetor's leader did not answer: {lost.Message}. `praetor move status` tells the outcome", lost);
        }
    }

    /// <summary>Consul judges the token. Servers with a log find a leader meanwhile, or discard it and start again.</summary>
    private async Task FormAsync(string token, CancellationToken cancellation)
    {
        await Consul!.JudgeAsync(token, cancellation).ConfigureAwait(false);
        for (int round = 0, refusals = 0; round < 2 * Formation.LeaderlessSeconds; round++)
        {
            try
            {
                if (HostTable.LeaderOf(server) is not null || stopping.IsCancellationRequested
                    || await Formation!.TryFormAsync(token, cancellation).ConfigureAwait(false))
                    return;
            }
            catch (MoveRefusedException) when (++refusals < 3 || refusals <= round)
            {
                // A server may be starting again. Only refusals in all of the first three rounds are final.
            }

            await time.Delay(TimeSpan.FromSeconds(1), cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns null if another server has become the leader for this request.</summary>
    private async Task<MoveAnswer?> LeadAsync(MoveRequest request, CancellationToken cancellation)
    {
        MoveState? move = server.Root.Move;
        if (request.Verb == MoveVerb.Progress)
            return new MoveAnswer(200, (Leader?.Progress ?? new Progress(move ?? throw Refused(), IsComplete: false)).Encode());
        if (request.Verb == MoveVerb.Read)
            return await (Survivor ?? throw Refused()).AnswerAsync(request, Leader!.Attempt, cancellation).ConfigureAwait(false);
        bool isCopy = Leader is not null && move is null or { IsCopy: true };
        // Consul judges a start, because the token may be newer than the copy.
        Authorizer rights = request.Verb == MoveVerb.Start && isCopy || (isCopy && move is null)
            ? Authorizer.Everything
            : await RightsAsync(request, cancellation).ConfigureAwait(false);
        switch (request.Verb, move?.Phase)
        {
            case (MoveVerb.Status, _) or (MoveVerb.Finish, MovePhase.Finished):
                break;
            case (MoveVerb.Start, _) when isCopy:
                await Leader!.StartAsync(request, cancellation).ConfigureAwait(false);
                break;
            case (MoveVerb.Rehearse, MovePhase.Copying) when isCopy:
                return await Leader!.TryRehearseAsync(request, cancellation).ConfigureAwait(false);
            case (MoveVerb.Switch or MoveVerb.Join, MovePhase.Copying) when isCopy:
                if (!await Leader!.TrySwitchAsync(request, cancellation).ConfigureAwait(false))
                    return null;
                if (request.Verb == MoveVerb.Switch)
                    await WaitForJoinsAsync(request with { AreClientsChecked = false }, cancellation).ConfigureAwait(false);
                break;
            case (MoveVerb.Finish, MovePhase.Switched):
                await FinishAsync(move!, request).ConfigureAwait(false);
                break;
            default:
                throw Refused();
        }

        MoveStatus status = await StatusAsync(cancellation).ConfigureAwait(false);
        return (request.Verb is MoveVerb.Switch or MoveVerb.Finish ? status.WithDrain(server.Root) : status).AnswerFor(rights);
    }

    private async Task<Authorizer> RightsAsync(MoveRequest request, CancellationToken cancellation)
    {
        Core.Acl.Caller caller = await callers.CallerAsync(request.Token, cancellation).ConfigureAwait(false);
        AclLevel level = request.IsRead ? AclLevel.Read : AclLevel.Write;
        caller.RefuseIfMissing(caller.Authorizer.Missing(new AclRight(AclResource.Operator, level)));
        caller.RefuseIfMissing(request.IsRead ? null : caller.Authorizer.Missing(new AclRight(AclResource.Acl, AclLevel.Write)));
        return caller.Authorizer;
    }

    private async Task<MoveStatus> StatusAsync(CancellationToken cancellation) =>
        server.Root is { Move.IsCopy: false } root ? MoveStatus.After(root) with { HoldMs = Leader?.HoldMs ?? 0 }
        : Leader is null ? MoveStatus.None
        : await Leader.StatusAsync(cancellation).ConfigureAwait(false);

    /// <summary>The catalog shows a moment after the switch that the agents have taken over.</summary>
    private async Task WaitForJoinsAsync(MoveRequest request, CancellationToken cancellation)
    {
        for (int round = 0; round < 20 && MoveStatus.After(server.Root).Remaining(request).Count > 0; round++)
            await time.Delay(TimeSpan.FromMilliseconds(100), cancellation).ConfigureAwait(false);
    }

    private async Task FinishAsync(MoveState move, MoveRequest request)
    {
        MoveStatus.After(server.Root).Refuse(request);
        MoveState finished = move.Next(MovePhase.Finished);
        await server.ProposeAsLeaderAsync(new SetMove(finished).Encode()).ConfigureAwait(false);
        await hosts.WaitForAsync(finished, withClients: true, TimeSpan.FromSeconds(3)).ConfigureAwait(false);
    }
}
