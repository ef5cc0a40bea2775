using Praetor.Api.Shapes;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.PreparedQueries;

namespace Praetor.Api.Http.PreparedQueries;

/// <summary>The body of a prepared query (http-core 9) and what is wrong with it before anybody looks at the state. Pure.</summary>
internal static partial class QueryBody
{
    /// <summary>Reads a definition; an empty body is an empty definition.</summary>
    /// <exception cref="GoJsonException">Malformed, or a field that is not known.</exception>
    public static PreparedQuery Read(ReadOnlySpan<byte> body)
    {
        var json = new GoJsonReader(body);
        return Read(ref json, new PreparedQuery());
    }

    /// <summary>What is wrong with a definition; null if nothing is.</summary>
    public static string? Refusal(PreparedQuery query)
    {
        QueriedService service = query.Service;
        if (query is { Name: "", TemplateType: "", Session: "" })
            return "Must be bound to a session";
        if (query.Token == QueryJson.HiddenToken)
            return "Bad Token '<hidden>', it looks like a query definition with a redacted token was submitted";
        if (service.Name.Length == 0)
            return "Must provide a Service name to query";
        if (service.NearestN < 0)
            return $"Bad NearestN '{service.NearestN}', must be >= 0";
        if (service.FailoverTargets is { Count: > 0 } && (service.NearestN > 0 || service.FailoverDatacenters is { Count: > 0 }))
            return "Targets cannot be populated with NearestN or Datacenters";
        if (MetadataRules.NodeError(service.NodeMeta) is { } badMeta)
            return badMeta;
        if (service.SamenessGroup.Length > 0)
            return "sameness-groups are an enterprise-only feature";
        if (query.DnsTtl.Length == 0)
            return null;
        if (!GoDuration.TryParse(query.DnsTtl, out long ttlNs, out string? error))
            return $"Bad DNS TTL '{query.DnsTtl}': {error}";
        return ttlNs < 0 ? $"DNS TTL '{ttlNs}', must be >=0" : null;
    }

    [Mapping]
    private static partial PreparedQuery Read(ref GoJsonReader json, PreparedQuery given);
}
