using System.Runtime.InteropServices;
using Praetor.Core;

namespace Praetor.Api.Cli;

/// <summary>
/// The collector lets garbage grow with the processor's cache, to 16 MB or more. That suits an agent, but it is most of the heap of a
/// proxy. The setting is read before any managed code runs, so the process starts anew with it, under the same id and name.
/// </summary>
internal static partial class YoungHeap
{
    private const string Variable = "DOTNET_GCgen0size";

    /// <summary>2 MB, in hexadecimal.</summary>
    private const string Size = "200000";

    /// <summary>AT_BASE and AT_EXECFN of getauxval(3).</summary>
    private const nuint LoaderAddress = 7, StartedPath = 31;

    /// <summary>True if that garbage would take the room which a full heap leaves for reads. Long arrays would then fail.</summary>
    public static bool CrowdsHeap => HostShape.Current.ReadBytes < 20 << 20;

    /// <summary>Returns only if the size is set already, or cannot be set. Call it before anything is read or written.</summary>
    public static void Shrink()
    {
        const string CommandLine = "/proc/self/cmdline";
        // Without an address, the loader itself was started, and path and arguments may not belong together.
        if (!OperatingSystem.IsLinux() || Environment.GetEnvironmentVariable(Variable) is not null || !File.Exists(CommandLine)
            || AuxiliaryValue(LoaderAddress) == 0)
        {
            return;
        }

        string?[] arguments = [.. File.ReadAllText(CommandLine).Split('\0').SkipLast(1), null];
        if (SetVariable(Variable, Size, overwrites: 1) == 0)
            _ = Exec(AuxiliaryValue(StartedPath), arguments);
    }

    [LibraryImport("libc", EntryPoint = "getauxval")]
    private static partial nuint AuxiliaryValue(nuint type);

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrites);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Exec(nuint path, string?[] arguments);
}
