using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Cluster;

/// <summary>reload (cli 8.18).</summary>
internal sealed class ReloadCommand() : ClientCommand(ClientFlagGroups.Client)
{
    /// <inheritdoc/>
    public override string Usage => "reload";

    /// <inheritdoc/>
    public override string Description => """
        Makes the agent read its configuration again. Not everything can be changed that way.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        using var client = Connect(call);
        var answer = await client.PutAsync(new ApiQuery("/v1/agent/reload"), null, cancellation).ConfigureAwait(false);
        return call.Confirm(answer, "Error reloading", "Configuration reload triggered");
    }
}
