using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Operator;

/// <summary>operator autopilot set-config (cli 8.17): reads, lays the given flags over, writes if nobody else has in between.</summary>
internal sealed class AutopilotSetConfigCommand : OperatorCommand
{
    /// <summary>The field that each flag sets.</summary>
    private readonly Dictionary<CliFlag, string> _fields = [];

    /// <summary>Declares the flags.</summary>
    public AutopilotSetConfigCommand()
    {
        Field("CleanupDeadServers", new BoolFlag("cleanup-dead-servers", "Whether servers that failed are removed."));
        Field("LastContactThreshold",
            new StringFlag("last-contact-threshold", "Longest time without contact to the leader for a healthy server."));
        Field("MaxTrailingLogs", new UintFlag("max-trailing-logs", "Most log entries that a healthy server may lag behind."));
        Field("MinQuorum", new UintFlag("min-quorum", "Minimum number of voters that dead server cleanup leaves."));
        Field("ServerStabilizationTime",
            new StringFlag("server-stabilization-time", "How long a new server must be healthy before it votes."));
        Field("RedundancyZoneTag", new StringFlag("redundancy-zone-tag", "Stored, but has no effect."));
        Field("DisableUpgradeMigration", new BoolFlag("disable-upgrade-migration", "Stored, but has no effect."));
        Field("UpgradeVersionTag", new StringFlag("upgrade-version-tag", "Stored, but has no effect."));
    }

    /// <inheritdoc/>
    public override string Usage => "operator autopilot set-config [options]";

    /// <inheritdoc/>
    public override string Description => """
        Changes settings of the autopilot; those that are not given stay as they are.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        using var client = Connect(call);
        var read = await client.GetAsync(new ApiQuery("/v1/operator/autopilot/configuration"), cancellation).ConfigureAwait(false);
        using var json = read.ReadJson(out _);
        if (json is null || JsonNode.Parse(read.Body) is not JsonObject settings)
            return call.Io.Fail($"Error querying Autopilot configuration: {read.Error ?? "the agent's answer is not JSON"}");
        foreach ((CliFlag flag, string field) in _fields)
        {
            if (flag.IsSet(call.Flags))
                settings[field] = ValueOf(flag, call);
        }

        var query = new ApiQuery("/v1/operator/autopilot/configuration").With("cas", json.RootElement.Text("ModifyIndex"));
        var answer = await client.PutAsync(query, Encoding.UTF8.GetBytes(settings.ToJsonString()), cancellation).ConfigureAwait(false);
        answer.Require("Error setting Autopilot configuration");
        call.Io.Out.WriteLine(answer.IsTrue ? "Configuration updated!" : "Configuration could not be atomically updated, please try again");
        return answer.IsTrue ? ExitCode.Success : ExitCode.Failure;
    }

    private void Field(string field, CliFlag flag) => _fields[Declare(flag)] = field;

    private static JsonValue? ValueOf(CliFlag flag, CliCall call) => flag switch
    {
        BoolFlag truth => JsonValue.Create(truth.Get(call.Flags)),
        UintFlag number => JsonValue.Create(number.Get(call.Flags)),
        _ => JsonValue.Create(((StringFlag)flag).Get(call.Flags)),
    };
}
