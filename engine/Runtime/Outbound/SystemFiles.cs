using System.Globalization;

namespace Praetor.Runtime.Outbound;

/// <summary>What lookups of names need to know of the host. A file that cannot be read is empty.</summary>
/// <param name="root">Precedes each path.</param>
internal sealed class SystemFiles(string root = "")
{
    /// <summary>True if the hosts file has a name.</summary>
    public bool ListsHost(string name) => Array.Exists(LinesOf("/etc/hosts"), line =>
        line.Contains(name, StringComparison.OrdinalIgnoreCase)
        && line.Split('#')[0].Split(' ', '\t').Contains(name, StringComparer.OrdinalIgnoreCase));

    /// <summary>The most threads and processes that the container or the unit of systemd allows.</summary>
    public int MaxTasks()
    {
        // A container sees its own group at the top.
        List<string> groups = ["", "/pids"];
        foreach (string line in LinesOf("/proc/self/cgroup"))
        {
            if (line.Split(':', 3) is [_, ("" or "pids") and var controller, var path])
                groups.Add($"/{controller}{path}");
        }

        return groups.Min(LimitOf);
    }

    private int LimitOf(string group) =>
        LinesOf($"/sys/fs/cgroup{group}/pids.max") is [var text] && int.TryParse(text, CultureInfo.InvariantCulture, out int limit)
            ? limit
            : int.MaxValue;

    private string[] LinesOf(string path)
    {
        try
        {
            return File.Exists(root + path) ? File.ReadAllLines(root + path) : [];
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
