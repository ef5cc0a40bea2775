using Praetor.Api.Cli;

// A process that only forwards bytes does so on the threads that wait for its sockets. An agent must not: bench/README.md has both measurements.
const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";
if (args is ["connect", "proxy", ..] && Environment.GetEnvironmentVariable(InlineCompletions) is null)
    Environment.SetEnvironmentVariable(InlineCompletions, "1");

return await CliApp.RunAsync(args, ConsulCommands.Tree(), CliIo.OfProcess(), CancellationToken.None).ConfigureAwait(false);
