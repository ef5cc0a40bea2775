using Praetor.Api.Client;
using Praetor.Core.Json;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.MeshTopics;

/// <summary>A report that this process has made. Its node is empty for the agent's own, and each content is a new object.</summary>
internal sealed record OwnReport(string Node, string Id, bool IsOfEnvoy, Func<SortedList<string, object?>> Content) : TypedRequest("PUT")
{
    /// <summary>For a built-in proxy. Its id follows.</summary>
    public const string Path = "/v1/internal/mesh/report/";

    /// <summary>For an Envoy. Its id follows.</summary>
    public const string EnvoyPath = "/v1/internal/mesh/envoy/";

    private byte[]? _body;

    public override string Resource =>
        new ApiQuery((IsOfEnvoy ? EnvoyPath : Path) + Uri.EscapeDataString(Id)).WithOptional("node", Node).ToString();

    /// <summary>Made once, because a report is compared by it before it is sent.</summary>
    public override ReadOnlyMemory<byte> Body => _body ??= CompactJson.BytesOf(json => json.Any(Content()));
}
