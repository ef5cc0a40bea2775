using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Peering;

/// <summary>peering delete (mesh 13).</summary>
internal sealed class PeeringDeleteCommand() : PeeringCommand(hasFormat: false)
{
    /// <inheritdoc/>
    public override string Usage => "peering delete [options] -name NAME";

    /// <inheritdoc/>
    public override string Description => "Deletes a peering. What was imported is removed in the background, on both sides.";

    /// <inheritdoc/>
    protected override async Task<int> RunAsync(CliCall call, ConsulClient client, string name, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.DeleteAsync(QueryOf(name), cancellation).ConfigureAwait(false);
        return call.Confirm(answer, $"Error deleting peering for {name}",
            $"Successfully submitted peering connection, {name}, for deletion");
    }
}
