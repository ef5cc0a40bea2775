using System.Text;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Draws;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.PreparedQueries;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Dns.Lookups;

/// <summary><c>.query</c> names: prepared queries (dns 5, http-core 9). One per answering loop.</summary>
internal sealed class QueryLookup(ServiceLookup services, DnsBackend backend)
{
    private static readonly QueryResult s_nothing = new([], 0);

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
        if (query.Token.Length > 0 && backend.State.Callers is { } callers)
        {
            if (scope.CallerOf(query.Token, callers) is not { } owner || RemoteCallers.IsDeniedForNow(owner))
                return LookupOutcome.Denied;
            root = scope.VisibleTo(owner.Authorizer);
        }

        QueriedService wanted = query.Service;
        if (IsLikeServiceName(wanted))
        {
            ServiceView view = root.OfPeer(wanted.Peer).Catalog.Service(wanted.Name);
            var rule = DrawRule.Of(question.Type, wanted.OnlyPassing, scope.Settings.Options);
            var wish = new Wish(rule, wanted.Tags is [var tag] ? tag.ToLowerInvariant() : "");
            if (services.TryDraw(scope, question, view, wish, new Sections(answers, additional, TtlS(scope, query), depth)))
                return LookupOutcome.Answered;
        }

        if (!MayRun(scope, root, wanted))
            return LookupOutcome.NotFound;
        QueryResult result = QueryExecution.Run(root, query, new QuerySource(scope.Agent, scope.Address), limit: 0, Random.Shared);
        return AddOrFailOver(scope, question, query, result, answers, additional, depth);
    }

    /// <summary>True if <c>dns_config.failover</c> applies to a question about a service.</summary>
    public static bool FailsOver(LookupScope scope, Question question) =>
        scope.Settings.Options is not { FailoverNearest: <= 0, FailoverDatacenters.Count: 0 }
        && question.Parts is { Kind: not (NameKind.Ingress or NameKind.ApiGateway), Datacenter.IsEmpty: true, Peer.IsEmpty: true };

    /// <summary>Looks for a service without a healthy instance in other datacenters, as a prepared query would (datacenters 11.2).</summary>
    public LookupOutcome FailOver(LookupScope scope, Question question, RecordList answers, RecordList additional)
    {
        DnsOptions options = scope.Settings.Options;
        if (!FailsOver(scope, question))
            return LookupOutcome.NotFound;
        Span<char> buffer = stackalloc char[DnsLimits.NameChars];
        string tag = question.Text(question.Parts.Tag, buffer).ToString();
        // In a query, this would mean all instances without the tag.
        if (tag.StartsWith('!'))
            return LookupOutcome.NotFound;
        var service = new QueriedService
        {
            Name = question.Text(question.Parts.Subject, buffer).ToString(),
            Tags = tag.Length > 0 ? [tag] : null,
            Connect = question.Parts.Kind == NameKind.Connect,
            OnlyPassing = options.OnlyPassing,
            NearestN = options.FailoverNearest,
            FailoverDatacenters = options.FailoverDatacenters,
        };
        return AddOrFailOver(scope, question, new PreparedQuery { Service = service }, s_nothing, answers, additional, depth: 0);
    }

    private LookupOutcome AddOrFailOver(LookupScope scope, Question question, PreparedQuery query, QueryResult result, RecordList answers, RecordList additional, int depth)
    {
        if (scope.FoundElsewhere is null && result.Preferred(query) is { } preferred && backend.State.Failover?.IsWorthwhile(preferred) == true)
            scope.FailedQuery = preferred;
        if (scope.FoundElsewhere is { } found && result.Preferred(query) is not null)
        {
            // It was found with the DNS token, which may read more than the person who previews the answer.
            result = result.After(scope.Reader is not { } reader ? found
                : found with { Instances = [.. found.Instances.Where(each => reader.NodeRead(each.Node.Name) && reader.ServiceRead(each.Service.Name))] });
            // A host name among the instances may lead to another query, which must not get them, too.
            scope.FoundElsewhere = s_nothing;
        }

        if (result.Instances.Count == 0)
            return result.IsUncertain ? LookupOutcome.Uncertain : LookupOutcome.NotFound;

        DnsZone zone = result.Datacenter.Length > 0 ? new DnsZone(backend.Zone.Domain, backend.Zone.AltDomain, result.Datacenter, backend.Zone.WanAddressesOutside) : backend.Zone;
        var to = new Sections(answers, additional, TtlS(scope, query), depth);
        return services.TryAdd(scope, question, result.Instances, zone, isSorted: query.Service.Near.Length > 0, to)
            ? LookupOutcome.Answered
            : LookupOutcome.NotFound;
    }

    /// <summary>True if this thread may find all rosters that a query can need.</summary>
    private static bool MayRun(LookupScope scope, StateRoot root, QueriedService wanted)
    {
        return MayRead(root.OfPeer(wanted.Peer))
            && (wanted.FailoverTargets ?? []).All(target => target.Peer.Length == 0 || MayRead(root.OfPeer(target.Peer)));

        bool MayRead(StateRoot place) =>
            wanted.Connect ? scope.MayReadMesh(place, NameKind.Connect, wanted.Name) : scope.MayRead(place.Catalog.Service(wanted.Name));
    }

    /// <summary>True if a query selects and orders as a <c>.service</c> name does, so that it can draw from the same pools.</summary>
    private static bool IsLikeServiceName(QueriedService wanted) =>
        wanted is { Near: "", Connect: false, IgnoreCheckIds: null or [] }
        && (wanted.Tags is null or [] || (wanted.Tags is [[not '!', ..] tag] && Ascii.IsValid(tag)))
        && wanted is { NodeMeta: null or { Count: 0 }, ServiceMeta: null or { Count: 0 } };

    private static uint TtlS(LookupScope scope, PreparedQuery query) =>
        query.DnsTtl.Length > 0 && GoDuration.TryParse(query.DnsTtl, out long ttlNs, out _)
            ? (uint)Math.Clamp(ttlNs / 1_000_000_000, 0, uint.MaxValue)
            : scope.Settings.ServiceTtlS(query.Service.Name);
}
