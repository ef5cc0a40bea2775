using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Store;
using Praetor.Runtime.Routing;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>
/// Keeps the catalog equal to what is registered here (http-agent 4.1). One loop does all syncs, one after the other: what changes
/// while one is under way is told by the next, so a burst of changes costs few syncs. Thread-safe.
/// </summary>
internal sealed class AntiEntropy : IAsyncDisposable
{
    private const string Duty = "anti-entropy";

    /// <summary>Short, so that agents which have long waited for their servers do not all sync at the same moment.</summary>
    private static readonly TimeSpan s_hurryTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly LocalState _state;
    private readonly CatalogPush _push;
    private readonly AgentParts _parts;
    private readonly SyncSchedule _schedule;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Duties _duties;
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly ITimer _alarm;
    private List<TaskCompletionSource> _waiters = [];
    private bool _changesWanted;
    private bool _stopped;
    private int _pauses;
    private int _fullSyncs;
    private bool _hasFailed;
    private long _fullDue;
    private long _startedAt;
    private bool _isHurried;
    private bool _hasAnswer;

    public AntiEntropy(LocalState state, AgentParts parts, SyncSchedule schedule, StatusCeilings ceilings)
    {
        _duties = new Duties(parts.Time, parts.Failures);
        _state = state;
        _parts = parts;
        Refusals = new SyncRefusals(parts.Logger, parts.Meter, state.TroubleNews);
        _push = new CatalogPush(state, parts, Refusals, ceilings);
        _schedule = schedule;
        _time = parts.Time;
        _logger = parts.Logger;
        _alarm = _duties.Timer(Duty, () => _wake.Writer.TryWrite(true));
        _fullDue = _time.GetTimestamp();
        state.SyncNeeded += TriggerChanges;
    }

    /// <summary>What the catalog refuses.</summary>
    public SyncRefusals Refusals { get; }

    /// <summary>Gets the node as the catalog has it, before each comparison.</summary>
    public Func<NodeView?, CancellationToken, Task> BeforeComparison { get; init; } = static (_, _) => Task.CompletedTask;

    /// <inheritdoc cref="LocalAgent.IsSynced"/>
    public bool IsSynced { get; private set; }

    private bool IsStarting => !_hasAnswer && _time.GetElapsedTime(_startedAt) < s_hurryTime;

    private bool HasUndecided => _state.Snapshot.Checks.Values.Any(static check => check.IsUndecided);

    /// <summary>Begins with a full sync.</summary>
    /// <param name="isHurried">True to repeat that sync at each trigger, without a pause, until the catalog has answered.</param>
    public void Start(bool isHurried)
    {
        (_startedAt, _isHurried) = (_time.GetTimestamp(), isHurried);
        _wake.Writer.TryWrite(true);
        _duties.Loop(Duty, _ => RunAsync());
    }

    /// <summary>Asks for a partial sync; returns at once.</summary>
    public void TriggerChanges()
    {
        lock (_gate)
            _changesWanted = true;
        _wake.Writer.TryWrite(true);
    }

    /// <summary>A server joined, a leader was elected or a token changed: a full sync follows within seconds.</summary>
    public void TriggerFull()
    {
        lock (_gate)
            PlanFullWithin(_schedule.Soon());
        _wake.Writer.TryWrite(true);
    }

