using Microsoft.Extensions.Logging;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Draws;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Dns.Lookups;

/// <summary>The NS and SOA records of a served domain (dns 4), and the SOA of negative answers.</summary>
internal sealed class AuthorityLookup(HostResolver hosts, Chooser chooser, TimeProvider time, ILogger logger)
{
    private const int MaxServers = 3;

    private readonly Selection _selection = new();

    /// <summary>Adds up to three name servers to <paramref name="section"/>, and their addresses to <paramref name="glue"/>.</summary>
    public void AddServers(LookupScope scope, Question question, RecordList section, RecordList glue)
    {
        var rule = new DrawRule(RecordType.Ns, scope.Settings.Options.OnlyPassing);
        _selection.Begin(scope, question, rule, isBehindHost: false);
        if (!chooser.Draw(scope, scope.Tables.Service(ServiceRecord.OfServers), new Wish(rule), _selection))
            return;
        int added = 0;
        foreach (Pick pick in _selection.Chosen)
        {
            NodeAnswers node = pick.Instance.Node;
            string name = node.NodeName.ToLowerInvariant();
            if (!IsHostName(name) || WireName.TryCreate(name, question.Parts.Domain!.Nodes) is not { } target)
            {
                DnsLog.InvalidServerNode(logger, node.NodeName);
                continue;
            }
            uint ttlS = scope.Settings.NodeTtlS;
            section.Add(new AnswerRecord { Type = RecordType.Ns, Target = target, TtlS = ttlS });
            AddGlue(scope, node.Any, target, ttlS, glue);
            if (++added == MaxServers)
                break;
        }

        _selection.Clear();
    }

    /// <summary>Returns the data of a domain's SOA record.</summary>
    public SoaFields Soa(AnswerSettings settings, DomainNames domain) =>
        new() { Domain = domain, Options = settings.Options.Soa, Serial = (uint)time.GetUtcNow().ToUnixTimeSeconds() };

    private void AddGlue(LookupScope scope, AddressChoice address, WireName owner, uint ttlS, RecordList glue)
    {
        switch (address.Form)
        {
            case AddressForm.None:
                break;
            case AddressForm.Host:
                glue.Add(new AnswerRecord { Type = RecordType.Cname, Owner = owner, Target = address.Target, TtlS = ttlS });
                hosts.Resolve(scope, address, RecordType.Any, glue, depth: 0);
                break;
            default:
                glue.Add(new AnswerRecord { Type = address.Type, Owner = owner, Data = address.Data, TtlS = ttlS });
                break;
        }
    }

    private static bool IsHostName(string name) =>
        !name.AsSpan().ContainsAnyExcept("abcdefghijklmnopqrstuvwxyz0123456789-\\".AsSpan());
}
