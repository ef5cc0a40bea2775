namespace Praetor.Core.Gossip;

/// <summary>A node that is renamed keeps its id, and the pool keeps its former name as a member that is gone. Pure.</summary>
public static class FormerNames
{
    /// <summary>
    /// Returns the members without those whose id belongs to one that is more alive, so that a search by id finds the node as it is now.
    /// If there are none, the result is the same list.
    /// </summary>
    public static IReadOnlyList<Member> Without(IReadOnlyList<Member> members)
    {
        var latest = new Dictionary<string, Member>(StringComparer.OrdinalIgnoreCase);
        foreach (Member member in members)
        {
            if (!latest.TryGetValue(member.Id, out Member? other) || IsRenamed(other, member))
                latest[member.Id] = member;
        }

        Member[] current = [.. members.Where(member => member.IsUp || !IsRenamed(member, latest[member.Id]))];
        return current.Length == members.Count ? members : current;
    }

    /// <summary>True if the node of a member that is gone goes on as <paramref name="other"/>.</summary>
    public static bool IsRenamed(Member gone, Member other) =>
        gone.Id.Length > 0 && gone.Id.Equals(other.Id, StringComparison.OrdinalIgnoreCase)
        && (other.IsUp || (other.Status == MemberStatus.Failed && gone.Status == MemberStatus.Left && other.Name != gone.Name));
}
