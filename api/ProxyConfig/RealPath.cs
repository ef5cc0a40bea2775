namespace Praetor.Api.ProxyConfig;

/// <summary>Follows the links in a path as the kernel does. Unlike realpath(3), it accepts a file that is yet to be created.</summary>
internal static class RealPath
{
    /// <summary>The limit of Linux.</summary>
    private const int MaxLinks = 40;

    /// <summary>Returns an absolute path without links. Null if they form a loop, or cannot be examined.</summary>
    public static string? Of(string path)
    {
        int links = 0;
        try
        {
            return Walk("", path, ref links);
        }
        catch (Exception unknown) when (unknown is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>A step up begins where the links before it have led, so the text cannot be simplified beforehand.</summary>
    private static string Walk(string reached, string path, ref int links)
    {
        string root = Path.GetPathRoot(path) ?? "";
        reached = root.Length > 0 ? root : reached;
        foreach (string name in path[root.Length..].Split(['/', Path.DirectorySeparatorChar], StringSplitOptions.RemoveEmptyEntries))
        {
            string next = name switch
            {
                "." => reached,
                ".." => Path.GetDirectoryName(reached) ?? reached,
                _ => Path.Join(reached, name),
            };
            reached = new FileInfo(next).LinkTarget is not { } target ? next
                : ++links <= MaxLinks ? Walk(reached, target, ref links) : throw new IOException("too many links");
        }

        return reached;
    }
}
