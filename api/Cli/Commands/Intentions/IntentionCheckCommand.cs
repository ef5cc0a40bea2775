using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Intentions;

/// <summary>intention check (mesh 13). Its exit codes differ from those of other commands: 1 means that the call is denied, 2 is an error.</summary>
internal sealed class IntentionCheckCommand() : ClientCommand(ClientFlagGroups.Server | ClientFlagGroups.Namespace)
{
    /// <inheritdoc/>
    public override string Usage => "intention check [options] SRC DST";

    /// <inheritdoc/>
    public override string Description => """
        Tells whether a service may open connections to another one.
        The exit code is 0 if it may, 1 if it may not, and 2 after an error.

            $ consul intention check web db
        """;

    /// <inheritdoc/>
    public override int FailureCode => ExitCode.Special;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (call.Arguments is not [var source, var destination])
            throw new CliFailure("Error: command requires exactly two arguments: src and dst");
        using ConsulClient client = Connect(call);
        ApiQuery query = new ApiQuery($"{IntentionCommands.Path}/check").With("source", source).With("destination", destination).WithFlag("stale", Client.IsStale(call.Flags));
        ApiAnswer answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
        using var json = answer.RequireJson("Error checking the connection");
        bool isAllowed = json.RootElement.Text("Allowed") == "true";
        call.Io.Out.WriteLine(isAllowed ? "Allowed" : "Denied");
        return isAllowed ? ExitCode.Success : ExitCode.Failure;
    }
}
