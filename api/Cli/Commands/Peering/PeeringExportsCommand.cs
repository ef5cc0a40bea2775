using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Peering;

/// <summary>peering exported-services: one list of a peering (mesh 13).</summary>
internal sealed class PeeringExportsCommand : PeeringReadCommand
{
    /// <inheritdoc/>
    public override string Usage => "peering exported-services [options] -name NAME";

    /// <inheritdoc/>
    public override string Description => "Lists the services that a peer gets, one in each line.";

    /// <inheritdoc/>
    protected override string TextOf(JsonElement peering) =>
        string.Concat(NamesIn(peering).Select(static name => CliOutput.Plain(name) + "\n"));

    /// <inheritdoc/>
    protected override void WriteJson(GoJsonWriter json, JsonElement answer) => json.StringList(NamesIn(answer));

    private static string[] NamesIn(JsonElement peering) => peering.Field("StreamStatus").Strings("ExportedServices");
}
