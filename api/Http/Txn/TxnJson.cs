using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Core.State.Txn;

namespace Praetor.Api.Http.Txn;

/// <summary>How a transaction ended, as clients see it (http-core 6.1). No state.</summary>
internal static class TxnJson
{
    public static void Write(GoJsonWriter json, TxnOutcome outcome, bool isRead, bool isFiltered)
    {
        json.BeginObject();
        json.Name("Results"u8);
        json.List(outcome.Errors.Count > 0 ? null : outcome.Results, WriteResult);
        json.Name("Errors"u8);
        if (outcome.Errors.Count == 0)
            json.Null();
        else
            WriteErrors(json, outcome.Errors);
        if (isRead)
            AnswerMetadata.Write(json, index: 0, consistencyLevel: "", isFiltered);
        json.EndObject();
    }

    private static void WriteResult(GoJsonWriter json, TxnResult result)
    {
        json.BeginObject();
        if (result is { Key: { } key, Entry: { } entry })
        {
            json.Name("KV"u8);
            KvJson.Write(json, key, entry, result.Value);
        }
        else if (result.Node is { } node)
        {
            json.Name("Node"u8);
            CatalogJson.Node(json, node);
        }
        else if (result.Service is { } service)
        {
            json.Name("Service"u8);
            CatalogJson.NodeService(json, service, service.Tags, CatalogJson.ListedPort(service));
        }
        else
        {
            json.Name("Check"u8);
            CatalogJson.HealthCheck(json, result.Check!, result.Check!.ServiceTags);
        }

        json.EndObject();
    }

    private static void WriteErrors(GoJsonWriter json, IReadOnlyList<(int OpIndex, string What)> errors)
    {
        json.BeginArray();
        foreach ((int op, string what) in errors)
        {
            json.BeginObject();
            json.Member("OpIndex"u8, op);
            json.Member("What"u8, what);
            json.EndObject();
        }

        json.EndArray();
    }
}
