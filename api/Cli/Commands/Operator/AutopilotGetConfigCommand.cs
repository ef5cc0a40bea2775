using Praetor.Api.Client;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Operator;

/// <summary>operator autopilot get-config (cli 8.17).</summary>
internal sealed class AutopilotGetConfigCommand : OperatorCommand
{
    /// <inheritdoc/>
    public override string Usage => "operator autopilot get-config [options]";

    /// <inheritdoc/>
    public override string Description => """
        Prints the settings of the autopilot.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        using var client = Connect(call);
        var query = new ApiQuery("/v1/operator/autopilot/configuration").WithFlag("stale", Client.IsStale(call.Flags));
        var answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
        using var json = answer.RequireJson("Error querying Autopilot configuration");
        foreach (string name in new[] { "CleanupDeadServers", "LastContactThreshold", "MaxTrailingLogs", "MinQuorum", "ServerStabilizationTime" })
            call.Io.Out.WriteLine($"{name} = {json.RootElement.Text(name)}");
        call.Io.Out.WriteLine($"RedundancyZoneTag = {GoQuote.Quote(json.RootElement.Text("RedundancyZoneTag"))}");
        call.Io.Out.WriteLine($"DisableUpgradeMigration = {json.RootElement.Text("DisableUpgradeMigration")}");
        call.Io.Out.WriteLine($"UpgradeVersionTag = {GoQuote.Quote(json.RootElement.Text("UpgradeVersionTag"))}");
        return ExitCode.Success;
    }
}
