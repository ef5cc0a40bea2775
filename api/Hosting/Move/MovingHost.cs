using Microsoft.Extensions.Logging;
using Praetor.Api.Dns;
using Praetor.Api.Http.Connections;
using Praetor.Api.Move;
using Praetor.Api.Move.Servers;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Gossip;
using Praetor.Core.Move;
using Praetor.Core.State.Move;
using Praetor.Runtime;

namespace Praetor.Api.Hosting.Move;

/// <summary>
/// This host's part in a move: it stores each revision, carries it out, and lets it be confirmed. It outlives the agents that a front
/// starts beside Consul. Thread-safe.
/// </summary>
/// <param name="files">Where the revision is stored.</param>
/// <param name="front">Null for an agent that was started after its switch.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
internal sealed class MovingHost(MoveFiles files, FrontHost? front, TimeProvider time, ILogger log)
{
    /// <summary>A host checks itself so long after an import, and again while it objects.</summary>
    private const long CheckPauseMs = 10_000;

    private readonly ChangeSignal _learned = new();
    private readonly ChangeSignal _confirmed = new();
    private readonly TaskCompletionSource _consulIsGone = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _tookOver = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile HostOrder _order = new(files.Load(), null);
    private volatile string _note = "";
    private volatile byte[] _counts = [];
    private volatile Objection[] _objections = [];
    private volatile Objection? _unstored;
    private long _checkedRevision;
    private Task<List<Objection>> _checking = Task.FromResult<List<Objection>>([]);
    private long _done;
    private long _rehearsal;

    public FrontHost? Front => front;

    public ILogger Log => log;

    /// <summary>This host's id; empty until its agent has started for the first time.</summary>
    public string NodeId { get; set; } = files.StoredNodeId();

    /// <summary>The highest revision that is stored; null before the start.</summary>
    public MoveState? Known => _order.Move;

    public bool IsSwitched => Known is { IsCopy: false };

    /// <summary>True from a <see cref="Note"/> until the leader notes a report.</summary>
    public bool IsLeftOut => _note.Length > 0;

    /// <summary>True if the stored revision lets Consul run.</summary>
    public bool RunsConsul => HostDuty.Of(Known, NodeId, 0).RunsConsul;

    /// <summary>Completes when the next revision has been carried out.</summary>
    public Task NextDone => _confirmed.Next;

    /// <summary>Takes the reports that a server makes to itself; null on a client agent.</summary>
    public HostTable? OwnServer { get; set; }

    /// <summary>Completes when Consul's files are set aside.</summary>
    public Task Finished => _finished.Task;

    /// <summary>Adds the servers of the move to the members that a pool knows.</summary>
    public Func<IReadOnlyList<Member>> WithServers(Func<IReadOnlyList<Member>> gossip, bool isWan) =>
        new MoveMembers(() => Known, gossip, isWan).All;

    /// <summary>Logs why this host cannot take part, once for each reason. Its cause, such as an address, may vary.</summary>
    public void Note(string reason, Exception? cause = null)
    {
        if (Interlocked.Exchange(ref _note, reason) != reason)
            MoveLog.CannotTakePart(log, cause is null ? reason : $"{reason}: {cause.Message}");
    }

    /// <summary>Returns the next report to the leader.</summary>
    public HostReport Report(AgentContext context) => new(
        context.Config.NodeName, NodeId, context.Config.Server ? "" : context.Tokens.OfAgent,
        Known?.Revision ?? 0, Math.Min(Volatile.Read(ref _done), Known?.Revision ?? 0), _counts)
    {
        Applied = OwnServer?.Applied ?? 0,
        Objections = _unstored is { } stuck ? [stuck] : _objections,
        IsStuck = _unstored is not null,
    };

