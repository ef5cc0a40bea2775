using System.Text.RegularExpressions;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>Reads and edits a configuration of <see cref="NewCluster"/> as text, so that an operator's own changes stay. Pure.</summary>
internal static partial class AgentFile
{
    /// <summary>Returns the value of a key without its quotes; empty if no line sets it.</summary>
    public static string Get(string text, string key) => Find(text, key)?.Value.Trim('"') ?? "";

    /// <summary>Replaces the value of a key, if a line sets it. The value is HCL.</summary>
    public static string Set(string text, string key, string value) =>
        Find(text, key) is { } old ? text.Remove(old.Index, old.Length).Insert(old.Index, value) : text;

    /// <summary>Replaces a string wherever it is a whole value.</summary>
    public static string Swap(string text, string old, string next) => text.Replace($"\"{old}\"", $"\"{next}\"", StringComparison.Ordinal);

    /// <summary>Returns <c>acl.initial_tokens</c>.</summary>
    public static List<InitialToken> Tokens(string text) =>
    [
        .. TokenBlock().Matches(Checked(text)).Select(static block => new InitialToken(block.Groups["name"].Value,
            block.Groups["secret"].Value, block.Groups["rules"].Success ? LineStart().Replace(block.Groups["rules"].Value, "") : null)),
    ];

    /// <summary>Brings all that depends on the servers up to date. Only a server's file gets their tokens.</summary>
    public static string WithServers(string text, bool isServer, List<KnownAgent> servers, List<KnownAgent> removed)
    {
        IEnumerable<string> joined = Quoted().Matches(Get(text, "retry_join")).Select(static each => each.Value)
            .Except(removed.Select(static gone => $"\"{gone.Host}\"")).Union(servers.Select(static server => $"\"{server.Host}\""));
        text = Set(text, "retry_join", $"[{string.Join(", ", joined)}]");
        if (!isServer)
            return text;
        text = Set(Set(text, "bootstrap_expect", $"{servers.Count}"), "min_quorum", $"{servers.Count}");
        return TokenBlock().Replace(Checked(text), block => block.Groups["name"].Value switch
        {
            NewCluster.ClientsToken => string.Concat(servers.Select(static server => NewCluster.Block(server.Token)))
                + NewCluster.Block(new(NewCluster.ClientsToken, block.Groups["secret"].Value,
                    Protecting(Tokens(block.Value)[0].Rules ?? "", servers, removed))),
            var name => servers.Concat(removed).Any(server => server.Token.Name == name) ? "" : block.Value,
        });
    }

    /// <summary>Returns the rules of the clients' policy, so that they can change the node of no server.</summary>
    public static string Protecting(string rules, List<KnownAgent> servers, List<KnownAgent> removed)
    {
        static string RuleOf(KnownAgent server) => NewCluster.NodeRule(server.Node, "read");
        List<string> lines = [.. rules.TrimEnd().Split('\n').Where(line => !removed.Exists(gone => RuleOf(gone) == line.Trim()))];
        return string.Join('\n', lines.Concat(servers.Select(RuleOf).Except(lines.Select(static line => line.Trim())))) + "\n";
    }

    /// <summary>A block that is overlooked would keep its secret, or be written twice.</summary>
    private static string Checked(string text) =>
        text.Split('\n').Count(static line => line.TrimStart().StartsWith("initial_tokens", StringComparison.Ordinal))
            == TokenBlock().Count(text)
            ? text
            : throw new FormatException("A block initial_tokens in a server's file is not as init wrote it. Move comments out of it.");

    private static Group? Find(string text, string key) =>
        Assignment().Matches(text).FirstOrDefault(line => line.Groups["key"].Value == key)?.Groups["value"];

    [GeneratedRegex("""^[ \t]*(?<key>\w+)[ \t]*=[ \t]*(?<value>"[^"\n]*"|\d+|\[(\s*"[^"\n]*"\s*,?)*\s*\])""", RegexOptions.Multiline)]
    private static partial Regex Assignment();

    [GeneratedRegex("""
        (\r?\n){1,2}[ \t]*initial_tokens\s*\{ \s*name\s*=\s*"(?<name>[^"]*)" \s*secret\s*=\s*"(?<secret>[^"]*)"
        \s*(management\s*=\s*true | rules\s*=\s*<<-END\r?\n(?<rules>(.*\n)*?)[ \t]*END) \s*\}
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex TokenBlock();

    [GeneratedRegex(@"^[ \t]+|\r", RegexOptions.Multiline)]
    private static partial Regex LineStart();

    [GeneratedRegex("\"[^\"]*\"")]
    private static partial Regex Quoted();
}
