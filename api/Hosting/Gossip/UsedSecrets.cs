using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>What a member tells of its secrets in gossip tags, as short hashes (cli 13.2). Immutable.</summary>
/// <param name="Marks">Its configured gossip key; its agent and DNS tokens; the CAs that it trusts; the issuer of its certificate.</param>
/// <param name="Details">Each of its <see cref="TokenNames"/> as a <see cref="ClaimOf"/>, and then its traits as letters.</param>
internal sealed record UsedSecrets(string Marks, string Details)
{
    public const string MarksTag = "uses";
    public const string DetailsTag = "uses_tokens";

    /// <summary>Has the entries of <see cref="Holding"/>. An agent without any lacks it.</summary>
    public const string HoldingsTag = "holds";

    public const string InitialManagement = "initial_management";
    public const int MaxAuthorities = 8;

    /// <summary>It calls servers with TLS.</summary>
    public const char VerifiesServers = 't';

    /// <summary>Its certificate and its key are two files.</summary>
    public const char HasKeyFile = 'k';

    /// <summary>Its last reload has refused the files of TLS.</summary>
    public const char RefusesFiles = 'r';

    /// <summary>It has a token from the API that outlasts a reload, or prefers its files to such tokens.</summary>
    public const char HasPersistedToken = 'p';

    /// <summary>It uses one that a reload would drop.</summary>
    public const char HasUnsavedToken = 'v';

    /// <summary>It uses a token that is no UUID, and so has no mark.</summary>
    public const char HasChosenToken = 'x';

    /// <summary>It has ACLs, and reports its <see cref="Holdings"/>.</summary>
    public const char ReportsHoldings = 'h';

    /// <summary>Its <see cref="Askers"/> are among them. Only 0.6.0 reads it.</summary>
    public const char ReportsAskers = 'a';

    private const int MarkLength = 10;

    /// <summary>The keys of <c>acl.tokens</c> that name tokens of the cluster. Wire format.</summary>
    public static IReadOnlyList<string> TokenNames { get; } =
        [AgentTokens.Agent, AgentTokens.Dns, AgentTokens.Default, AgentTokens.Replication, AgentTokens.FileRegistration, InitialManagement];

    /// <summary>The value of <see cref="HoldingsTag"/>.</summary>
    public string Held { get; init; } = "";

    public bool IsReported => Marks.Length > 0;

    public IEnumerable<Holding> Holdings => Holding.In(Held);

    /// <summary>Its holdings of tokens of the cluster, with those of its <see cref="Askers"/>.</summary>
    public IEnumerable<Holding> TokenHoldings => Holdings.Where(static each => each.Holder != Holder.Recovery);

    /// <summary>Those that the agent has itself.</summary>
    public IEnumerable<Holding> ClusterHoldings => TokenHoldings.Where(static each => !each.IsAsker);

    /// <summary>Those of programs that only ask it.</summary>
    public IEnumerable<Holding> Askers => Holdings.Where(static each => each.IsAsker);

    /// <summary>The marks of the tokens of the cluster that it has itself. An asker is no reason to keep or create a token.</summary>
    public IEnumerable<string> AllTokens => Tokens.Values.Concat(ClusterHoldings.Select(static each => each.Mark));

    /// <summary>The same with those of its askers: all that a deletion would hit.</summary>
    public IEnumerable<string> HeldTokens => Tokens.Values.Concat(TokenHoldings.Select(static each => each.Mark));

    public bool MayHoldMore => !Has(ReportsHoldings) || Held.EndsWith(Holding.More, StringComparison.Ordinal);

    /// <summary>The marks of its tokens, by name.</summary>
    public Dictionary<string, string> Tokens =>
        TokenNames.Zip(Details.Split(','), static (name, mark) => (string[])[name, mark]).Where(static pair => pair[1].Length > 0)
            .ToDictionary(static pair => pair[0], static pair => pair[1][..Math.Min(MarkLength, pair[1].Length)]);

    /// <summary>The marks of the CAs that it trusts.</summary>
    public IEnumerable<string> Authorities => Marks.Split(',').Skip(1).SkipLast(1).Except(Tokens.Values);

    public bool HasKey => IsReported && !Marks.StartsWith(MarkOf(""), StringComparison.Ordinal);

    /// <summary>False for a client with <c>auto_encrypt</c>, too.</summary>
    public bool HasCertificateFile => IsReported && !IsIssuedBy("");

    /// <summary>Only such a token gets a mark. Another could be guessed from its hash.</summary>
    public static bool IsRandom(string token) => Guid.TryParse(token, out _);

    /// <summary>Empty for a token that gets none.</summary>
    public static string MarkIfRandom(string token) => IsRandom(token) ? MarkOf(token) : "";

    public static bool IsMark(string text) => text.Length == MarkLength && text.All(char.IsAsciiHexDigitLower);

    public static string MarkOf(string secret) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(secret)), 0, MarkLength / 2);

    /// <summary>Every member sees all marks, so a second hash shows that this node knows the secret.</summary>
    public static string ClaimOf(string node, string secret) => MarkOf(secret) + MarkOf($"{node} {secret}")[..6];

    /// <summary>Reads the tags of a member.</summary>
    public static UsedSecrets Of(Func<string, string?> tag) =>
        new(tag(MarksTag) ?? "", tag(DetailsTag) ?? "") { Held = tag(HoldingsTag) ?? "" };

    public bool Has(char trait) => Details.AsSpan(Details.LastIndexOf(',') + 1).Contains(trait);

    public bool Holds(string node, string token) => Details.Contains(ClaimOf(node, token), StringComparison.Ordinal);

    public bool Uses(string secret) => Marks.Contains(MarkOf(secret), StringComparison.Ordinal);

    public bool Uses(X509Certificate2 authority) => Uses(authority.ExportCertificatePem());

    /// <summary>True if it verifies servers, and certainly not with this CA. A long list of CAs is cut.</summary>
    public bool Lacks(X509Certificate2 authority) =>
        Has(VerifiesServers) && !Uses(authority) && Marks.AsSpan().Count(',') <= MaxAuthorities;

    public bool IsIssuedBy(string subject) => Marks.EndsWith(MarkOf(subject), StringComparison.Ordinal);
}
