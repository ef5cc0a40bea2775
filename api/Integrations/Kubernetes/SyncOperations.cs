using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>The writes of the sync as operations of a transaction (http-core 6.3).</summary>
internal static class SyncOperations
{
    /// <summary>The lock guards it, and not an index: a node that was imported from Consul may have none.</summary>
    public static byte[] Of(NodeRecord node, string verb = "set") => Operation("Node", verb, json => CatalogJson.Node(json, node));

    public static IEnumerable<byte[]> Of(SyncChange change, string node)
    {
        (ServiceRecord service, string checkId, string status) = change.Instance;
        byte[] OfService(string verb) =>
            Operation("Service", verb, json => CatalogJson.NodeService(json, service, service.Tags, service.GivenPort), node);
        if (change.Step is SyncStep.Delete or SyncStep.Replace)
            yield return OfService("delete");
        if (change.Step is SyncStep.Set or SyncStep.Replace)
            yield return OfService("set");
        if (checkId.Length == 0)
            yield break;
        yield return Operation("Check", "set", json => json.StringMap(new Dictionary<string, string>
        {
            ["Node"] = node,
            ["CheckID"] = checkId,
            ["Name"] = "Kubernetes Readiness Check",
            ["Type"] = SyncedInstance.CheckType,
            ["ServiceID"] = service.Id,
            ["Status"] = status,
            ["Output"] = status == CheckStatus.Passing ? "The endpoint is ready" : "The endpoint is not ready",
        }));
    }

    private static byte[] Operation(
        string kind, string verb, Action<GoJsonWriter> write, string node = "") => CompactJson.ObjectBytesOf(json =>
    {
        json.Name(kind);
        json.BeginObject();
        json.Member("Verb"u8, verb);
        json.MemberIfNotEmpty("Node"u8, node);
        json.Name(kind);
        write(json);
        json.EndObject();
    });
}
