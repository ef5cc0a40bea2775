using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;

namespace Praetor.Api.Shapes;

/// <summary>Who changed something, and when, in the answers that Consul does not have.</summary>
internal static class WriterJson
{
    /// <summary>Adds the members <c>Time</c> and <c>By</c>, the accessor of the token, as far as they are known.</summary>
    public static void Write(GoJsonWriter json, Writer writer)
    {
        if (!writer.IsKnown)
            return;
        json.Member("Time"u8, GoTime.Format(writer.Time));
        if (writer.AccessorId.Length > 0)
            json.Member("By"u8, writer.AccessorId);
    }
}
