using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Sessions;

/// <summary>
/// The changes of one apply batch to sessions (http-core 7). A session ends in the same log entry as its cause. The consequences follow in
/// that entry, too: keys, lock-delays, prepared queries, checks of type session, and the sessions that need those checks.
/// </summary>
internal sealed class SessionBatch(SessionTable table, ChangeSet changes)
{
    private readonly OrderedIndexBatch<SessionRecord> _byId = table.ById.Begin();
    private readonly OrderedIndexBatch<SessionRecord> _byNode = table.ByNode.Begin();
    private readonly OrderedIndexBatch<SessionRecord> _byCheck = table.ByCheck.Begin();
    private readonly OrderedIndexBatch<LockDelay> _delays = table.Delays.Begin();
    private long _index = table.Index;

    public SessionTable Commit() => new() { ById = _byId.Commit(), ByNode = _byNode.Commit(), ByCheck = _byCheck.Commit(), Delays = _delays.Commit(), Index = _index };

    /// <summary>Finds a session, including writes of this batch.</summary>
    public SessionRecord? Find(string id) => _byId.TryGet(SessionTable.KeyOf(id), out SessionRecord? found) ? found : null;

    /// <summary>True if a key has a lock-delay and cannot be acquired.</summary>
    public bool IsDelayed(ReadOnlySpan<byte> key) => _delays.TryGet(key, out _);

    /// <summary>True if a session ends when this check fails or is removed.</summary>
    public bool DependOn(CheckRecord check) => _byCheck.Scan(CatalogKey.Below(check.Node, check.CheckId)).Any();

    /// <summary>Creates a session. The node and all checks must exist, and none of the checks may be critical.</summary>
    public CommandResult Create(long index, SessionRecord given, CatalogBatch catalog)
    {
        if (Refusal(given, catalog) is { } refusal)
            return new CommandResult(index, CommandOutcome.Refused, refusal);
        SessionRecord session = given with { CreateIndex = index, ModifyIndex = index };
        Put(session);
        catalog.TellSessionChecks(index, session.Node, session.Name, CheckStatus.Passing, $"Session '{session.Id}' in force");
        _index = index;
        changes.TableChanged(WatchTable.Sessions);
        changes.SessionCreated(session);
        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>Ends a session. Succeeds if it does not exist.</summary>
    public CommandResult Destroy(long index, string id, StateBatch batch)
    {
        if (_byId.TryGet(SessionTable.KeyOf(id), out SessionRecord? session))
            End(index, session, batch);
        EndThoseThatNeed(index, batch);
        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>
    /// Ends the sessions whose node or check was removed from the catalog, and those that depend on the checks of these sessions.
    /// </summary>
    public void EndThoseThatNeed(long index, StateBatch batch)
    {
        while (batch.Catalog.TakeLoss() is { } loss)
        {
            // A removed node takes its checks along. A session without checks depends on its node only.
            byte[] below = loss.CheckId is null ? CatalogKey.Below(loss.Node) : CatalogKey.Below(loss.Node, loss.CheckId);
            foreach (SessionRecord session in (loss.CheckId is null ? _byNode : _byCheck).Scan(below).CopyValues())
                End(index, session, batch);
        }
    }

    /// <summary>Ends the lock-delays of keys, unless a newer delay has begun.</summary>
    public CommandResult EndDelays(long index, IReadOnlyList<(byte[] Key, long Since)> ended)
    {
        foreach ((byte[] key, long since) in ended)
        {
            if (_delays.TryGet(key, out LockDelay delay) && delay.Index == since)
                _delays.Remove(key);
        }

        return new CommandResult(index, CommandOutcome.Applied);
    }

    public void Restore(SessionRecord session) => Put(session);

    public void RestoreDelay(byte[] key, LockDelay delay) => _delays.Set(key, delay);

    public void RestoreIndex(long index) => _index = index;

    private static string? Refusal(SessionRecord given, CatalogBatch catalog)
    {
        if (!catalog.HasNode(given.Node))
            return "Missing node registration";
        foreach (string id in given.BoundChecks)
        {
            if (catalog.FindCheck(given.Node, id) is not { } check)
                return $"Missing check '{id}' registration";
            // A check of type session is critical until its session exists.
            if (check.Status == CheckStatus.Critical && check.Type != CheckTypes.Session)
                return $"Check '{id}' is in critical state";
        }

        return null;
    }

    private void Put(SessionRecord session)
    {
        _byId.Set(SessionTable.KeyOf(session.Id), session);
        _byNode.Set(CatalogKey.Of(session.Node, session.Id), session);
        foreach (string check in session.BoundChecks)
            _byCheck.Set(CatalogKey.Of(session.Node, check, session.Id), session);
    }

    private void End(long index, SessionRecord session, StateBatch batch)
    {
        if (!_byId.Remove(SessionTable.KeyOf(session.Id)))
            return;
        _byNode.Remove(CatalogKey.Of(session.Node, session.Id));
        foreach (string check in session.BoundChecks)
            _byCheck.Remove(CatalogKey.Of(session.Node, check, session.Id));
        _index = index;
        changes.TableChanged(WatchTable.Sessions);
        changes.SessionEnded(session.Id);
        var delay = new LockDelay(index, Math.Min(session.LockDelayNs, SessionRecord.MaxLockDelayNs));
        foreach (byte[] key in batch.Kv.LoseLocks(index, session.Id, session.Behavior == SessionBehavior.Delete))
        {
            if (delay.DelayNs <= 0)
                continue;
            _delays.Set(key, delay);
            changes.LockDelayed(key, delay);
        }

        batch.EndQueries(index, session.Id);
        batch.Catalog.TellSessionChecks(index, session.Node, session.Name, CheckStatus.Critical, $"Session '{session.Id}' is invalid");
    }
}
