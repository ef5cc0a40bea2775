using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.PreparedQueries;

namespace Praetor.Api.Dns.Lookups;

/// <summary><c>.query</c> names: prepared queries (dns 5, http-core 9). One per answering loop.</summary>
internal sealed class QueryLookup(ServiceLookup services, DnsBackend backend)
{
    /// <summary>Adds the results, in the order of the prepared query.</summary>
    public LookupOutcome Answer(LookupScope scope, Question question, RecordList answers, RecordList additional, int depth)
    {
        if (!question.IsLocal(backend.Zone))
            return LookupOutcome.Invalid;
        Span<char> buffer = stackalloc char[DnsLimits.NameChars];
        string name = question.Text(question.Parts.Subject, buffer).ToString();
        if (scope.Root.Queries.Resolve(name, out _) is not { } query)
            return LookupOutcome.NotFound;
        // The query's own token counts before that of DNS (acl 8).
        StateRoot root = scope.Root;
        if (query.Token.Length > 0 && backend.State.CallerOf is { } callerOf)
        {
            if (callerOf(query.Token) is not { } owner)
                return LookupOutcome.Denied;
            root = scope.VisibleTo(owner.Authorizer);
        }

        QueryResult result = QueryExecution.Run(root, query, new QuerySource(scope.Agent, scope.Address), limit: 0, Random.Shared);
        if (scope.FoundElsewhere is null && result.Preferred(query) is { } preferred && backend.State.Failover?.IsWorthwhile(preferred) == true)
            scope.FailedQuery = preferred;
        result = result.After(scope.FoundElsewhere);
        if (result.Instances.Count == 0)
            return LookupOutcome.NotFound;

        DnsZone zone = result.Datacenter.Length > 0 ? new DnsZone(backend.Zone.Domain, backend.Zone.AltDomain, result.Datacenter) : backend.Zone;
        services.Add(scope, question, new ServiceAnswers(result.Instances, zone), TtlS(scope, query), answers, additional, depth);
        return LookupOutcome.NoData;
    }

    private static uint TtlS(LookupScope scope, PreparedQuery query) =>
        query.DnsTtl.Length > 0 && GoDuration.TryParse(query.DnsTtl, out long ttlNs, out _)
            ? (uint)Math.Clamp(ttlNs / 1_000_000_000, 0, uint.MaxValue)
            : scope.Settings.ServiceTtlS(query.Service.Name);
}
