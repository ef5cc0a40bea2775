using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Draws;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;

namespace Praetor.Api.Dns.Lookups;

/// <summary><c>.service</c>, RFC 2782, <c>.connect</c> and <c>.ingress</c> names (dns 3, 5). One per answering loop.</summary>
internal sealed class ServiceLookup(HostResolver hosts, Chooser chooser)
{
    /// <summary>Maximum number of records that a host name may add without EDNS.</summary>
    private const int MaxHostRecords = 5;

    // A host name in the answer may point to another service, so each depth needs its own selection.
    private readonly Selection?[] _selections = new Selection?[HostResolver.MaxDepth + 1];

    /// <summary>Adds the requested records.</summary>
    [SkipLocalsInit]
    public LookupOutcome Answer(LookupScope scope, Question question, RecordList answers, RecordList additional, int depth)
    {
        if (!question.IsLocal(scope.Zone))
            return LookupOutcome.Invalid;

        // All three are parts of one name.
        Span<char> buffer = stackalloc char[DnsLimits.NameChars];
        ReadOnlySpan<char> name = question.Text(question.Parts.Subject, buffer);
        ReadOnlySpan<char> tag = question.Text(question.Parts.Tag, buffer[name.Length..]);
        ReadOnlySpan<char> port = question.Text(question.Parts.Port, buffer[(name.Length + tag.Length)..]);
        var wish = new Wish(DrawRule.Of(question.Type, scope.Settings.Options.OnlyPassing, scope.Settings.Options), tag, port);
        var to = new Sections(answers, additional, scope.Settings.ServiceTtlS(name), depth);
        Span<byte> key = stackalloc byte[DnsLimits.NameChars];
        key = key[..Encoding.ASCII.GetBytes(name, key)];
        bool isFound = question.Parts.Kind switch
        {
            NameKind.Service when question.Parts.Peer.IsEmpty => TryDraw(scope, question, scope.Tables.Service(key), wish, to),
            NameKind.Service => TryDraw(scope, question, scope.Root.OfPeer(question.PeerName()).Catalog.Service(key), wish, to),
            NameKind.Connect when !MeshView.HasTerminatingGateways(scope.Root) =>
                TryDraw(scope, question, scope.Tables.EndpointsOf(key), wish, to),
            _ => TryAddWithGateways(scope, question, name.ToString(), wish, to),
        };
        return isFound ? LookupOutcome.Answered : LookupOutcome.NotFound;
    }

    /// <summary>Adds instances of a service in the catalog. False if none matches, or the scope needs a build.</summary>
    public bool TryDraw(LookupScope scope, Question question, ServiceView view, in Wish wish, in Sections to)
    {
        Selection selection = Begin(scope, question, wish.Rule, to.Depth);
        if (!chooser.Draw(scope, view, wish, selection))
            return false;
        AddRecords(scope, question, selection, to);
        return true;
    }

    /// <summary>Adds the result of a prepared query. Unless it is sorted, weights count. False if none has the asked port.</summary>
    public bool TryAdd(
        LookupScope scope, Question question, IReadOnlyList<ServiceInstance> found, DnsZone zone, bool isSorted, in Sections to)
    {
        string port = question.Text(question.Parts.Port, stackalloc char[DnsLimits.NameChars]).ToString();
        var rule = DrawRule.Of(question.Type, onlyPassing: false, scope.Settings.Options);
        IEnumerable<ServiceInstance> ordered = isSorted || !rule.IsOfAddresses ? found : chooser.ByWeight(found);
        IEnumerable<InstanceAnswers> instances = ordered.Select(new InstancePreparer(zone).Prepare).Where(each => each.HasPort(port));
        return TryAddInOrder(scope, question, instances, new Wish(rule, port: port), to);
    }

    /// <summary>Answers with gateways depend on more than the catalog, so nothing is kept for them.</summary>
    private bool TryAddWithGateways(LookupScope scope, Question question, string name, in Wish wish, in Sections to)
    {
        if (!scope.MayReadMesh(scope.Root, question.Parts.Kind, name))
            return false;
        MeshView found = question.Parts.Kind switch
        {
            NameKind.Ingress => MeshView.Ingress(scope.Root, name),
            NameKind.ApiGateway => MeshView.ApiGateways(scope.Root, name),
            _ => MeshView.Endpoints(scope.Root, name),
        };
        return found.Gateways.Count == 0
            ? TryDraw(scope, question, found.View, wish, to)
            : TryAddInOrder(scope, question, chooser.Shuffled(found.View, scope.Zone, wish.Rule), wish, to);
    }

