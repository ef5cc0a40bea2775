using Praetor.Api.Cli;
using Praetor.Api.Cli.Agent;
using Praetor.Api.Hosting.Handover;
using Praetor.Api.Hosting.Shortages;
using Praetor.Core.Background;
using Praetor.Runtime.Processes;

if (args is ["agent", ..])
    ShortageWatch.Begin();
if (args is [SocketKeeper.Argument, string time] && await SocketKeeper.RunAsync(time).ConfigureAwait(false))
    return 0;
if (OperatingSystem.IsLinux() && args is [TiedProcess.Argument, string parent, string withheld, _, ..])
    return CliIo.OfProcess().Fail($"==> {TiedProcess.Become(parent, withheld, args[3..])}");
if (args is ["connect", "proxy", ..] || (args is ["agent", ..] && YoungHeap.CrowdsHeap))
    YoungHeap.Shrink();
// A reload may be sent as soon as the process exists, and reading the configuration takes a while.
if (args is ["agent", ..])
    ProcessSignals.SurviveHangUp();
var io = CliIo.OfProcess(OperatingSystem.IsWindows() && args is ["agent", ..] ? WindowsService.Begin() : null);
OpenSsl.Guard(args, io.Error);
// An agent or a proxy replaces this with its log.
Duties.ProcessReceiver = failure =>
{
    io.Error.WriteLine($"Error in the background ({failure.Name}): {failure.Cause}");
    if (failure.Outcome == DutyOutcome.Fatal)
        Environment.Exit(ExitCode.Failure);
};
int code = await CliApp.RunAsync(args, ConsulCommands.Tree(), io, CancellationToken.None).ConfigureAwait(false);
if (OperatingSystem.IsWindows())
    WindowsService.End(code);
return code;
