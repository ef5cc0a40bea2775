using Praetor.Core.Background;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Sync;

namespace Praetor.Runtime.Agent;

/// <summary>
/// Results of checks (http-agent 4.2). A new status concerns the catalog at once. A new output alone is shown here at once, but waits
/// for the catalog, however often it changes meanwhile; a repeated result concerns nobody.
/// </summary>
internal sealed partial class LocalState
{
    /// <summary>Time that a new service has to start before its failing check is a warning in the log.</summary>
    private static readonly TimeSpan s_startGrace = TimeSpan.FromMinutes(1);

    /// <summary>Time after the start in which a status that the catalog may hold unseen is left alone.</summary>
    private static readonly TimeSpan s_undecidedTime = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, ITimer> _graces = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ITimer> _deferrals = new(StringComparer.Ordinal);
    private long _deferralNumber;
    private long _startedAt;
    private long _startVersion;

    /// <summary>Ends the loading at a start: all checks that run are undecided, until they have a result or the catalog is read.</summary>
    /// <param name="isRebooted">True if the services have gone down with their host. Then no check takes over its old status.</param>
    public void EndLoading(bool isRebooted)
    {
        lock (_gate)
        {
            (_startedAt, _startVersion) = (_time.GetTimestamp(), _version);
            foreach (LocalCheck check in _snapshot.Checks.Values.Where(check => !isRebooted && check.Spec is not null))
                Set(check with { IsUndecided = true });
            Publish();
        }
    }

    /// <summary>
    /// Undecided checks take over the status that the catalog has. Those that it lacks begin with that of their definition.
    /// </summary>
    public void Decide(HeldNode held)
    {
        bool mayWait = _time.GetElapsedTime(_startedAt) < s_undecidedTime;
        foreach (LocalCheck check in Snapshot.Checks.Values.Where(static check => check.IsUndecided))
        {
            if (held.Find(check.Record) is { Status: CheckStatus.Passing or CheckStatus.Warning or CheckStatus.Critical } before)
                Report(check.Record.CheckId, before.Status, before.Output, isFromCatalog: true);
            else if (held.WouldShow(check.Record) || !mayWait || CheckRules.KindThatRuns(check.Spec!) == CheckKind.Ttl)
                KeepInitialStatus(check.Record.CheckId);
        }
    }

    /// <inheritdoc/>
    public void Report(string checkId, string status, string output) => Report(checkId, status, output, isFromCatalog: false);

    private void KeepInitialStatus(string checkId)
    {
        LocalCheck? check;
        lock (_gate)
        {
            if (!_snapshot.Checks.TryGetValue(checkId, out check))
                return;
            Set(check with { IsUndecided = false });
            Publish();
        }

        Followers.Wake(check.Record.ServiceId);
    }

    private void Report(string checkId, string status, string output, bool isFromCatalog)
    {
        output = Kept(output);
        LocalCheck? check;
        bool isChanged;
        lock (_gate)
        {
            if (!_snapshot.Checks.TryGetValue(checkId, out check) || (isFromCatalog && !check.IsUndecided))
                return;
            LocalCheck updated = Updated(check, status, output);
            isChanged = updated.Version != check.Version;
            if (!ReferenceEquals(updated, check))
            {
                Set(updated);
                Publish();
            }

            if (IsFirstFailure(check, status))
                _graces[checkId] = new DutyTimer(_time, "first result of a check", () => EndGrace(checkId)).After(s_startGrace);
            else if (status != CheckStatus.Critical)
                ForgetGrace(checkId);
        }

        if (IsFirstFailure(check, status))
            AgentLog.CheckStarting(_logger, checkId, CheckOutput.FirstLine(output));
        else if (status is CheckStatus.Passing || status == check.Record.Status)
            AgentLog.CheckUpdated(_logger, checkId, status);
        else
            LogFailure(check.Record, status, output);
        if (isChanged)
            Raise(check.Record.ServiceId);
    }

    /// <summary>
    /// A new check is critical before it has run, so its first failure changes no status. An alias has not failed itself, so it is logged
    /// only when its status changes.
    /// </summary>
    private static bool IsFirstFailure(LocalCheck before, string status) =>
        status == CheckStatus.Critical && before is { HasResult: false, Record.Status: CheckStatus.Critical, Spec: { } spec }
        && CheckRules.KindThatRuns(spec) != CheckKind.Alias;

    private void EndGrace(string checkId)
    {
        LocalCheck? check;
        lock (_gate)
            check = ForgetGrace(checkId) ? _snapshot.Checks.GetValueOrDefault(checkId) : null;
        if (check is not null)
            LogFailure(check.Record, check.Record.Status, check.Record.Output);
    }

    private bool ForgetGrace(string checkId)
    {
        _graces.Remove(checkId, out ITimer? timer);
        timer?.Dispose();
        return timer is not null;
    }

    /// <summary>Operators alert on these lines.</summary>
    private void LogFailure(CheckRecord check, string status, string output)
    {
        if (check.ServiceId.Length > 0)
            AgentLog.ServiceCheckFailed(_logger, status, check.CheckId, check.ServiceId, CheckOutput.FirstLine(output));
        else
            AgentLog.NodeCheckFailed(_logger, status, check.CheckId, check.Node, CheckOutput.FirstLine(output));
    }

    private LocalCheck Updated(LocalCheck check, string status, string output)
    {
        if (check.IsUndecided)
            check = check with { IsUndecided = false, InSync = false, Version = ++_version };
        if (!check.HasResult)
            check = check with { HasResult = true };
        if (status != CheckStatus.Critical)
            check = check.CriticalSince is null ? check : check with { CriticalSince = null };
        else if (check.CriticalSince is null)
            check = check with { CriticalSince = _time.GetTimestamp() };

        CheckRecord record = check.Record;
        if (record.Status == status && record.Output == output)
            return check;
        // A failure is never without its reason (ui 2.1).
        bool isFirstReason = status != CheckStatus.Passing && record.Output.Length == 0;
        bool defer = record.Status == status && !isFirstReason && _updateInterval > TimeSpan.Zero;
        check = check with { Record = record with { Status = status, Output = output } };
        if (!defer)
            return check with { InSync = false, Version = ++_version };
        return !check.InSync || check.Deferral != 0 ? check : check with { Deferral = Defer(record.CheckId) };
    }

    private long Defer(string checkId)
    {
        long number = ++_deferralNumber;
        TimeSpan delay = (_updateInterval / 2) + (_updateInterval * _random.NextDouble());
        _deferrals[checkId] = new DutyTimer(_time, "output of a check", () => EndDeferral(checkId, number)).After(delay);
        return number;
    }

    private void EndDeferral(string checkId, long number)
    {
        lock (_gate)
        {
            if (!_snapshot.Checks.TryGetValue(checkId, out LocalCheck? check) || check.Deferral != number)
                return;
            Set(check with { InSync = false, Version = ++_version });
            Publish();
        }

        SyncNeeded?.Invoke();
    }

    private void ForgetDeferral(string checkId)
    {
        if (_deferrals.Remove(checkId, out ITimer? timer))
            timer.Dispose();
    }
}
