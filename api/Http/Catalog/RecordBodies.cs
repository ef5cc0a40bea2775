using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Catalog;

/// <summary>
/// The records that several bodies hold (http-agent 2.9, 5.2), not yet defaulted; null if the value is null. Names match in any case.
/// Unknown fields are refused, except in a check's definition. No state.
/// </summary>
internal static partial class RecordBodies
{
    [Mapping]
    public static partial NodeRecord? ReadNode(ref GoJsonReader json);

    [Mapping]
    public static partial CheckRecord? ReadCheck(ref GoJsonReader json);

    [Mapping]
    public static partial ServiceProxy? ReadProxy(ref GoJsonReader json);

    [Mapping]
    public static partial ServiceWeights? ReadWeights(ref GoJsonReader json);

    [Mapping]
    public static partial Locality? ReadLocality(ref GoJsonReader json);

    [Mapping]
    public static partial ServicePort? ReadPort(ref GoJsonReader json);

    [Mapping]
    public static partial ServiceAddress? ReadAddress(ref GoJsonReader json);

    [Mapping]
    private static partial ServiceUpstream? ReadUpstream(ref GoJsonReader json);

    [Mapping]
    private static partial CheckDefinitionRecord? ReadDefinition(ref GoJsonReader json);

    private static void OtherOfUpstream(ref GoJsonReader json, string name)
    {
        // Answers have it, and clients send them back.
        if (name is not ("centrallyconfigured" or "centrally_configured"))
            json.UnknownField();
        json.SkipValue();
    }

    private static void OtherOfDefinition(ref GoJsonReader json) => json.SkipValue();

    private static long IntervalNsOfDefinition(ref GoJsonReader json, string name, long current) => ReadSpanOf(ref json, name, current);

    private static long TimeoutNsOfDefinition(ref GoJsonReader json, string name, long current) => ReadSpanOf(ref json, name, current);

    private static long DeregisterCriticalServiceAfterNsOfDefinition(ref GoJsonReader json, string name, long current) =>
        ReadSpanOf(ref json, name, current);

    /// <summary>
    /// These durations have two names, and a client may send 0 under the one that it does not use. The second name counts only with a
    /// positive duration, and any other value there is ignored.
    /// </summary>
    private static long ReadSpanOf(ref GoJsonReader json, string name, long current)
    {
        if (!name.EndsWith("duration", StringComparison.Ordinal))
            return json.ReadDurationNs(current) is not 0 and var read ? read : current;
        if (json.NextKind() == GoJsonKind.String)
            return GoDuration.TryParse(json.ReadString(), out long parsed, out _) && parsed > 0 ? parsed : current;
        return json.ReadDurationNs(current) is > 0 and var positive ? positive : current;
    }
}
