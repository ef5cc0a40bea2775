using System.Collections.Concurrent;
using Praetor.Api.Move.Copy;
using Praetor.Core.Background;
using Praetor.Core.Import;
using Praetor.Core.Move;
using Praetor.Core.State.Move;
using Praetor.Runtime.Archives;

namespace Praetor.Api.Move.Servers;

/// <summary>One attempt at one leader: the shell around <see cref="Switcher"/> and <see cref="Federated"/>. Run it once.</summary>
/// <param name="parts">The server.</param>
/// <param name="attempt">What this leader knows of the attempt; null if another one began it.</param>
/// <param name="request">What was asked.</param>
internal sealed class SwitchRun(LeaderParts parts, SwitchAttempt? attempt, MoveRequest request)
{
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_askLimit = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, OtherMove> _others = new();
    private readonly long _begunAt = parts.Time.GetTimestamp();
    private readonly long? _term = parts.Server.ReadyTerm;
    private readonly long _first = parts.Server.Root.Move!.Revision;
    private volatile Written _written = new(parts.Server.Root.Move!, parts.Time.GetTimestamp());
    private Task<SwitchAttempt>? _action;
    private StagedArchive? _staged;
    private IReadOnlyList<byte[]> _delayed = [];

    /// <summary>False if the operator has given up the lock-delays, which Consul does not tell.</summary>
    public bool KeepsDelays { get; init; } = true;

    /// <summary>When the hold began; null if it has not.</summary>
    public long? HeldAt { get; private set; }

    /// <summary>What this leader knows of the attempt by now.</summary>
    public SwitchAttempt? Attempt => Volatile.Read(ref attempt);

    /// <summary>What hosts have found in this attempt, or why a datacenter would not join; null if there was nothing.</summary>
    public string? Refusal => ObjectionsOfHosts
        ?? _others.Values.Where(static each => each.Refusal is not null).Select(static each => $"{each.Name}: {each.Refusal}")
            .FirstOrDefault();

    /// <summary>The present revision, and whether the hosts have carried it out.</summary>
    public Progress Progress => ProgressOf(_written);

    private string? ObjectionsOfHosts => new MoveStatus(null, [], parts.Hosts.Objections(_first)).Refusal(request);

