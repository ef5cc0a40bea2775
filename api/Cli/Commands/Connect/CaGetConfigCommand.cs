using Praetor.Api.Cli.Commands.Acl;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>connect ca get-config (mesh 7.3).</summary>
internal sealed class CaGetConfigCommand() : ClientCommand(ClientFlagGroups.Client | ClientFlagGroups.Server)
{
    private static readonly string[] s_fields = ["Provider", "Config", "State", "ForceWithoutCrossSigning", "CreateIndex", "ModifyIndex"];

    /// <inheritdoc/>
    public override string Usage => "connect ca get-config [options]";

    /// <inheritdoc/>
    public override string Description => """
        Prints the settings of the certificate authority.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        using var client = Connect(call);
        var query = new ApiQuery("/v1/connect/ca/configuration").WithFlag("stale", Client.IsStale(call.Flags));
        var answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
        using var json = answer.RequireJson("Error querying CA configuration");
        call.Io.Out.WriteExactLine(IndentedJson.Format(CompactJson.ObjectOf(writer =>
        {
            foreach (string name in s_fields)
            {
                writer.Name(name);
                writer.Copy(json.RootElement.Field(name));
            }
        }), "\t"));
        return ExitCode.Success;
    }
}
