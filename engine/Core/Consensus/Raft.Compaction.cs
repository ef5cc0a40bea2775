namespace Praetor.Core.Consensus;

/// <summary>Decides which entries the log keeps although a snapshot covers them (Raft section 7).</summary>
public sealed partial class Raft
{
    /// <summary>A follower may be silent for so long while it loads a snapshot.</summary>
    private const int LoadingPatienceMs = 60_000;

    private long _snapshotIndex;

    /// <summary>The log begins after this index as soon as no follower needs more.</summary>
    private long _wantedBase;

    /// <summary>Entries up to this index are not kept for any follower: the snapshot is the shorter way.</summary>
    private long _lowestBase;

    private void OnSnapshotPersisted(long index, long snapshotBytes, bool keepsNoTrail, RaftEffects effects)
    {
        _snapshotIndex = Math.Max(_snapshotIndex, index);
        long last = Math.Min(index, _log.LastIndex);
        _wantedBase = _log.BaseWithin(index - _options.TrailingEntries, last, keepsNoTrail ? 0 : _options.TrailingBytes);
        // Its log is all that it may give to a follower, should it be the only one that can win.
        if (IsSetAside)
            _wantedBase = Math.Min(_wantedBase, _log.BaseWithin(0, last, snapshotBytes + _options.CatchUpBytes));
        _lowestBase = _log.BaseWithin(Math.Min(ReplicatedIndex, _wantedBase), last, snapshotBytes + _options.CatchUpBytes);
        CompactLog(NeededBase(), effects);
    }

    /// <summary>Deletes what was kept for followers, without waiting for the next snapshot.</summary>
    private void CompactIfCaughtUp(RaftEffects effects)
    {
        if (_wantedBase > _log.BaseIndex && NeededBase() == _wantedBase)
            CompactLog(_wantedBase, effects);
    }

    /// <summary>
    /// Otherwise a transfer that takes longer than the time between two snapshots would be repeated for ever. A server that is down keeps
    /// nothing.
    /// </summary>
    private long NeededBase()
    {
        long needed = _wantedBase;
        foreach (PeerProgress peer in _peers)
        {
            bool isThere = peer.State == PeerState.Snapshot
                || _nowMs - peer.LastContactMs < (peer.IsAfterSnapshot ? LoadingPatienceMs : _options.ElectionTimeoutMs);
            if (isThere && peer.ContinuesAfter >= Math.Max(_lowestBase, _log.BaseIndex))
                needed = Math.Min(needed, peer.ContinuesAfter);
        }

        return needed;
    }

    private void CompactLog(long through, RaftEffects effects)
    {
        if (through <= _log.BaseIndex)
            return;
        effects.CompactThrough = through;
        Compact(through);
    }

    private void Compact(long through)
    {
        _log.CompactThrough(through);
        while (_configurations.Count > 1 && _configurations[1].Index <= through)
            _configurations.RemoveAt(0);
    }
}