    /// <summary>The instances are prepared as they are enumerated, so only those in the answer cost much.</summary>
    private bool TryAddInOrder(LookupScope scope, Question question, IEnumerable<InstanceAnswers> instances, in Wish wish, in Sections to)
    {
        Selection selection = Begin(scope, question, wish.Rule, to.Depth);
        selection.Expect(wish.Port.ToString(), selection.LacksHosts ? AddressKinds.InnerHost : AddressKinds.None);
        bool isFound = false;
        foreach (InstanceAnswers instance in instances)
        {
            isFound = true;
            selection.Offer(instance);
            if (selection.IsFull)
                break;
        }

        AddRecords(scope, question, selection, to);
        return isFound;
    }

    private Selection Begin(LookupScope scope, Question question, DrawRule rule, int depth)
    {
        Selection selection = _selections[depth] ??= new();
        selection.Begin(scope, question, rule, isBehindHost: depth > 0);
        return selection;
    }

    private void AddRecords(LookupScope scope, Question question, Selection selection, in Sections to)
    {
        if (question.Type == RecordType.Srv)
            AddSrvs(scope, question, selection, to);
        else
            AddAddresses(scope, question, selection, to);
        selection.Clear();
    }

    private void AddAddresses(LookupScope scope, Question question, Selection selection, in Sections to)
    {
        foreach (Pick pick in selection.Chosen)
            to.Answers.Add(new AnswerRecord { Type = pick.Address.Type, Owner = question.Owner, Data = pick.Address.Data, TtlS = to.TtlS });
        if (!selection.Chosen.IsEmpty || selection.FirstHost is not { } instance)
            return;
        AddressChoice host = instance.For(question.Type);
        to.Answers.Add(new AnswerRecord { Type = RecordType.Cname, Owner = question.Owner, Target = host.Target, TtlS = to.TtlS });
        ResolveHost(scope, instance, host, question.Type, to.TtlS, to.Answers, to.Depth);
    }

    private void AddSrvs(LookupScope scope, Question question, Selection selection, in Sections to)
    {
        (RecordList answers, RecordList additional, uint ttlS, int depth) = to;
        bool addTexts = scope.Settings.Options.EnableAdditionalNodeMetaTxt;
        foreach ((InstanceAnswers instance, AddressChoice address, _, _) in selection.Chosen)
        {
            int glue = additional.Count;
            if (address.Form == AddressForm.Host)
                ResolveHost(scope, instance, address, RecordType.Any, ttlS, additional, depth);
            else
                additional.Add(new AnswerRecord { Type = address.Type, Owner = address.Target, Data = address.Data, TtlS = ttlS });
            answers.Add(new AnswerRecord
            {
                Type = RecordType.Srv,
                Owner = question.Owner,
                Target = address.Target,
                Weight = instance.Weight,
                Port = instance.PortOf(selection.Port),
                TtlS = ttlS,
                Glue = additional.Count > glue ? glue : -1,
            });
            if (addTexts && instance.Node is { Name: not null, Texts.Length: > 0 })
                NodeLookup.AddTexts(instance.Node, instance.Node.Name, ttlS, additional);
        }
    }

    /// <summary>Adds the records of a host name. For a service, only addresses and aliases are kept, with the TTL of the service.</summary>
    private void ResolveHost(LookupScope scope, InstanceAnswers instance, AddressChoice host, RecordType type, uint ttlS,
        RecordList section, int depth)
    {
        int from = section.Count;
        hosts.Resolve(scope, host, type, section, depth, instance.Node.IsImported);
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
}

/// <summary>Where the records of a service go.</summary>
/// <param name="Answers">Receives the answers.</param>
/// <param name="Additional">Receives additional records.</param>
/// <param name="TtlS">Their TTL in seconds.</param>
/// <param name="Depth">Number of host names followed so far.</param>
internal readonly record struct Sections(RecordList Answers, RecordList Additional, uint TtlS, int Depth);
