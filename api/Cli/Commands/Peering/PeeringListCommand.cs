using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Peering;

/// <summary>peering list (mesh 13).</summary>
internal sealed class PeeringListCommand() : PeeringCommand(hasName: false)
{
    /// <inheritdoc/>
    public override string Usage => "peering list [options]";

    /// <inheritdoc/>
    public override string Description => "Lists all peerings with their states.";

    /// <inheritdoc/>
    protected override async Task<int> RunAsync(CliCall call, ConsulClient client, string name, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync(new ApiQuery("/v1/peerings"), cancellation).ConfigureAwait(false);
        return Print(call, answer, "Error listing peerings", static all => !all.Elements().Any() ? "There are no peering connections.\n"
            : ColumnTable.Format([["Name", "State", "Imported Svcs", "Exported Svcs", "Meta"], .. all.Elements().Select(RowOf)]));
    }

    private static string[] RowOf(JsonElement peering) =>
        [peering.Text("Name"), peering.Text("State"), CountOf(peering, "ImportedServices"), CountOf(peering, "ExportedServices"), string.Join(',', MetaOf(peering))];
}
