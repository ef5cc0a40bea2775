using System.Collections.Concurrent;
using Praetor.Api.Move.Copy;
using Praetor.Core.Import;
using Praetor.Core.Move;
using Praetor.Core.State.Move;
using Praetor.Runtime.Archives;

namespace Praetor.Api.Move.Servers;

/// <summary>One attempt at one leader: the shell around <see cref="Switcher"/> and <see cref="Federated"/>. Run it once.</summary>
/// <param name="parts">The server.</param>
/// <param name="attempt">What this leader knows of the attempt; null if another one began it.</param>
internal sealed class SwitchRun(LeaderParts parts, SwitchAttempt? attempt)
{
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_askLimit = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, Progress> _others = new();
    private readonly long _begunAt = parts.Time.GetTimestamp();
    private readonly long? _term = parts.Server.ReadyTerm;
    private volatile string? _refusal;
    private volatile Written _written = new(parts.Server.Root.Move!, parts.Time.GetTimestamp());
    private Task<SwitchAttempt>? _action;
    private StagedArchive? _staged;
    private IReadOnlyList<byte[]> _delayed = [];
    private string[] _joined = [];

    /// <summary>False if the operator has given up the lock-delays, which Consul does not tell.</summary>
    public bool KeepsDelays { get; init; } = true;

    /// <summary>When the hold began; null if it has not.</summary>
    public long? HeldAt { get; private set; }

    /// <summary>The answer of a datacenter that would not join; null if there was none.</summary>
    public string? Refusal => _refusal;

    /// <summary>The present revision, and whether the hosts have carried it out.</summary>
    public Progress Progress => ProgressOf(_written);

