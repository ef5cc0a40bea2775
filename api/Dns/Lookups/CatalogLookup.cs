using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Draws;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Lookups;

/// <summary>Names in <c>domain</c> and <c>alt_domain</c>: calls the lookup for each kind. One per answering loop.</summary>
internal sealed class CatalogLookup
{
    private readonly NodeLookup _nodes;
    private readonly ServiceLookup _services;
    private readonly QueryLookup _queries;
    private readonly AddressLookup _addresses = new();
    private readonly VirtualLookup _virtual = new();

    /// <summary>Creates the lookups.</summary>
    public CatalogLookup(DnsBackend backend, Chooser chooser)
    {
        HostResolver hosts = new(backend.Zone, backend.Logger) { Lookup = this };
        Hosts = hosts;
        _nodes = new NodeLookup(backend.Nodes, hosts);
        _services = new ServiceLookup(hosts, chooser);
        _queries = new QueryLookup(_services, backend);
    }

    /// <summary>Resolves host names.</summary>
    public HostResolver Hosts { get; }

    /// <summary>Looks up a name.</summary>
    /// <param name="scope">State and options of the query.</param>
    /// <param name="question">The question; its name must be in a served domain.</param>
    /// <param name="answers">Receives the answers.</param>
    /// <param name="additional">Receives additional records.</param>
    /// <param name="depth">Number of host names followed so far; 0 for the client's question.</param>
    public LookupOutcome Answer(LookupScope scope, Question question, RecordList answers, RecordList additional, int depth) =>
        question.Parts.Kind switch
        {
            var kind when IsInMesh(kind) && !MayRead(scope, question) => LookupOutcome.Denied,
            NameKind.Node => _nodes.Answer(scope, question, answers, additional, depth),
            NameKind.Service or NameKind.Connect or NameKind.Ingress => _services.Answer(scope, question, answers, additional, depth) switch
            {
                LookupOutcome.NotFound when depth == 0 && !scope.NeedsBuild => _queries.FailOver(scope, question, answers, additional),
                var outcome => outcome,
            },
            NameKind.ApiGateway => _services.Answer(scope, question, answers, additional, depth),
            NameKind.Address => _addresses.Answer(scope, question, answers, additional, depth),
            NameKind.Virtual => _virtual.Answer(scope, question, answers, additional, depth),
            NameKind.Query => _queries.Answer(scope, question, answers, additional, depth),
            _ => LookupOutcome.Invalid,
        };

    /// <summary>Tells a person what the answer to a question leaves out.</summary>
    public static AnswerNotes Explain(LookupScope scope, Question question) =>
        OmissionLookup.Find(scope, question, isDenied: IsInMesh(question.Parts.Kind) && !MayRead(scope, question));

    private static bool IsInMesh(NameKind kind) => kind is NameKind.Connect or NameKind.Ingress or NameKind.ApiGateway or NameKind.Virtual;

    /// <summary>Names in the mesh need the right to read the service itself (acl 8). Questions are in lower case, but rules are for the registered name.</summary>
    private static bool MayRead(LookupScope scope, Question question)
    {
        if (!question.Parts.Peer.IsEmpty)
            return scope.Root.Viewer?.SeesImports() != false;
        if (scope.Rights.ServiceReadAll)
            return true;
        Span<char> buffer = stackalloc char[DnsLimits.NameChars];
        string asked = question.Text(question.Parts.Subject, buffer).ToString();
        return scope.Rights.ServiceRead(scope.Tables.NameOfService(asked) ?? asked);
    }
}
