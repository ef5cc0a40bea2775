using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>
/// Inside a process, parts pass types, and no sentences, URLs or JSON. These rules find the usual forms of such parsing in the sources.
/// A file with one must be listed: as a reader of other programs, or as a known exception. They do not follow a text through variables.
/// </summary>
public partial class OwnWordsTests
{
    /// <summary>Files whose texts come from outside the product's code in this process, by origin.</summary>
    private static readonly (string Origin, string Files)[] s_foreign =
    [
        ("agents of older releases", "ProblemJson Examination RequestFailure VerifiedServers"),
        ("another agent, a proxy or a peer", "Quorum PeerCalls NodeCalls ProbeRequest"),
        ("a server that was called", "ServerExceptions ServerErrors ServerWrites RemoteCallers AgentRenewal DatacenterRequest"),
        ("the agent that a command asks", "HealthCommand IntentionCreateCommand TopicEvents SetupComposer"),
        ("Consul, in a move", "ConsulApi LockDelays SingleServer ScratchConsul FileComparison FrontHost PassedTokens ChildRestart"),
        ("clients and Envoy", "StartLine GrpcTls ForeignBytes MetricsProxy AuthorityEndpoints XdsStatus"),
        (".NET and OpenSSL", "ConsulClient CertificateFault TlsDialer BoundedHttp HclJson"),
        ("constants of the source", "LogTemplate"),
        ("files", "ConfigRules HostEndpoints AzureToken MemberSnapshotFile"),
        ("commands of Consul", "KeptProgram"),
    ];

    /// <summary>Files that do parse what this process has made, or have it parsed. This list may only shrink.</summary>
    private static readonly (string Reason, string Files)[] s_exceptions =
    [
        ("a client's request is passed on in the form of HTTP, and its receiver may be this process: gRPC calls, for rights, limits and"
            + " the audit log; the local part of dc=*; a rehearsal, which compares the answers that clients would get",
            "ApiCalls Certificates Logins ServerAgent Sampler"),
        ("the catalog sync is a client of transactions and sessions, which have no typed way in; on a server, that is this process",
            "SyncLock"),
        ("a record becomes a document by way of its only writer", "StateObject"),
    ];

    private static readonly Lazy<string[]> s_found = new(() =>
        [.. RoomOrder.Sources().Where(path => Parses(File.ReadAllText(Repository.PathOf(path)))).Select(NameOf)]);

    private static IEnumerable<string> Listed => s_foreign.Concat(s_exceptions).SelectMany(group => group.Files.Split(' '));

    [Fact]
    public void Only_listed_files_read_sentences_make_requests_or_parse_their_own_json() => AssertNone(s_found.Value.Except(Listed));

    [Fact]
    public void Each_listed_name_is_one_file_that_still_does_so() =>
        AssertNone(Listed.Where(name => s_found.Value.Count(found => found == name) != 1));

    [Theory]
    [InlineData("""line.EndsWith(" stays closed", StringComparison.Ordinal)""", true)]
    [InlineData("failure.Message.Contains(Words)", true)]
    [InlineData("answer.Text == NotFound", true)]
    [InlineData("problem.Split(':')", true)]
    [InlineData("""ask(new("GET", target))""", true)]
    [InlineData("""ask(new("GET", target) { Subject = plan })""", false)]
    [InlineData("JsonDocument.Parse(CompactJson.BytesOf(Write))", true)]
    [InlineData("""name.StartsWith("leaf/")""", false)]
    [InlineData("problem.Kind == ProblemKind.Plan", false)]
    public void The_usual_forms_are_found(string code, bool isFound) => Assert.Equal(isFound, Parses(code));

    private static void AssertNone(IEnumerable<string> files) => Assert.True(!files.Any(), string.Join(' ', files));

    private static string NameOf(string path) => Path.GetFileNameWithoutExtension(path);

    private static bool Parses(string code) => Sentence().IsMatch(code) || Request().IsMatch(code) || OwnJson().IsMatch(code);

    [GeneratedRegex("""
        \.(Contains|StartsWith|EndsWith|Split|IndexOf)\(\$?"[^"\n]*([A-Za-z:][ ]|[ ][A-Za-z])[^"\n]*"
        | (Message|Silence|\b([eE]rror|[rR]eason|[pP]roblem|[rR]efusal|[wW]arning)|\b(answer|[fF]ailure|failed|problem|warning)[?!]?\.Text)
            [?!]?\.(Contains|StartsWith|EndsWith|Split|IndexOf)\(
        | (\.Message|\b(answer|problem|warning)\.Text)[ ](==|!=|is)[ ]["A-Z]
        | \bRequestFailure\.OfWire\(
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Sentence();

    [GeneratedRegex("""(new DatacenterRequest\(|new\("(GET|PUT|POST|DELETE)", [^,{\n]*\))(?![^;]*\b(Subject|Datacenter) = )""")]
    private static partial Regex Request();

    [GeneratedRegex(@"(Json\w+\.Parse|JsonReader)\([^;]*(CompactJson\.|\.Encode\()")]
    private static partial Regex OwnJson();
}