    /// <summary>Runs until the attempt has an outcome, and returns that.</summary>
    /// <param name="join">For the decider: the request for the other datacenters.</param>
    /// <param name="stopping">Ends with the agent.</param>
    /// <exception cref="IOException">This server no longer leads.</exception>
    public async Task<MoveState> RunAsync(MoveRequest? join, CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        MoveState move = _written.Move;
        _joined = join is null ? [] : OtherMoves.NamesIn(move);
        Task[] watches = move.Decider.Length > 0
            ? [WatchAsync(move.Decider, ended.Token)]
            : Array.ConvertAll(_joined, name => InviteAsync(name, join!, ended.Token));
        try
        {
            while (_written.Move.IsSwitching)
            {
                if (parts.Server.ReadyTerm is null || parts.Server.ReadyTerm != _term)
                    throw new IOException("Praetor's leader has changed during the switch. `praetor move status` tells the outcome");
                Task reported = parts.Hosts.Reported.Next;
                if (await StepAsync(ended.Token).ConfigureAwait(false))
                    continue;
                await Task.WhenAny(reported, _action ?? reported, Task.Delay(s_tick, parts.Time, stopping)).Unwrap().ConfigureAwait(false);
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
        if (attempt is { Failure: null } && FailureElsewhere(move) is { } failure)
            attempt = attempt with { Failure = failure };
        SwitchStep step = _others.TryGetValue(move.Decider, out Progress? decider) && Federated.Outcome(move, decider.Move) is { } outcome
            ? new SwitchStep(SwitchAction.Write, outcome)
            : Switcher.Step(move, attempt, FactsOf(_written));
        if (step.Next is { } next)
        {
            if (move.Phase == MovePhase.Holding && next.Phase == MovePhase.Fencing && KeepsDelays
                && !await FindDelaysAsync(move, ended).ConfigureAwait(false))
                return true;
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

    private string? FailureElsewhere(MoveState move)
    {
        string? aborted = Array.Find(_joined, name => _others.TryGetValue(name, out Progress? other)
            && Federated.HasAborted(move, parts.Config.Datacenter, other.Move));
        // Saving may take long, but a server goes on reporting meanwhile.
        bool isLate = move.Phase == MovePhase.Saving && parts.Time.GetElapsedTime(_written.At) > s_askLimit;
        return aborted is not null ? $"{aborted}: {_others[aborted].Move.Abort}"
            : isLate && parts.Hosts.LostServer(move, s_askLimit) is { } lost ? $"the server {lost.Name} does not report"
            : _refusal;
    }

    private Progress ProgressOf(Written written) => new(written.Move, Switcher.IsComplete(written.Move, FactsOf(written)));

    private SwitchFacts FactsOf(Written written)
    {
        MoveState move = written.Move;
        long Since(long timestamp) => (long)parts.Time.GetElapsedTime(timestamp).TotalMilliseconds;
        bool IsLevel(string name) => _others.TryGetValue(name, out Progress? other)
            && Federated.IsLevel(move, parts.Config.Datacenter, other.Move, other.IsComplete);
        return new SwitchFacts(Since(_begunAt), Since(written.At), parts.Hosts.SilentServer(move)?.Name, parts.Hosts.HasSilentClient(move))
        {
            AreOthersLevel = move.Decider.Length == 0
                ? Array.TrueForAll(_joined, IsLevel)
                : _others.TryGetValue(move.Decider, out Progress? decider) && Federated.MayGoOn(move, decider.Move),
        };
    }

    private Task WatchAsync(string datacenter, CancellationToken ended) => parts.Others.WatchAsync(datacenter, progress =>
    {
        _others[datacenter] = progress;
        parts.Hosts.Reported.Raise();
    }, ended);

    private async Task InviteAsync(string datacenter, MoveRequest join, CancellationToken ended)
    {
        MoveAnswer answer = await parts.Others.AskAsync(datacenter, join, ended).ConfigureAwait(false);
        if (answer.Status == 200)
            await WatchAsync(datacenter, ended).ConfigureAwait(false);
        else
            _refusal = $"{datacenter}: {answer.Text}";
    }

    /// <summary>No snapshot has the lock delays, and only a Consul with a leader tells them.</summary>
    private async Task<bool> FindDelaysAsync(MoveState move, CancellationToken ended)
    {
        attempt = await TryAsync(attempt!, s_askLimit, async limit =>
        {
            _delayed = await LockDelays.FindAsync(parts.Consul.AskAsync, move.Token, parts.Server.Root, limit).ConfigureAwait(false);
            return attempt!;
        }, ended).ConfigureAwait(false);
        return attempt.Failure is null;
    }

    private Task<SwitchAttempt> ActAsync(SwitchAction action, MoveState move, SwitchAttempt before, CancellationToken ended) =>
        action == SwitchAction.Confirm
            ? TryAsync(before, s_askLimit, async limit =>
            {
                await parts.Consul.ConfirmLeaderAsync(move.Token, limit).ConfigureAwait(false);
                return before with { Confirmed = await parts.Consul.RaftAsync(move.Token, limit).ConfigureAwait(false) };
            }, ended)
            : TryAsync(before, Timeout.InfiniteTimeSpan, limit => CopyAsync(move, before, limit), ended);

    private async Task<SwitchAttempt> CopyAsync(MoveState move, SwitchAttempt before, CancellationToken limit)
    {
        bool isSingle = move.Fenced.Contains(move.Survivor);
        string scratch = Path.Join(parts.Config.DataDirectory, "scratch");
        Task SaveAsync(Stream archive) => isSingle
            ? SingleServer.SaveAsync(parts.Program, parts.Config, scratch, archive, parts.Time, limit)
            : parts.Consul.SaveAsync(move.Token, isStale: true, archive, limit);
        var options = new ImportOptions { DelayedKeys = _delayed, Earlier = parts.Server.Root };
        await DropStagedAsync().ConfigureAwait(false);
        _staged = await parts.Copies.StageAsync(SaveAsync, options, limit).ConfigureAwait(false);
        ConsulRaft after = isSingle ? before.Before : await parts.Consul.RaftAsync(move.Token, limit).ConfigureAwait(false);
        return before with { Copied = after, CopyIndex = _staged.Index };
    }

    private async Task<SwitchAttempt> TryAsync(
        SwitchAttempt before, TimeSpan patience, Func<CancellationToken, Task<SwitchAttempt>> action, CancellationToken ended)
    {
        using var timer = new CancellationTokenSource(patience, parts.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, ended);
        try
        {
            return await action(limit.Token).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // Whatever has gone wrong, Consul must run again.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return before with { Failure = timer.IsCancellationRequested ? "Consul's leader did not answer in time" : failure.Message };
        }
    }

    private sealed record Written(MoveState Move, long At);
}
