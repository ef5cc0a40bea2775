using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.PreparedQueries;

namespace Praetor.Api.Shapes;

/// <summary>A prepared query as clients see it (http-core 9).</summary>
internal static partial class QueryJson
{
    /// <summary>Stands for a token that the reader may not see (acl 7).</summary>
    public const string HiddenToken = "<hidden>";

    /// <summary>Writes a definition as a caller sees it.</summary>
    /// <param name="json">Where to.</param>
    /// <param name="query">The definition.</param>
    /// <param name="viewer">Who reads it; null for somebody with all rights.</param>
    [Mapping]
    public static partial void Write(GoJsonWriter json, PreparedQuery query, Visibility? viewer = null);

    public static void WriteDns(GoJsonWriter json, PreparedQuery query)
    {
        json.BeginObject();
        json.Member("TTL"u8, query.DnsTtl);
        json.EndObject();
    }

    private static void TokenOfWrite(GoJsonWriter json, PreparedQuery query, Visibility? viewer) =>
        json.Member("Token"u8, query.Token.Length > 0 && viewer?.Rights.AclWrite == false ? HiddenToken : query.Token);
}
