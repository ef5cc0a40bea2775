using System.Text;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;

namespace Praetor.Api.Dns.Lookups;

/// <summary><c>.service</c>, RFC 2782, <c>.connect</c> and <c>.ingress</c> names (dns 3, 5). One per answering loop.</summary>
public sealed class ServiceLookup
{
    /// <summary>Maximum number of records that a host name may add without EDNS.</summary>
    private const int MaxHostRecords = 5;

    private readonly DnsZone _zone;
    private readonly HostResolver _hosts;
    private readonly Shuffler _shuffler;
    private readonly CatalogCache<NamedAnswers> _services;
    private readonly CatalogCache<NamedAnswers> _meshEndpoints;

    // A host name in the answer may point to another service, so each depth needs its own selection.
    private readonly Selection[] _selections = [new(), new(), new(), new()];

    private sealed record NamedAnswers(string LowerName, ServiceAnswers Answers);

    /// <summary>Creates the lookup.</summary>
    public ServiceLookup(DnsZone zone, HostResolver hosts, Shuffler shuffler)
    {
        _zone = zone;
        _hosts = hosts;
        _shuffler = shuffler;
        _services = new((tables, name, previous) => Load(previous, name, AnswersOf(tables.Service(name), zone)), BytesOf);
        _meshEndpoints = new((tables, name, previous) => Load(previous, name, AnswersOf(tables.EndpointsOf(name), zone)), BytesOf);
    }

    /// <summary>Adds the requested records.</summary>
    public LookupOutcome Answer(LookupScope scope, Question question, RecordList answers, RecordList additional, int depth)
    {
        if (!question.IsLocal(scope.Zone))
            return LookupOutcome.Invalid;

        Span<char> buffer = stackalloc char[DnsLimits.NameChars];
        ReadOnlySpan<char> name = question.Text(question.Parts.Subject, buffer);
        NamedAnswers? service = question.Parts.Kind switch
        {
            NameKind.Ingress => OfGateways(name.ToString(), MeshView.Ingress(scope.Root, name.ToString())),
            NameKind.ApiGateway => OfGateways(name.ToString(), MeshView.ApiGateways(scope.Root, name.ToString())),
            // Answers with gateways depend on more than the catalog, so they are not kept.
            NameKind.Connect when MeshView.HasTerminatingGateways(scope.Root) => OfGateways(name.ToString(), MeshView.Endpoints(scope.Root, name.ToString())),
            NameKind.Connect => _meshEndpoints.Find(scope, name),
            _ when !question.Parts.Peer.IsEmpty => Load(null, name.ToString(), AnswersOf(scope.Root.OfPeer(question.PeerName()).Catalog.Service(name.ToString()), _zone)),
            _ => _services.Find(scope, name),
        };
        if (service is null || Asked(question, service.Answers) is not { } instances)
            return LookupOutcome.NotFound;

        Selection selection = _selections[depth];
        ReadOnlySpan<char> tag = question.Text(question.Parts.Tag, buffer);
        selection.Choose(instances, tag, scope.Settings.Options.OnlyPassing, _shuffler);
        if (selection.Count == 0)
            return LookupOutcome.NotFound;

        Weigh(question, instances, selection);
        AddRecords(scope, question, instances, selection, scope.Settings.ServiceTtlS(service.LowerName), answers, additional, depth);
        return LookupOutcome.Answered;
    }

    /// <summary>Returns the instances that have the port in the question, if it has one; null if there are none.</summary>
    internal static ServiceAnswers? Asked(Question question, ServiceAnswers all) =>
        question.Parts.Port.IsEmpty ? all : all.OfPort(question.Text(question.Parts.Port, stackalloc char[DnsLimits.NameChars]));

    /// <summary>Adds instances in the given order if they are sorted; otherwise their weights count.</summary>
    internal void Add(LookupScope scope, Question question, ServiceAnswers instances, bool isSorted, uint ttlS, RecordList answers, RecordList additional, int depth)
    {
        Selection selection = _selections[depth];
        selection.ChooseAll(instances);
        if (!isSorted)
            Weigh(question, instances, selection);
        AddRecords(scope, question, instances, selection, ttlS, answers, additional, depth);
    }

    /// <summary>SRV records carry their weights, which the client applies. Addresses have only their order.</summary>
    private void Weigh(Question question, ServiceAnswers source, Selection selection)
    {
        if (source.HasUnequalWeights && question.Type != RecordType.Srv)
            selection.OrderByWeight(source, _shuffler);
    }

