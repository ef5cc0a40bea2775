using Praetor.Core.Gossip;

namespace Praetor.Runtime.Routing;

/// <summary>
/// The one cluster whose servers an agent uses, if gossip has servers of several. It follows a cluster that replaces its own. After a
/// mistaken join it stays with its own, even while none of those servers answers: a write could reach the wrong cluster. Not thread-safe.
/// </summary>
internal sealed class UsedCluster(TimeProvider time)
{
    /// <summary>Longer than gossip takes to find a failure, also in the WAN pool. Clusters that overlap for longer both run.</summary>
    private static readonly TimeSpan s_longestOverlap = TimeSpan.FromMinutes(5);

    private long? _overlapSince;
    private bool _isJoinedByMistake;

    /// <summary>Empty while no server has a cluster. Any thread may read it.</summary>
    public string Id { get; private set; } = "";

    public bool Includes(DatacenterServer server) => Id.Length == 0 || !server.IsForeignTo(Id);

    /// <summary>Takes the servers that gossip shows now. The first choice is the cluster with the most alive servers.</summary>
    public void Choose(IReadOnlyList<DatacenterServer> known)
    {
        List<DatacenterServer> founded = [.. known.Where(static server => server.ClusterId.Length > 0)];
        bool isOwnUp = founded.Exists(server => server.ClusterId == Id && IsUp(server));
        bool isOtherUp = founded.Exists(server => server.ClusterId != Id && IsUp(server));
        if (!isOtherUp)
            (_overlapSince, _isJoinedByMistake) = (null, false);
        else if (isOwnUp)
            _isJoinedByMistake = time.GetElapsedTime(_overlapSince ??= time.GetTimestamp()) >= s_longestOverlap;
        if (founded.Exists(server => server.ClusterId == Id) && (isOwnUp || !isOtherUp || _isJoinedByMistake))
            return;
        (_overlapSince, _isJoinedByMistake) = (null, false);
        Id = founded.GroupBy(static server => server.ClusterId).OrderByDescending(static cluster => cluster.Count(IsUp))
            .ThenBy(static cluster => cluster.Key, StringComparer.Ordinal).FirstOrDefault()?.Key ?? "";
    }

    private static bool IsUp(DatacenterServer server) => server.Status != MemberStatus.Failed;
}