    /// <summary>Takes a server's answer to a report. Only the reporter calls it.</summary>
    /// <exception cref="IOException">The revision cannot be stored.</exception>
    public void Learn(HostReport report, HostOrder order)
    {
        front?.HeardAt = time.GetTimestamp();
        if (order is { IsNoted: true, Move.IsSwitching: true })
            front?.Hold.NoteContact();
        if (order.Refusal.Length > 0)
            Note(order.Refusal);
        else if (order.IsNoted && _unstored is null && Interlocked.Exchange(ref _note, "").Length > 0)
            MoveLog.TakesPart(log);
        if (order.IsNoted && report.Counts.Length > 0)
            Interlocked.CompareExchange(ref _counts, [], report.Counts);
        // The stored revision lacks the token.
        if (order.Move is { IsCopy: true, Token.Length: > 0 } told && told.Revision == Known?.Revision)
            _order = _order with { Move = told };
        // Servers that are all new count from the start. No safety rests on a client's revision, so it takes theirs.
        bool startsOver = OwnServer is null && order is { Refusal.Length: > 0, Leader: null, Move.IsSwitching: false }
            && Known is { IsCopy: true } && order.Move.Revision < Known.Revision;
        if (order.Move is not { } move || (move.Revision <= (Known?.Revision ?? 0) && !startsOver))
            return;
        try
        {
            files.Store(move);
            _unstored = null;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            _unstored = new($"it cannot store the move: {cause.Message}", $"Make room in {files.Own}", CanGiveUp: OwnServer is null);
            throw;
        }

        if (move.Phase != Known?.Phase)
            MoveLog.NewPhase(log, move.Phase, move.Attempt, move.Phase == MovePhase.Copying ? move.Abort : "");
        _order = order.Checks.Length > 0 ? order : order with { Checks = _order.Checks };
        _learned.Raise();
    }