    private void AddRecords(LookupScope scope, Question question, ServiceAnswers source, Selection selection, uint ttlS,
        RecordList answers, RecordList additional, int depth)
    {
        if (question.Type == RecordType.Srv)
            AddSrvs(scope, question, source, selection, ttlS, answers, additional, depth);
        else
            AddAddresses(scope, question, source, selection, ttlS, answers, depth);
    }

    private void AddAddresses(LookupScope scope, Question question, ServiceAnswers source, Selection selection, uint ttlS,
        RecordList answers, int depth)
    {
        int[] ids = source.AddressIds(question.Type);
        int limit = scope.Settings.Options.ARecordLimit, addressGiving = 0, before = answers.Count;
        AddressChoice? firstHost = null;
        foreach (int i in selection.Chosen)
        {
            AddressChoice address = AddressOf(source.Instances[i], question);
            if (address.Form == AddressForm.Host)
                firstHost ??= address;
            if (address.Form is AddressForm.None or AddressForm.Host || !address.Suits(question.Type))
                continue;
            if (selection.IsFirst(ids[i]))
                answers.Add(new AnswerRecord { Type = address.Type, Owner = question.Owner, Data = address.Data, TtlS = ttlS });
            if (++addressGiving == limit)
                return;
        }

        if (answers.Count == before && firstHost is not null)
        {
            answers.Add(new AnswerRecord { Type = RecordType.Cname, Owner = question.Owner, Target = firstHost.Target, TtlS = ttlS });
            ResolveHost(scope, source, firstHost, question.Type, ttlS, answers, depth);
        }
    }

    private void AddSrvs(LookupScope scope, Question question, ServiceAnswers source, Selection selection, uint ttlS,
        RecordList answers, RecordList additional, int depth)
    {
        bool addTexts = scope.Settings.Options.EnableAdditionalNodeMetaTxt;
        foreach (int i in selection.Chosen)
        {
            InstanceAnswers instance = source.Instances[i];
            AddressChoice address = AddressOf(instance, question);
            if (address.Target is null || !selection.IsFirst(source.SrvIds[i]))
                continue;
            int glue = additional.Count;
            if (address.Form == AddressForm.Host)
                ResolveHost(scope, source, address, RecordType.Any, ttlS, additional, depth);
            else
                additional.Add(new AnswerRecord { Type = address.Type, Owner = address.Target, Data = address.Data, TtlS = ttlS });
            answers.Add(new AnswerRecord
            {
                Type = RecordType.Srv,
                Owner = question.Owner,
                Target = address.Target,
                Weight = instance.Weight,
                Port = instance.Port,
                TtlS = ttlS,
                Glue = additional.Count > glue ? glue : -1,
            });
            if (addTexts && instance.Node.Name is not null)
                NodeLookup.AddTexts(instance.Node, instance.Node.Name, ttlS, additional);
        }
    }

    /// <summary>Adds the records of a host name. For a service, only addresses and aliases are kept, with the TTL of the service.</summary>
    private void ResolveHost(LookupScope scope, ServiceAnswers source, AddressChoice host, RecordType type, uint ttlS,
        RecordList section, int depth)
    {
        int from = section.Count;
        _hosts.Resolve(scope, host, type, section, depth, source.IsImported);
        int kept = from;
        for (int i = from; i < section.Count; i++)
        {
            if (section[i].Type is not (RecordType.A or RecordType.Aaaa or RecordType.Cname))
                continue;
            section[kept] = section[i];
            section[kept++].TtlS = ttlS;
            if (kept - from == MaxHostRecords && !scope.HasEdns)
                break;
        }
        section.CutTo(kept);
    }

    /// <summary>Returns the node's address if the host name equals the question, which would cause a loop.</summary>
    private static AddressChoice AddressOf(InstanceAnswers instance, Question question)
    {
        AddressChoice address = instance.For(question.Type);
        return address.NodeFallback is not null && Ascii.EqualsIgnoreCase(question.Name, address.HostName) ? address.NodeFallback : address;
    }

    private NamedAnswers? OfGateways(string lowerName, MeshView found) => Load(null, lowerName, AnswersOf(found.View, _zone));

    private static long BytesOf(NamedAnswers named) => named.Answers.Bytes;

    private static ServiceAnswers? AnswersOf(ServiceView view, DnsZone zone) => view.Count == 0 ? null : ServiceAnswers.Of(view, zone);

    private static NamedAnswers? Load(NamedAnswers? previous, string lowerName, ServiceAnswers? answers) =>
        answers is null ? null
        : ReferenceEquals(previous?.Answers, answers) ? previous
        : new NamedAnswers(lowerName, answers);
}
