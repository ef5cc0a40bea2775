namespace Praetor.Core.State;

/// <summary>What a server or a view would answer to a read.</summary>
/// <param name="ResultIndex">Index of the result; 0 for a table that was never written.</param>
/// <param name="StateIndex">Index of the whole state; 0 if unknown, as in a view.</param>
/// <param name="RestoredAt">Index of the last restore; 0 without one.</param>
public readonly record struct QuerySight(long ResultIndex, long StateIndex, long RestoredAt)
{
    /// <summary>The index that an answer gets when the caller's rights have changed it; 0 if there is none.</summary>
    public long RightsIndex { get; init; }

    /// <summary>The index as clients see it, and send it back.</summary>
    public long Shown => Math.Max(ResultIndex, 1);
}

/// <summary>When a blocking query ends, and with which index (http-core 2.2). Servers and views share it. Pure.</summary>
/// <param name="Asked">The index that the client has sent. A stream may wait with 0.</param>
/// <param name="Known">The content that the client has; null while that is in doubt. Any higher index then ends the wait.</param>
public readonly record struct QueryWait(long Asked, object? Known = null)
{
    /// <summary>False if <see cref="After"/> decides without the content, which may be costly.</summary>
    public bool NeedsContent(QuerySight sight) => IsNewer(sight) == (Known is not null);

    /// <summary>Returns the wait that goes on after a look at the result; null if it ends.</summary>
    /// <param name="sight">The result.</param>
    /// <param name="content">What the client would see, compared with Equals. Null if only the index tells.</param>
    public QueryWait? After(QuerySight sight, object? content)
    {
        if (IsNewer(sight))
            return Known?.Equals(content) == true ? this : null;
        // A state that lags has an answer that the client has left behind. A change back to that must end the wait.
        bool hasClientsAnswer = sight.Shown == Asked || sight.StateIndex >= Asked;
        return Known is null && hasClientsAnswer ? this with { Known = content } : this;
    }

    /// <summary>
    /// Returns the index of a restore that has taken the client's answer back, or null. Such a query ends soon, and shows that index,
    /// because some clients drop an answer with a lower one.
    /// </summary>
    public long? TakenBackAt(QuerySight sight) => sight.Shown < Asked && Asked < sight.RestoredAt ? sight.RestoredAt : null;

    /// <summary>
    /// Returns the index below which its answer must not fall. A client that was given the index of its rights keeps that until the
    /// result changes.
    /// </summary>
    public long LeastIndex(QuerySight sight) => TakenBackAt(sight) ?? (Asked == sight.RightsIndex ? Asked : 1);

    /// <summary>Decides after a change of rights. Returns null if the wait goes on, otherwise the least index of its answer.</summary>
    /// <param name="sight">The result.</param>
    /// <param name="before">A digest of what the old rights showed; null in doubt.</param>
    /// <param name="now">The same for the new rights.</param>
    public long? AfterRights(QuerySight sight, ulong? before, ulong? now)
    {
        if (before is not null && before == now)
            return null;
        if (IsNewer(sight))
            return sight.Shown;
        // Clients drop an answer with their own index. With one above the state, they would sleep through the next write.
        return sight.RightsIndex > Asked ? sight.RightsIndex : Math.Min(Asked + 1, Math.Max(sight.StateIndex, sight.Shown));
    }

    private bool IsNewer(QuerySight sight) => sight.ResultIndex > Asked;
}
