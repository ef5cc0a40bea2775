using System.Runtime.InteropServices;
using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Agent;

/// <summary>What an agent does with a path.</summary>
internal enum PathUse
{
    /// <summary>Another program is behind it, or it may be a file or a directory.</summary>
    Exists,

    /// <summary>Reads a file.</summary>
    Read,

    /// <summary>Runs a program.</summary>
    Run,

    /// <summary>Reads the files of a directory.</summary>
    ReadBelow,

    /// <summary>Writes a file in a directory that is there.</summary>
    Write,

    /// <summary>Writes a file, and creates its directories.</summary>
    Create,

    /// <summary>Replaces the file by a Unix socket.</summary>
    Listen,

    /// <summary>Writes files in a directory that is there.</summary>
    WriteBelow,

    /// <summary>Writes files in a directory, which it creates.</summary>
    CreateBelow,
}

/// <summary>Tells whether this user could use a path, without opening or creating anything. On Windows it examines no rights.</summary>
/// <param name="dataDirectory">An agent creates this and its parents first. Empty for none.</param>
internal sealed partial class PathProbe(string dataDirectory)
{
    private const int MayEnter = 1, MayWrite = 2, MayRead = 4, NoEntry = 2, MaxNameBytes = 255;
    private const string Missing = "no such file or directory";

    /// <summary>Returns why the use would fail, with key and path. Null if it would not, or if the path is empty.</summary>
    public string? Fault(string key, string path, PathUse use)
    {
        if (path.Length == 0)
            return null;
        string named = $"{key} {GoQuote.Quote(path)}";
        try
        {
            string full = Path.GetFullPath(path);
            string? denial = Denial(full, 0);
            if (denial != Missing || use < PathUse.Write)
                return (denial ?? OfExisting(full, use)) is { } reason ? $"{named}: {reason}" : null;
            // A new file is made where its link leads.
            if (use is PathUse.Write or PathUse.Create && new FileInfo(full).LinkTarget is not null)
                (full, use) = (File.ResolveLinkTarget(full, returnFinalTarget: true)!.FullName, PathUse.Write);
            string? needed = use is PathUse.WriteBelow ? full : use is PathUse.Write or PathUse.Listen ? Path.GetDirectoryName(full) : null;
            if (needed is not null && Denial(needed, 0) == Missing && !IsMadeFirst(needed))
                return use is PathUse.WriteBelow ? $"{named}: {Missing}" : $"the directory of {named} does not exist";
            return OfNew(Path.TrimEndingDirectorySeparator(full), replacesLink: use is PathUse.Listen) is { } obstacle
                ? $"{named} cannot be created: {obstacle}"
                : null;
        }
        catch (Exception failure) when (GoFile.IsFailure(failure))
        {
            return $"{named}: {failure.Message}";
        }
    }

    private static string? OfExisting(string path, PathUse use) => (use, Directory.Exists(path)) switch
    {
        (PathUse.Exists, _) => null,
        (PathUse.ReadBelow or PathUse.WriteBelow or PathUse.CreateBelow, false) => "not a directory",
        (PathUse.ReadBelow, _) => Denial(path, MayRead | MayEnter),
        (PathUse.WriteBelow or PathUse.CreateBelow, _) => Denial(path, MayRead) ?? OfParent(path),
        (_, true) => "is a directory",
        (PathUse.Read, _) => Denial(path, MayRead),
        (PathUse.Run, _) => Denial(path, MayEnter),
        (PathUse.Listen, _) => OfParent(Path.GetDirectoryName(path)!),
        _ => Denial(path, MayWrite),
    };

    /// <summary>Goes up to the directory in which the first missing name would be created.</summary>
    private static string? OfNew(string path, bool replacesLink = false) =>
        Encoding.UTF8.GetByteCount(Path.GetFileName(path)) > MaxNameBytes ? "file name too long"
        : !replacesLink && new FileInfo(path).LinkTarget is not null ? $"the link {path} leads nowhere"
        : Path.GetDirectoryName(path) is not { } parent ? Missing
        : Denial(parent, 0) == Missing ? OfNew(parent)
        : OfParent(parent) is { } reason ? $"{parent}: {reason}"
        : null;

    /// <summary>The kernel's own file systems give root every right, but take no files.</summary>
    private static string? OfParent(string directory) => !Directory.Exists(directory) ? "not a directory"
        : Denial(directory, MayWrite | MayEnter)
            ?? (OperatingSystem.IsLinux() && new DriveInfo(directory).DriveFormat is "proc" or "sysfs" ? "it takes no files" : null);

    private static string? Denial(string path, int rights) => OperatingSystem.IsWindows() ? (Path.Exists(path) ? null : Missing)
        : Access(path, rights) == 0 ? null
        : Marshal.GetLastPInvokeError() is var error && error == NoEntry ? Missing
        : Marshal.GetPInvokeErrorMessage(error).ToLowerInvariant();

    [LibraryImport("libc", EntryPoint = "access", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Access(string path, int rights);

    private bool IsMadeFirst(string directory) => dataDirectory.Length > 0
        && (Path.GetFullPath(dataDirectory) + Path.DirectorySeparatorChar)
            .StartsWith(Path.TrimEndingDirectorySeparator(directory) + Path.DirectorySeparatorChar, StringComparison.Ordinal);
}
