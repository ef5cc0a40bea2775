using Praetor.Api.Cli;
using Praetor.Api.Cli.Agent;
using Praetor.Api.Hosting.Handover;
using Praetor.Core;

if (args is [SocketKeeper.Argument, string time] && await SocketKeeper.RunAsync(time).ConfigureAwait(false))
    return 0;
var io = CliIo.OfProcess(OperatingSystem.IsWindows() && args is ["agent", ..] ? WindowsService.Begin() : null);
OpenSsl.Guard(args, io.Error);
// An agent replaces this with its log.
BackgroundTasks.Report = failure =>
{
    io.Error.WriteLine($"Error in the background ({failure.Name}): {failure.Cause}");
    if (failure.IsFatal)
        Environment.Exit(ExitCode.Failure);
};
SocketThreads.Choose(io.ProgramName, args);
int code = await CliApp.RunAsync(args, ConsulCommands.Tree(), io, CancellationToken.None).ConfigureAwait(false);
if (OperatingSystem.IsWindows())
    WindowsService.End(code);
return code;
