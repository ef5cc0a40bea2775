using System.Runtime.InteropServices;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Checks.Probes;

/// <summary>Asks the service manager of Windows for the state of a service (http-agent 3).</summary>
internal sealed partial class OsServiceProbe(CheckSpec spec) : ICheckProbe
{
    private const int Stopped = 1;
    private const int Running = 4;
    private const int Paused = 7;
    private const int ConnectRight = 1;
    private const int QueryRight = 4;

    /// <summary>SERVICE_STATUS has seven words. The second is the state.</summary>
    private const int StatusWords = 7;

    private static readonly string[] s_states =
        ["Stopped", "StartPending", "StopPending", "Running", "ContinuePending", "PausePending", "Paused"];

    private Task<CheckResult>? _asking;

    public TimeSpan Timeout { get; } = ProbeTimeout.Of(spec, ProbeTimeout.Script);

    public async ValueTask<CheckResult> RunAsync(CancellationToken deadline)
    {
        // The call blocks and cannot be cancelled. A manager that hangs must cost one thread, not one for each run.
        if (_asking is not { IsCompleted: false })
            _asking = Task.Factory.StartNew(Ask, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            return await _asking.WaitAsync(deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return CheckResult.Critical($"Timed out ({GoDuration.Format(GoDuration.FromTimeSpan(Timeout))}) running check");
        }
    }

    /// <summary>What a state means, by its number in Windows.</summary>
    internal static CheckResult ResultOf(string service, int state) => state switch
    {
        Running => CheckResult.Passing($"Service \"{service}\" is healthy"),
        Stopped or Paused => CheckResult.Critical($"service status: {s_states[state - 1]} - OS Service unhealthy"),
        _ => new CheckResult(CheckStatus.Warning, $"service status: {s_states.ElementAtOrDefault(state - 1) ?? "Unknown"}"),
    };

    private static CheckResult Failed(string step) => new(CheckStatus.Warning, $"{step}: {Marshal.GetLastPInvokeErrorMessage()}");

    private CheckResult Ask()
    {
        nint manager = OpenSCManagerW(0, 0, ConnectRight);
        if (manager == 0)
            return Failed("error connecting to service manager");
        nint service = OpenServiceW(manager, spec.OsService, QueryRight);
        Span<int> status = stackalloc int[StatusWords];
        CheckResult result = service == 0 ? Failed("error accessing service")
            : QueryServiceStatus(service, status) == 0 ? Failed("error querying service status")
            : ResultOf(spec.OsService, status[1]);
        if (service != 0)
            _ = CloseServiceHandle(service);
        _ = CloseServiceHandle(manager);
        return result;
    }

    [LibraryImport("advapi32", SetLastError = true)]
    private static partial nint OpenSCManagerW(nint machine, nint database, int rights);

    [LibraryImport("advapi32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial nint OpenServiceW(nint manager, string name, int rights);

    [LibraryImport("advapi32", SetLastError = true)]
    private static partial int QueryServiceStatus(nint service, Span<int> status);

    [LibraryImport("advapi32")]
    private static partial int CloseServiceHandle(nint handle);
}
