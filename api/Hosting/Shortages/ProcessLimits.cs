using System.Globalization;

namespace Praetor.Api.Hosting.Shortages;

/// <summary>The limits that Linux sets for this process. Each is null if there is none, or if its file cannot be read.</summary>
/// <param name="root">Precedes each path.</param>
internal sealed class ProcessLimits(string root = "")
{
    /// <summary>So many threads may have ended since one was refused.</summary>
    private const int EndedSince = 8;

    /// <summary>Version 1 of cgroups shows "no limit" as a number near 2^63.</summary>
    private const long NoLimit = 1L << 60;

    /// <summary>The limit on threads and processes of the cgroup that is nearest to it, if that has hardly any room.</summary>
    public long? ReachedOfGroup()
    {
        long? reached = null;
        long leastRoom = EndedSince + 1;
        foreach (string group in Groups("pids"))
        {
            if (NumberIn($"{group}/pids.max") is not { } limit)
                continue;
            long room = limit - (NumberIn($"{group}/pids.current") ?? limit);
            if (room >= leastRoom)
                continue;
            leastRoom = room;
            reached = limit;
        }

        return reached;
    }

    /// <summary>RLIMIT_NPROC, unless the whole host has fewer threads. The user's own cannot be counted from a container.</summary>
    public long? ReachedOfUser()
    {
        const string Name = "Max processes";
        string? line = Array.Find(LinesOf("/proc/self/limits"), static each => each.StartsWith(Name, StringComparison.Ordinal));
        long? limit = Number(line?[Name.Length..].TrimStart().Split(' ')[0]);
        long? ofHost = LinesOf("/proc/loadavg") is [var load] && load.Split(' ', '/') is [_, _, _, _, var all, ..] ? Number(all) : null;
        return ofHost + EndedSince < limit ? null : limit;
    }

    /// <summary>The lowest limit on memory of the cgroups, in bytes.</summary>
    public long? MemoryOfGroup()
    {
        long least = NoLimit;
        foreach (string group in Groups("memory"))
            least = Math.Min(least, NumberIn($"{group}/memory.max") ?? NumberIn($"{group}/memory.limit_in_bytes") ?? NoLimit);
        return least < NoLimit ? least : null;
    }

    private static long? Number(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : null;

    /// <summary>The folders of this process's cgroup and of all above it, in both versions. A container sees its own at the top.</summary>
    private List<string> Groups(string controller)
    {
        List<string> groups = [];
        foreach (string line in LinesOf("/proc/self/cgroup"))
        {
            if (line.Split(':', 3) is not [_, var named, var path] || (named.Length > 0 && named != controller))
                continue;
            string folder = $"/sys/fs/cgroup/{named}";
            foreach (string step in path.Split('/'))
                groups.Add(folder = Path.Combine(folder, step));
        }

        return groups;
    }

    private long? NumberIn(string path) => LinesOf(path) is [var text] ? Number(text) : null;

    private string[] LinesOf(string path) => File.Exists(root + path) && GoFile.TryReadText(root + path, out string text) is null
        ? text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        : [];
}
