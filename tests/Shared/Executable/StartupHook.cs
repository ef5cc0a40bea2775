using System.Runtime.InteropServices;
using Praetor.Core.Background;

/// <summary>
/// Makes a vital task fail at SIGUSR1, in a process that is started with DOTNET_STARTUP_HOOKS. The runtime demands this name, outside any
/// namespace.
/// </summary>
internal static class StartupHook
{
    private const PosixSignal SigUsr1 = (PosixSignal)10;

    /// <summary>The handle keeps the registration until the process ends.</summary>
    public static void Initialize() => GCHandle.Alloc(PosixSignalRegistration.Create(SigUsr1, static context =>
    {
        context.Cancel = true;
        Duties.OfProcess.Track("planted", Task.FromException(new InvalidOperationException("a planted fault")), isVital: true);
    }));
}