    /// <summary>Carries out each revision, until the finish. It fails if Consul cannot be started, or its files not be copied.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        long since = time.GetTimestamp();
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task learned = _learned.Next;
            HostOrder order = _order;
            long silentMs = (long)time.GetElapsedTime(since).TotalMilliseconds;
            HostDuty duty = HostDuty.Of(order.Move, NodeId, silentMs);
            await (duty.IsSwitched ? SwitchAsync(order, cancellation) : CarryOutAsync(order, duty, learned, cancellation))
                .ConfigureAwait(false);
            Volatile.Write(ref _done, order.Move?.Revision ?? 0);
            _confirmed.Raise();
            if (order.Move?.Phase == MovePhase.Finished)
                return;
            bool isDue = order.Move?.Phase == MovePhase.Copying && (_checkedRevision != order.Move.Revision || _objections.Length > 0);
            long limitMs = duty is { Holds: true, RunsConsul: true } ? HostDuty.HoldLimitMs - silentMs
                : isDue ? CheckPauseMs
                : Timeout.Infinite;
            await learned.WithinAsync(TimeSpan.FromMilliseconds(limitMs), time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            if (isDue && !learned.IsCompleted)
                await CheckAsync(Known!, learned).ConfigureAwait(false);
            since = learned.IsCompleted ? time.GetTimestamp() : since;
        }
    }

    /// <summary>Starts an agent that follows the move. Behind a front it binds its ports, and returns, when Consul is gone.</summary>
    /// <exception cref="AgentStartException">The agent has failed. The cause may be a <see cref="LostCopyException"/>.</exception>
    public async Task<AgentHost> StartAgentAsync(AgentSetup setup, CancellationToken cancellation)
    {
        var context = new AgentContext(setup with { Move = this });
        await using var starter = new AgentStarter(context);
        await starter.PrepareAsync(isAlone: front is null, cancellation).ConfigureAwait(false);
        starter.RenewCertificate();
        IDnsListener? dns = front?.Agent.Attach(context, starter.Certificates, starter.Datacenter);
        front?.Hold.Survivor = front.Agent.AskAsync;
        _ = context.Duties.Loop("report of the move", new Reporter(this, context, starter.Datacenter.Calls).RunAsync);
        if (front is null)
            _ = context.Duties.Loop("move", RunAsync);
        else if (await Task.WhenAny(_consulIsGone.Task, context.Died).WaitAsync(cancellation).ConfigureAwait(false) == context.Died)
            throw new AgentStartException(context.Died.Result.Message, context.Died.Result);
        AgentListeners listeners = front is null ? AgentListeners.Of(context.Config) : new([], front.HttpsOfConsul, dns);
        return await starter.ServeAsync(listeners, http => TakeOver(context, starter.Datacenter, http), cancellation).ConfigureAwait(false);
    }

    /// <summary>When the agent is whole, it joins the servers, and gets the held requests.</summary>
    private void TakeOver(AgentContext context, IDatacenter datacenter, HttpServer http)
    {
        var lan = new MoveMembers(() => Known, () => datacenter.Pools.Lan.Loop.Servers, isWan: false);
        context.Duties.Loop("join of the move", stopping => lan.JoinAsync(datacenter.Pools.Lan.Loop, time, stopping));
        var wan = new MoveMembers(() => Known, () => datacenter.Pools.WanMembers, isWan: true);
        if (datacenter.Pools.Wan is { } others)
            context.Duties.Loop("join of the move", stopping => wan.JoinAsync(others.Loop, time, stopping));
        front?.Release(context, http);
        _tookOver.TrySetResult();
    }

    /// <summary>After a restart, Consul answers stale reads from its last snapshot until it has a leader again.</summary>
    private async Task SaveAsync(string token, CancellationToken cancellation)
    {
        try
        {
            await front!.Consul.SaveAsync(token, isStale: true, Stream.Null, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (MoveControl.IsExpected(failure))
        {
            MoveLog.NotSaved(log, failure.Message);
        }
    }

    /// <summary>Finds what stands against a takeover. The next revision does not wait for that.</summary>
    private async Task CheckAsync(MoveState move, Task learned)
    {
        using var limit = time.Deadline(TimeSpan.FromMilliseconds(Switcher.CheckMs));
        (CancellationToken ended, Task before) = (limit.Token, _checking);
        // One runs at a time. It may hang in a file, and no fault of it may end Consul.
        Task<List<Objection>> check = _checking = Task.Run(async () =>
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return ended.IsCancellationRequested ? [] : await front!.CheckAsync(move.Token, ended).ConfigureAwait(false);
        });
        Task first = await Task.WhenAny(check, learned, Task.Delay(Timeout.Infinite, ended)).ConfigureAwait(false);
        bool isLate = ended.IsCancellationRequested;
        await limit.CancelAsync().ConfigureAwait(false);
        string failure = check.Exception?.GetBaseException().Message ?? "no answer in time";
        if (first != learned && (isLate || !check.IsCompletedSuccessfully))
            MoveLog.CheckFailed(log, failure, Switcher.CheckMs / 1000);
        List<Objection> found = first == learned ? []
            : check.IsCompletedSuccessfully && !isLate ? await check.ConfigureAwait(false)
            : [new($"its check has failed: {failure}", "See the log of this host", CanGiveUp: OwnServer is null)];
        (_objections, _checkedRevision) = (HostReport.Bounded(found), move.Revision);
    }

    private async Task CarryOutAsync(HostOrder order, HostDuty duty, Task learned, CancellationToken cancellation)
    {
        if (duty.RunsConsul && !front!.Child.IsRunning && order.Move is { } aborted)
        {
            front.Hold.IsRestarting = true;
            await front.Restart.RunAsync(aborted.Token, cancellation).ConfigureAwait(false);
            front.Hold.IsRestarting = false;
        }

        front!.Hold.Set(!duty.RunsConsul ? HoldKind.All : duty.Holds ? HoldKind.Most : HoldKind.None);
        if (order.Move?.Phase == MovePhase.Holding || !duty.RunsConsul)
            await front.Hold.DrainAsync().ConfigureAwait(false);
        if (!duty.RunsConsul)
            await front.Child.KillAsync().ConfigureAwait(false);
        if (order.Move is not { } move)
            return;
        bool isServer = move.OwnServers.Any(each => each.Id == NodeId);
        if (move.Phase == MovePhase.Holding && isServer)
            await front.Restart.PrepareAsync(move.Token).ConfigureAwait(false);
        if (move.Phase == MovePhase.Saving && isServer && move.Survivor != NodeId)
            await Task.WhenAny(SaveAsync(move.Token, cancellation), learned).ConfigureAwait(false);
        if (move.Phase == MovePhase.Saving || (_rehearsal != 0 && move.Rehearsal == 0))
            await CheckAsync(move, learned).ConfigureAwait(false);
        if (_rehearsal != 0 && move.Rehearsal != _rehearsal)
            _counts = await front.Agent.EndRehearsalAsync().ConfigureAwait(false);
        if (move.Rehearsal != 0 && move.Rehearsal != _rehearsal)
            front.Agent.BeginRehearsal(move.CopyIndex, order.Hosts);
        _rehearsal = move.Rehearsal;
    }

    private async Task SwitchAsync(HostOrder order, CancellationToken cancellation)
    {
        if (front is not null && !_consulIsGone.Task.IsCompleted)
        {
            await front.EndConsulAsync().ConfigureAwait(false);
            files.TakeOver(order.Checks, time.GetUtcNow());
            _consulIsGone.SetResult();
        }

        await _tookOver.Task.WaitAsync(cancellation).ConfigureAwait(false);
        if (!files.HasTakenOver)
            files.Seal();
        if (order.Move!.Phase != MovePhase.Finished || _finished.Task.IsCompleted)
            return;
        try
        {
            files.SetConsulAside();
            files.OfferUsualPaths();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            MoveLog.NotSetAside(log, cause.Message);
        }

        _finished.TrySetResult();
    }
}
