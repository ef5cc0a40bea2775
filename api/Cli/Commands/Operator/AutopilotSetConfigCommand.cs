using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Operator;

/// <summary>operator autopilot set-config (cli 8.17): reads, lays the given flags over, writes if nobody else has in between.</summary>
internal sealed class AutopilotSetConfigCommand : OperatorCommand
{
    private const string OnlyStored = "Stored, but has no effect.";

    private readonly (string Field, CliFlag Flag, Func<CliCall, JsonNode?> Value)[] _settings;

    /// <summary>Declares the flags.</summary>
    public AutopilotSetConfigCommand() => _settings =
    [
        Bool("CleanupDeadServers", "cleanup-dead-servers", "Whether servers that failed are removed."),
        Text("LastContactThreshold", "last-contact-threshold", "Longest time without contact to the leader for a healthy server."),
        Number("MaxTrailingLogs", "max-trailing-logs", "Most log entries that a healthy server may lag behind."),
        Number("MinQuorum", "min-quorum", "Minimum number of voters that dead server cleanup leaves."),
        Text("ServerStabilizationTime", "server-stabilization-time", "How long a new server must be healthy before it votes."),
        Text("RedundancyZoneTag", "redundancy-zone-tag", OnlyStored),
        Bool("DisableUpgradeMigration", "disable-upgrade-migration", OnlyStored),
        Text("UpgradeVersionTag", "upgrade-version-tag", OnlyStored),
    ];

    /// <inheritdoc/>
    public override string Usage => "operator autopilot set-config [options]";

    /// <inheritdoc/>
    public override string Description => """
        Changes settings of the autopilot; those that are not given stay as they are.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        using var client = Connect(call);
        var read = await client.GetAsync(new ApiQuery("/v1/operator/autopilot/configuration"), cancellation).ConfigureAwait(false);
        using var json = read.ReadJson(out _);
        if (json is null || JsonNode.Parse(read.Body) is not JsonObject settings)
            return call.Io.Fail($"Error querying Autopilot configuration: {read.Error ?? "the agent's answer is not JSON"}");
        foreach ((string field, CliFlag flag, Func<CliCall, JsonNode?> value) in _settings)
        {
            bool isOnlyStored = field is "RedundancyZoneTag" or "DisableUpgradeMigration" or "UpgradeVersionTag";
            call.NoEffect(isOnlyStored, ", although it is stored", flag);
            if (flag.IsSet(call.Flags))
                settings[field] = value(call);
        }

        var query = new ApiQuery("/v1/operator/autopilot/configuration").With("cas", json.RootElement.Text("ModifyIndex"));
        var answer = await client.PutAsync(query, Encoding.UTF8.GetBytes(settings.ToJsonString()), cancellation).ConfigureAwait(false);
        answer.Require("Error setting Autopilot configuration");
        call.Io.Out.WriteLine(answer.IsTrue ? "Configuration updated!" : "Configuration could not be atomically updated, please try again");
        return answer.IsTrue ? ExitCode.Success : ExitCode.Failure;
    }

    private (string, CliFlag, Func<CliCall, JsonNode?>) Bool(string field, string name, string help)
    {
        var flag = Declare(new BoolFlag(name, help));
        return (field, flag, call => JsonValue.Create(flag.Get(call.Flags)));
    }

    private (string, CliFlag, Func<CliCall, JsonNode?>) Text(string field, string name, string help)
    {
        var flag = Declare(new StringFlag(name, help));
        return (field, flag, call => JsonValue.Create(flag.Get(call.Flags)));
    }

    private (string, CliFlag, Func<CliCall, JsonNode?>) Number(string field, string name, string help)
    {
        var flag = Declare(new UintFlag(name, help));
        return (field, flag, call => JsonValue.Create(flag.Get(call.Flags)));
    }
}
