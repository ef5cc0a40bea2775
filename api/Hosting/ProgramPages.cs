using System.Globalization;
using System.Runtime.InteropServices;

namespace Praetor.Api.Hosting;

/// <summary>
/// Unmaps the pages that are unchanged copies of the executable and of OpenSSL. Most were needed once: the packed type data, the code of
/// the start, the unwind tables for a collection. They stay in the kernel's page cache, from which the next use maps them again without
/// reading the disk. This lowers the resident size, not the memory that the process owns. Only Linux supports it.
/// </summary>
internal static partial class ProgramPages
{
    private const int DontNeed = 4;

    /// <summary>Takes about a millisecond.</summary>
    public static void Release()
    {
        if (!OperatingSystem.IsLinux() || Environment.ProcessPath is not { } program)
            return;
        try
        {
            foreach (Mapping mapping in Unchanged(File.ReadLines("/proc/self/smaps"), program))
                _ = Advise(mapping.Start, mapping.Bytes, DontNeed);
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            // Without /proc the pages stay.
        }
    }

    /// <summary>
    /// Finds the mappings that can be read from their file again. Being read-only is not enough: the loader and the runtime write to some
    /// pages before they protect them, and such a page counts as anonymous, or as swapped.
    /// </summary>
    /// <param name="smaps">The lines of /proc/PID/smaps.</param>
    /// <param name="program">Path of the executable.</param>
    internal static List<Mapping> Unchanged(IEnumerable<string> smaps, string program)
    {
        List<Mapping> found = [];
        Mapping? candidate = null;
        int proofs = 0;
        foreach (string line in smaps)
        {
            if (line.Length > 0 && char.IsAsciiHexDigitLower(line[0]))
                (candidate, proofs) = (ReadOnlyPart(line, program), 0);
            else if (candidate is not null && IsProof(line) && ++proofs == 3)
                found.Add(candidate);
        }

        return found;
    }

    /// <summary>A system that only imitates smaps reports zero for all three figures.</summary>
    private static bool IsProof(string line) =>
        line.StartsWith("Rss:", StringComparison.Ordinal) ? !IsZero(line)
        : (line.StartsWith("Anonymous:", StringComparison.Ordinal) || line.StartsWith("Swap:", StringComparison.Ordinal)) && IsZero(line);

    private static bool IsZero(string line) => line.EndsWith(" 0 kB", StringComparison.Ordinal);

    /// <summary>Only files that are never unloaded qualify: the addresses of another might be in new use by the time of the call.</summary>
    private static Mapping? ReadOnlyPart(string head, string program)
    {
        if (head.Split(' ', 6, StringSplitOptions.RemoveEmptyEntries) is not [var range, "r--p" or "r-xp", _, _, _, var path]
            || (path != program && !Path.GetFileName(path).StartsWith("libcrypto.so", StringComparison.Ordinal)))
        {
            return null;
        }

        int dash = range.IndexOf('-', StringComparison.Ordinal);
        nuint start = nuint.Parse(range.AsSpan(0, dash), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return new Mapping(start, nuint.Parse(range.AsSpan(dash + 1), NumberStyles.HexNumber, CultureInfo.InvariantCulture) - start);
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint start, nuint bytes, int advice);

    /// <summary>A range of addresses.</summary>
    internal sealed record Mapping(nuint Start, nuint Bytes);
}
