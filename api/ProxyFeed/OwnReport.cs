using Praetor.Api.Client;
using Praetor.Core.Json;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.ProxyFeed;

/// <summary>A report that this process has made. Its node is empty for the agent's own, and each content is a new object.</summary>
internal sealed record OwnReport(string Node, string Id, bool IsOfEnvoy, Func<SortedList<string, object?>> Content) : TypedRequest("PUT")
{
    private byte[]? _body;

    public override string Resource =>
        new ApiQuery((IsOfEnvoy ? EnvoyReport.Path : LiveReports.Path) + Uri.EscapeDataString(Id)).WithOptional("node", Node).ToString();

    /// <summary>Made once, because a report is compared by it before it is sent.</summary>
    public override ReadOnlyMemory<byte> Body => _body ??= CompactJson.BytesOf(json => json.Any(Content()));
}
