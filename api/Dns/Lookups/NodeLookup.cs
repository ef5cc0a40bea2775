using System.Runtime.CompilerServices;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Lookups;

/// <summary><c>.node</c> names: address and metadata of a node (dns 3).</summary>
internal sealed class NodeLookup(KnownNodes nodes, HostResolver hosts)
{
    /// <summary>Adds the requested records.</summary>
    [SkipLocalsInit]
    public LookupOutcome Answer(LookupScope scope, Question question, RecordList answers, RecordList additional, int depth)
    {
        bool wantsAddress = question.Type is RecordType.A or RecordType.Aaaa or RecordType.Any;
        if (!wantsAddress && question.Type is not (RecordType.Txt or RecordType.Cname))
            return LookupOutcome.Answered; // other types are empty for every name, even an unknown one
        if (!question.IsLocal(scope.Zone))
            return LookupOutcome.Invalid;

        Span<char> buffer = stackalloc char[DnsLimits.NameChars];
        ReadOnlySpan<char> name = question.Text(question.Parts.Subject, buffer);
        if ((question.Parts.Peer.IsEmpty ? nodes.Find(scope, name) : OfPeer(scope, question.PeerName(), name.ToString())) is not { } node)
            return LookupOutcome.NotFound;

        uint ttlS = scope.Settings.NodeTtlS;
        if (question.Type == RecordType.Cname)
        {
            AddAlias(scope, question, node, ttlS, answers, depth);
            return LookupOutcome.Answered;
        }

        if (wantsAddress)
            AddAddress(scope, question, node, ttlS, answers, depth);
        if (!wantsAddress || question.Type == RecordType.Any)
            AddTexts(node, question.Owner, ttlS, answers);
        else if (scope.Settings.Options.EnableAdditionalNodeMetaTxt)
            AddTexts(node, question.Owner, ttlS, additional);
        return LookupOutcome.Answered;
    }

    /// <summary>Adds the node's metadata.</summary>
    internal static void AddTexts(NodeAnswers node, WireName? owner, uint ttlS, RecordList section)
    {
        foreach (byte[] text in node.Texts)
            section.Add(new AnswerRecord { Type = RecordType.Txt, Owner = owner, Data = text, TtlS = ttlS });
    }

    private static NodeAnswers? OfPeer(LookupScope scope, string peer, string name) => scope.Root.OfPeer(peer).Catalog.FindNode(name) is { } record ? new NodeAnswers(record, scope.Zone.OfPeer(peer)) : null;

    private void AddAddress(LookupScope scope, Question question, NodeAnswers node, uint ttlS, RecordList answers, int depth)
    {
        AddressChoice address = node.For(question.Type);
        if (address.Suits(question.Type))
        {
            if (address.Form != AddressForm.None && address.Form != AddressForm.Host)
                answers.Add(new AnswerRecord { Type = address.Type, Owner = question.Owner, Data = address.Data, TtlS = ttlS });
        }
        AddAlias(scope, question, node, ttlS, answers, depth);
    }

    /// <summary>Adds the CNAME of a node whose address is a host name, and the addresses of that.</summary>
    private void AddAlias(LookupScope scope, Question question, NodeAnswers node, uint ttlS, RecordList answers, int depth)
    {
        if (node.For(question.Type) is { Form: AddressForm.Host } address && (node.Registered ?? address) is { } host)
        {
            answers.Add(new AnswerRecord { Type = RecordType.Cname, Owner = question.Owner, Target = host.Target, TtlS = ttlS });
            hosts.Resolve(scope, host, question.Type, answers, depth, isImported: !question.Parts.Peer.IsEmpty);
        }
    }
}
