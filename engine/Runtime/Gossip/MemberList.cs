using Praetor.Core.Gossip;

namespace Praetor.Runtime.Gossip;

/// <summary>Maintains immutable lists of members that are sorted by name. Pure.</summary>
internal static class MemberList
{
    /// <summary>
    /// Returns the list with the current entries of some names. The other entries are copied in blocks and never read. If nothing differs,
    /// the result is the same array.
    /// </summary>
    /// <param name="members">The previous list.</param>
    /// <param name="names">The names, sorted (ordinal); a name may occur twice.</param>
    /// <param name="find">Returns the current entry of a name, or null if it has none.</param>
    public static Member[] With(Member[] members, List<string> names, Func<string, Member?> find)
    {
        var edits = new List<Edit>();
        int length = members.Length;
        for (int i = 0; i < names.Count; i++)
        {
            if (i > 0 && names[i] == names[i - 1])
                continue;
            int place = PlaceOf(members, names[i]);
            Member? old = place < members.Length && members[place].Name == names[i] ? members[place] : null;
            Member? now = find(names[i]);
            if (ReferenceEquals(old, now))
                continue;
            edits.Add(new Edit(place, old is null ? place : place + 1, now));
            length += (now is null ? 0 : 1) - (old is null ? 0 : 1);
        }

        if (edits.Count == 0)
            return members;
        var result = new Member[length];
        (int read, int written) = (0, 0);
        foreach (Edit edit in edits)
        {
            Array.Copy(members, read, result, written, edit.Start - read);
            written += edit.Start - read;
            read = edit.End;
            if (edit.Member is not null)
                result[written++] = edit.Member;
        }

        Array.Copy(members, read, result, written, members.Length - read);
        return result;
    }

    /// <summary>Index of the first member whose name is not before <paramref name="name"/>.</summary>
    private static int PlaceOf(Member[] members, string name)
    {
        (int low, int high) = (0, members.Length);
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (string.CompareOrdinal(members[middle].Name, name) < 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    /// <summary>The entries from Start to before End are replaced by a member, or by nothing.</summary>
    private sealed record Edit(int Start, int End, Member? Member);
}
