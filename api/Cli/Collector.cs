using System.Runtime.InteropServices;

namespace Praetor.Api.Cli;

/// <summary>
/// Settings of the garbage collector. They are read before any managed code runs, so the process starts anew with them, under the same id
/// and name. The user's own values stay.
/// </summary>
internal static partial class Collector
{
    private const string ServerVariable = "DOTNET_gcServer";

    /// <summary>Means 1, and tells this choice from the user's.</summary>
    private const string Chosen = "0001";

    /// <summary>AT_BASE and AT_EXECFN of getauxval(3).</summary>
    private const nuint LoaderAddress = 7, StartedPath = 31;

    /// <summary>
    /// Garbage grows with the processor's cache, to 16 MB or more. That suits an agent, but is most of a proxy's heap, which gets 2 MB.
    /// </summary>
    public static void ChooseForProxy() => StartAnew("DOTNET_GCgen0size", "200000");

    /// <summary>Gives a server on a large machine the collector that uses all cores (bench/README.md).</summary>
    /// <param name="paths">The configuration, which must bear a second reading: a pipe does not.</param>
    /// <param name="isServer">Reads it.</param>
    public static void ChooseForAgent(IEnumerable<string> paths, Func<bool> isServer)
    {
        // Scripts of checks and watches must not inherit it.
        if (Environment.GetEnvironmentVariable(ServerVariable) == Chosen)
            Environment.SetEnvironmentVariable(ServerVariable, null);
        else if (Environment.ProcessorCount >= 8 && GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >= 4L << 30
            && paths.Where(static path => path.Length > 0).Select(Path.GetFullPath).All(IsOnDisk) && isServer())
            StartAnew(ServerVariable, Chosen);
    }

    private static bool IsOnDisk(string path) => Directory.Exists(path)
        || (File.Exists(path) && (File.ResolveLinkTarget(path, true) ?? new FileInfo(path)) is FileInfo { Exists: true, Length: > 0 });

    /// <summary>Returns only if the variable is set already, or cannot be set. Call it before anything is written.</summary>
    private static void StartAnew(string variable, string value)
    {
        const string CommandLine = "/proc/self/cmdline";
        // Without an address, the loader itself was started, and path and arguments may not belong together.
        if (!OperatingSystem.IsLinux() || Environment.GetEnvironmentVariable(variable) is not null || !File.Exists(CommandLine)
            || AuxiliaryValue(LoaderAddress) == 0)
        {
            return;
        }

        string?[] arguments = [.. File.ReadAllText(CommandLine).Split('\0').SkipLast(1), null];
        if (SetVariable(variable, value, overwrites: 1) == 0)
            _ = Exec(AuxiliaryValue(StartedPath), arguments);
    }

    [LibraryImport("libc", EntryPoint = "getauxval")]
    private static partial nuint AuxiliaryValue(nuint type);

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrites);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Exec(nuint path, string?[] arguments);
}
