using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Intentions;

/// <summary>intention delete (mesh 13).</summary>
internal sealed class IntentionDeleteCommand() : ClientCommand(ClientFlagGroups.Server | ClientFlagGroups.Namespace)
{
    /// <inheritdoc/>
    public override string Usage => "intention delete [options] SRC DST|ID";

    /// <inheritdoc/>
    public override string Description => """
        Deletes an intention.

            $ consul intention delete web db
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (IntentionCommands.Query(call.Arguments) is not { } query)
            return call.Io.Fail("command requires exactly 1 or 2 arguments");
        using ConsulClient client = Connect(call);
        ApiAnswer answer = await client.DeleteAsync(query, cancellation).ConfigureAwait(false);
        return call.Confirm(answer, "Error deleting the intention", "Intention deleted.");
    }
}
