using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Autopilot;

namespace Praetor.Api.Shapes;

/// <summary>The autopilot's settings as clients see them (http-core 10).</summary>
internal static partial class AutopilotJson
{
    [Mapping]
    public static partial void Write(GoJsonWriter json, AutopilotConfig config);
}
