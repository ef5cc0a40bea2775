using System.Runtime.CompilerServices;

namespace Praetor.Tests.Support;

/// <summary>The checkout that the tests were built from, and its program.</summary>
internal static class Repository
{
    public static readonly string[] Rooms = ["api", "bench", "engine", "load", "tests", "transport"];

    /// <summary>The executable under test: the one that PRAETOR_BINARY names, such as the native binary, or that of this build.</summary>
    public static string Program { get; } = Environment.GetEnvironmentVariable("PRAETOR_BINARY") is { Length: > 0 } named
        ? named
        : Path.Combine(AppContext.BaseDirectory, "praetor");

    public static string Top() => Path.GetFullPath("../../..", Path.GetDirectoryName(ThisFile())!);

    /// <summary>Makes a path from the top of the repository absolute.</summary>
    public static string PathOf(string path) => Path.Combine(Top(), path);

    /// <summary>All files of the repository with such names, those of the top level included.</summary>
    public static IEnumerable<string> Files(string pattern) => Directory.EnumerateFiles(Top(), pattern).Concat(Files(pattern, Rooms));

    public static IEnumerable<string> Files(string pattern, string[] folders) =>
        folders.SelectMany(folder => Directory.EnumerateFiles(PathOf(folder), pattern, SearchOption.AllDirectories))
            .Where(path => !path.Contains("/obj/", StringComparison.Ordinal) && !path.Contains("/bin/", StringComparison.Ordinal));

    private static string ThisFile([CallerFilePath] string path = "") => path;
}
