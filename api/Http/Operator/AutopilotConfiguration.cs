using System.Globalization;
using Praetor.Api.Shapes;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Autopilot;

namespace Praetor.Api.Http.Operator;

/// <summary>The autopilot's settings: <c>/v1/operator/autopilot/configuration</c> (http-core 10). Thread-safe.</summary>
internal static partial class AutopilotConfiguration
{
    private const int MaxBodyBytes = 64 * 1024;

    public static async ValueTask GetAsync(ApiRequest request)
    {
        StateRoot root = await request.ReadStateAsync().ConfigureAwait(false);
        if (root.Autopilot is not { } config)
        {
            await request.RespondErrorAsync(500, "autopilot config not initialized yet").ConfigureAwait(false);
            return;
        }

        AutopilotJson.Write(request.BeginJson(), config);
        await request.RespondJsonAsync().ConfigureAwait(false);
    }

    /// <summary>Omitted fields take the defaults, not what is in force.</summary>
    public static async ValueTask PutAsync(ApiRequest request)
    {
        (bool isRead, AutopilotConfig wanted) =
            await JsonBody.DecodeAsync(request, "Error parsing autopilot config", Read, MaxBodyBytes).ConfigureAwait(false);
        if (!isRead)
            return;
        long? condition = null;
        if (request.Query.TryGet("cas", out string? cas))
        {
            if (!ulong.TryParse(cas, NumberStyles.None, CultureInfo.InvariantCulture, out ulong expected))
            {
                await request.RespondErrorAsync(400, $"Error parsing cas value: strconv.ParseUint: parsing {GoQuote.Quote(cas)}: invalid syntax").ConfigureAwait(false);
                return;
            }

            condition = (long)Math.Min(expected, long.MaxValue);
        }

        CommandResult result = await request.Services.Runtime.ProposeAsync(request.Authorized(new SetAutopilot(wanted, condition)), CancellationToken.None).ConfigureAwait(false);
        await request.RespondBoolAsync(result.Outcome == CommandOutcome.Applied).ConfigureAwait(false);
    }

    public static AutopilotConfig Read(ReadOnlySpan<byte> body)
    {
        var json = new GoJsonReader(body);
        return ReadConfig(ref json, new AutopilotConfig());
    }

    [Mapping]
    private static partial AutopilotConfig ReadConfig(ref GoJsonReader json, AutopilotConfig given);

    private static void OtherOfConfig(ref GoJsonReader json) => json.SkipValue();

    // A null clears these three, also after a value.
    private static string RedundancyZoneTagOfConfig(ref GoJsonReader json) => json.ReadString();

    private static bool DisableUpgradeMigrationOfConfig(ref GoJsonReader json) => json.ReadBool();

    private static string UpgradeVersionTagOfConfig(ref GoJsonReader json) => json.ReadString();
}
