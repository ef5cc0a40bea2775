using System.Runtime.InteropServices;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Cli.Commands.Catalog;

/// <summary>Reads the node of a sync that has no agent, over the HTTP API.</summary>
internal sealed class SyncedNodeReader(DatacenterCall ask, string node)
{
    /// <summary>A <see cref="NodeReader"/>.</summary>
    public async ValueTask<NodeReading> ReadAsync(bool isWhole, CancellationToken cancellation)
    {
        DatacenterAnswer services = await AskAsync("catalog/node-services", "ID"), checks = await AskAsync("health/node", "CheckID");
        (JsonElement listed, JsonElement checkList) = (services.Json(), checks.Json());
        NodeView? view = listed.Field("Node") is not { ValueKind: JsonValueKind.Object } found ? null
            : new(NodeOf(found), [.. listed.Field("Services").Elements().Select(ServiceOf)], [.. checkList.Elements().Select(CheckOf)]);
        return new NodeReading(Math.Max(1, services.Index + checks.Index), view);

        ValueTask<DatacenterAnswer> AskAsync(string route, string id)
        {
            ApiQuery query = new ApiQuery($"/v1/{route}/{node}").WithOptional("filter", isWhole ? "" : $"{id} == \"\"");
            return ask(new("GET", query.ToString()), cancellation);
        }
    }

    private static NodeRecord NodeOf(JsonElement item)
    {
        var json = new GoJsonReader(JsonMarshal.GetRawUtf8Value(item));
        return RecordBodies.ReadNode(ref json)!;
    }

    private static ServiceRecord ServiceOf(JsonElement item)
    {
        var json = new GoJsonReader(JsonMarshal.GetRawUtf8Value(item));
        var body = new RegisterBody();
        CatalogBodies.ReadService(ref json, body);
        return body.ServiceOn("");
    }

    private static CheckRecord CheckOf(JsonElement item) => new()
    {
        CheckId = item.Text("CheckID"),
        ServiceId = item.Text("ServiceID"),
        Type = item.Text("Type"),
        Status = item.Text("Status"),
    };
}
