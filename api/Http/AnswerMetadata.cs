using Praetor.Core.Json;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http;

/// <summary>Metadata of a read at the end of the body. Only a few answers have it (http-core 6.1, 9.3, 10).</summary>
internal static class AnswerMetadata
{
    /// <summary>Writes the members into the open object.</summary>
    /// <param name="json">The body.</param>
    /// <param name="index">Index of the answer; 0 is shown as 1.</param>
    /// <param name="consistencyLevel">Result of <see cref="NameOf"/>, or empty, depending on the endpoint.</param>
    /// <param name="isFiltered">Whether the caller may not read all of the answer.</param>
    public static void Write(GoJsonWriter json, long index, string consistencyLevel, bool isFiltered = false)
    {
        json.Member("Index"u8, Math.Max(index, 1));
        json.Member("LastContact"u8, 0);
        json.Member("KnownLeader"u8, true);
        json.Member("ConsistencyLevel"u8, consistencyLevel);
        json.Member("NotModified"u8, false);
        json.Member("Backend"u8, 0);
        json.Member("ResultsFilteredByACLs"u8, isFiltered);
    }

    /// <summary>Returns the name of a consistency mode in headers and bodies.</summary>
    public static string NameOf(ReadConsistency consistency) => consistency switch
    {
        ReadConsistency.Stale => "stale",
        ReadConsistency.Consistent => "consistent",
        _ => "leader",
    };
}