    /// <summary>Completes once everything that is true now has been told to the catalog, or the attempt has failed (which is only logged).</summary>
    public Task SyncChangesAsync(CancellationToken cancellation)
    {
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_stopped)
                return Task.CompletedTask;
            _waiters.Add(waiter);
            _changesWanted = true;
        }

        _wake.Writer.TryWrite(true);
        return waiter.Task.WaitAsync(cancellation);
    }

    /// <summary>No sync begins until the result is disposed.</summary>
    public IDisposable Pause()
    {
        lock (_gate)
            _pauses++;
        return new Resume(this);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _state.SyncNeeded -= TriggerChanges;
        await _duties.DisposeAsync().ConfigureAwait(false);
        _wake.Writer.TryComplete();
        ReleaseWaiters();
    }

    private async Task RunAsync()
    {
        while (await _wake.Reader.WaitToReadAsync(_duties.Stopping).ConfigureAwait(false))
        {
            _wake.Reader.TryRead(out _);
            await RunDueAsync().ConfigureAwait(false);
        }
    }

    private async Task RunDueAsync()
    {
        bool full;
        List<TaskCompletionSource> waiters;
        lock (_gate)
        {
            full = _time.GetTimestamp() >= _fullDue || (_isHurried && IsStarting);
            if (_pauses > 0)
                return;
            if (!full && !_changesWanted)
            {
                ArmAlarm();
                return;
            }

            // A caller needs a comparison if its registration may be among the undecided ones.
            full |= _state.HasChangedTwins || (!_hasAnswer && _waiters.Count > 0 && HasUndecided);
            // A trigger from now on needs another full sync, because this one may use the old token or servers.
            if (full)
                _fullDue = long.MaxValue;
            _changesWanted = false;
            waiters = _waiters;
            _waiters = [];
        }

        try
        {
            bool done = await TrySyncAsync(full).ConfigureAwait(false);
            _hasFailed = !done;
            IsSynced |= done && _hasAnswer;
            lock (_gate)
                PlanNext(full, done);
        }
        finally
        {
            foreach (TaskCompletionSource waiter in waiters)
                waiter.TrySetResult();
        }
    }

    private void PlanNext(bool full, bool done)
    {
        if (full || !done)
            PlanFullWithin(done ? _schedule.Next() : _schedule.Retry());
        else
            ArmAlarm();
    }

    /// <summary>False if the catalog could not be reached; what it refused is not tried again before the next full sync.</summary>
    private async Task<bool> TrySyncAsync(bool full)
    {
        try
        {
            bool isCompared = !full || await TryCompareAsync().ConfigureAwait(false);
            return await _push.PushAsync(_duties.Stopping).ConfigureAwait(false) && isCompared;
        }
        catch (Exception failure) when (IsEarly(failure))
        {
            return false;
        }
        catch (Exception failure) when (!_duties.Stopping.IsCancellationRequested)
        {
            _duties.Report(Duty, failure, DutyOutcome.Handled);
            // An election fails one sync. A full one follows every failure, and it is an error if that fails, too.
            if (full)
                AgentLog.FullSyncFailed(_logger, _hasFailed ? LogLevel.Error : LogLevel.Warning, failure.Message);
            else
                AgentLog.SyncFailed(_logger, failure.Message);
            return false;
        }
    }

    /// <summary>Finds what has to be pushed. False if the agent token is refused; registrations have tokens of their own.</summary>
    private async Task<bool> TryCompareAsync()
    {
        _fullSyncs++;
        string node = _state.Node.Name;
        try
        {
            NodeReading reading =
                await _parts.Catalog.ReadNodeAsync(node, 0, TimeSpan.Zero, _parts.Tokens.OfAgent, _duties.Stopping).ConfigureAwait(false);
            await BeforeComparison(reading.View, _duties.Stopping).ConfigureAwait(false);
            if (HasUndecided)
                _state.Decide(await HeldNode.OfAsync(reading.View, _parts, _duties.Stopping).ConfigureAwait(false));
            _hasAnswer = true;
            _state.Compare(reading.View);
            _state.Repeat(Refusals.Lasting);
            return true;
        }
        catch (Exception failure) when (!IsEarly(failure) && failure.ToFailure() is { IsOfToken: true } denial)
        {
            _duties.Report(Duty, failure, DutyOutcome.Handled);
            _state.Decide(HeldNode.Unseen);
            _state.Repeat(Refusals.Lasting);
            Refusals.Handle(new(SyncSubject.Node, node), "registration", denial);
            return false;
        }
    }

    /// <summary>
    /// At a start, a client agent has not joined yet, and a new leader lacks the configured token. Both trigger a full sync.
    /// </summary>
    private bool IsEarly(Exception failure) =>
        !_hasAnswer && (_fullSyncs == 1 || IsStarting) && failure is NoServersException or UnknownTokenException;

    private void PlanFullWithin(TimeSpan delay)
    {
        long due = _time.GetTimestamp() + (long)(delay.TotalSeconds * _time.TimestampFrequency);
        _fullDue = Math.Min(_fullDue, due);
        ArmAlarm();
    }

    private void ArmAlarm()
    {
        TimeSpan left = _time.GetElapsedTime(_time.GetTimestamp(), _fullDue);
        _alarm.Change(left > TimeSpan.Zero ? left : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    private void ReleaseWaiters()
    {
        List<TaskCompletionSource> waiters;
        lock (_gate)
        {
            _stopped = true;
            waiters = _waiters;
            _waiters = [];
        }

        foreach (TaskCompletionSource waiter in waiters)
            waiter.TrySetResult();
    }

    private sealed class Resume(AntiEntropy owner) : IDisposable
    {
        private int _disposed;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _disposed, 1) != 0)
                return;
            lock (owner._gate)
                owner._pauses--;
            owner._wake.Writer.TryWrite(true);
        }
    }
}
