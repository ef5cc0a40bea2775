using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Sessions;

namespace Praetor.Api.Shapes;

/// <summary>A session as clients see it (http-core 7).</summary>
internal static partial class SessionJson
{
    [Mapping(Except = "TTLNs")]
    public static partial void Write(GoJsonWriter json, SessionRecord session);

    private static void BehaviorOfWrite(GoJsonWriter json, SessionRecord session) =>
        json.Member("Behavior"u8, session.Behavior == SessionBehavior.Delete ? "delete" : "release");
}
