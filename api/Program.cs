using Praetor.Api.Cli;

var io = CliIo.OfProcess();
SocketThreads.Choose(io.ProgramName, args);
return await CliApp.RunAsync(args, ConsulCommands.Tree(), io, CancellationToken.None).ConfigureAwait(false);
