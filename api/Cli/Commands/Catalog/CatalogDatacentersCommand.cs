using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Catalog;

/// <summary>catalog datacenters (cli 8.1).</summary>
internal sealed class CatalogDatacentersCommand() : ClientCommand(ClientFlagGroups.Server)
{
    /// <inheritdoc/>
    public override string Usage => "catalog datacenters [options]";

    /// <inheritdoc/>
    public override string Description => """
        Prints the names of all known datacenters.

            $ consul catalog datacenters
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.RequireAtMost(0);
        using var client = Connect(call);
        var answer = await client.GetAsync(new ApiQuery("/v1/catalog/datacenters"), cancellation).ConfigureAwait(false);
        using var json = answer.RequireJson("Error listing datacenters");
        foreach (var name in json.RootElement.Elements())
            call.Io.Out.WriteLine(CliOutput.Plain(name.AsText()));
        return ExitCode.Success;
    }
}