    /// <summary>Runs until the attempt has an outcome, and returns that.</summary>
    /// <param name="stopping">Ends with the agent.</param>
    /// <exception cref="IOException">This server no longer leads.</exception>
    public async Task<MoveState> RunAsync(CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        MoveState move = _written.Move;
        string[] others = move.Decider.Length > 0 ? [move.Decider] : attempt is null ? [] : OtherMoves.NamesIn(move);
        Task[] watches = Array.ConvertAll(others, name => WatchAsync(name, move, ended.Token));
        try
        {
            while (_written.Move.IsSwitching)
            {
                if (parts.Server.ReadyTerm is null || parts.Server.ReadyTerm != _term)
                    throw new IOException("Praetor's leader has changed during the switch. `praetor move status` tells the outcome");
                Task reported = parts.Hosts.Reported.Next;
                if (await StepAsync(ended.Token).ConfigureAwait(false))
                    continue;
                await Task.WhenAny(reported, _action ?? reported, parts.Time.Delay(s_tick, stopping)).Unwrap().ConfigureAwait(false);
            }

            return _written.Move;
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll([.. watches, _action ?? Task.CompletedTask]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await DropStagedAsync().ConfigureAwait(false);
        }
    }

    private async Task DropStagedAsync()
    {
        if (Interlocked.Exchange(ref _staged, null) is { } staged)
            await staged.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Returns false if there is nothing to do now.</summary>
    private async Task<bool> StepAsync(CancellationToken ended)
    {
        MoveState move = _written.Move;
        if (_action is { IsCompleted: true })
            (attempt, _action) = (await _action.ConfigureAwait(false), null);
        SwitchStep step = Federated.Step(move, attempt, FactsOf(_written), parts.Config.Datacenter, [.. _others.Values]);
        if (step.Next is { } next)
        {
            HeldAt ??= next.Phase == MovePhase.Holding ? parts.Time.GetTimestamp() : null;
            next = await parts.Copies.WriteAsync(next, step.Action == SwitchAction.WriteWithCopy ? _staged : null).ConfigureAwait(false);
            _written = new Written(next, parts.Time.GetTimestamp());
        }
        else if (step.Action != SwitchAction.Wait)
        {
            _action ??= ActAsync(step.Action, move, attempt!, ended);
        }

        return step.Next is not null;
    }

    private Progress ProgressOf(Written written) => new(written.Move, Switcher.IsComplete(written.Move, Attempt, FactsOf(written)));

    private SwitchFacts FactsOf(Written written)
    {
        MoveState move = written.Move;
        long Since(long timestamp) => (long)parts.Time.GetElapsedTime(timestamp).TotalMilliseconds;
        TimeSpan patience = TimeSpan.FromMilliseconds(Switcher.ServerPatienceMs);
        bool isSaving = move.Phase == MovePhase.Saving;
        // The objections are read last: each comes with a confirmation.
        return new SwitchFacts(
            Since(HeldAt ?? _begunAt), Since(written.At), parts.Hosts.SilentServer(move)?.Name, parts.Hosts.HasSilentClient(move))
        {
            LostServer = parts.Hosts.LostServer(move, patience)?.Name,
            HasBusyClient = isSaving && parts.Hosts.HasSilentClient(move, patience),
            Objection = isSaving && ObjectionsOfHosts is not null ? "a host could not take over as it is" : null,
        };
    }

    private async Task WatchAsync(string datacenter, MoveState move, CancellationToken ended)
    {
        _others[datacenter] = new OtherMove(datacenter);
        MoveRequest join = request with { Verb = MoveVerb.Join, Decider = parts.Config.Datacenter, Attempt = move.Attempt, Hops = 0 };
        if (move.Decider.Length == 0
            && await parts.Others.AskAsync(datacenter, join, ended).ConfigureAwait(false) is { Status: not 200 } refused)
        {
            _others[datacenter] = new OtherMove(datacenter, Refusal: refused.Text);
            return;
        }

        await parts.Others.WatchAsync(datacenter, progress =>
        {
            _others[datacenter] = new OtherMove(datacenter, progress.Move, progress.IsComplete);
            parts.Hosts.Reported.Raise();
        }, ended).ConfigureAwait(false);
    }

    private async Task<SwitchAttempt> ActAsync(SwitchAction action, MoveState move, SwitchAttempt before, CancellationToken ended)
    {
        using var timer = parts.Time.Deadline(Timeout.InfiniteTimeSpan);
        using var brief = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, ended);
        try
        {
            if (action == SwitchAction.Refresh)
            {
                _staged = await parts.Copies.StageAsync(to => parts.Consul.SaveAsync(move.Token, isStale: false, to, ended), new(), ended);
                return before with { IsRefreshed = true };
            }

            if (action == SwitchAction.Copy)
                return await CopyAsync(move, before, ended).ConfigureAwait(false);
            if (action == SwitchAction.Prepare && before.Before.Voters.Length == 1)
                await parts.Single.PrepareAsync(move.Token, ended).ConfigureAwait(false);
            timer.SetDeadline(s_askLimit);
            if (action == SwitchAction.Prepare)
            {
                _delayed = KeepsDelays ? await LockDelays.FindAsync(parts.Consul.AskAsync, move.Token, parts.Server.Root, brief.Token) : [];
                return before with { IsPrepared = true };
            }

            if (action == SwitchAction.Confirm)
                await parts.Consul.ConfirmLeaderAsync(move.Token, brief.Token).ConfigureAwait(false);
            ConsulRaft raft = await parts.Consul.RaftAsync(move.Token, brief.Token).ConfigureAwait(false);
            return action == SwitchAction.Confirm ? before with { Confirmed = raft } : before with { Frozen = raft };
        }
#pragma warning disable CA1031 // Whatever has gone wrong, Consul must run again.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return before with { Failure = timer.IsCancellationRequested ? "Consul's leader did not answer in time" : failure.Message };
        }
    }

    private async Task<SwitchAttempt> CopyAsync(MoveState move, SwitchAttempt before, CancellationToken limit)
    {
        bool isSingle = move.Fenced.Contains(move.Survivor);
        Task SaveAsync(Stream archive) => isSingle
            ? parts.Single.SaveAsync(archive, limit)
            : parts.Consul.SaveAsync(move.Token, isStale: true, archive, limit);
        // A host that reports was named only to overrule its objection.
        string[] left = [.. request.GivenUp.Except(move.OwnServers.Select(static each => each.Name), StringComparer.OrdinalIgnoreCase)
            .Where(name => !parts.Hosts.HasClient(name))];
        var options = new ImportOptions { DelayedKeys = _delayed, Earlier = parts.Server.Root, GivenUp = left };
        await DropStagedAsync().ConfigureAwait(false);
        _staged = await parts.Copies.StageAsync(SaveAsync, options, limit).ConfigureAwait(false);
        ConsulRaft after = isSingle ? before.Before : await parts.Consul.RaftAsync(move.Token, limit).ConfigureAwait(false);
        return before with { Copied = after, CopyIndex = _staged.Index };
    }

    private sealed record Written(MoveState Move, long At);
}
