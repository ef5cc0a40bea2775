using Praetor.Core.Hcl;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Reads and edits a configuration in HCL at the places that the parser gives, so that an operator's own text stays. Keys are paths with
/// dots. A text that does not parse throws FormatException. Pure.
/// </summary>
internal static class AgentFile
{
    private const string InitialTokens = "acl.initial_tokens";

    /// <summary>Returns the last value of a key, also in JSON; empty if there is none.</summary>
    public static string Get(string text, string key) => Get(Parse(text), key);

    /// <inheritdoc cref="Get(string, string)"/>
    public static string Get(HclObject parsed, string key) => Find(parsed, key).LastOrDefault()?.Value switch
    {
        HclString found => found.Value,
        HclBool truth => truth.Value ? "true" : "false",
        HclList list => string.Join(',', list.Items.OfType<HclString>().Select(static each => each.Value)),
        _ => "",
    };

    public static bool Has(HclObject parsed, string key) => Find(parsed, key).Any();

    /// <summary>Replaces the value of a key wherever it is set. The value is HCL.</summary>
    public static string Set(string text, string key, string value) =>
        Replace(text, Find(Parse(text), key).Select(item => Edit.Of(item.Value, value)));

    public static string Set(string text, IReadOnlyDictionary<string, string> settings) =>
        settings.Keys.Aggregate(text, (edited, key) => Set(edited, key, settings[key]));

    public static string Quote(string word) => $"\"{word}\"";

    /// <summary>Replaces strings that are whole values.</summary>
    public static string Swap(string text, IReadOnlyDictionary<string, string> successors) => Replace(text, Strings(Parse(text))
        .Where(each => successors.ContainsKey(each.Value)).Select(each => Edit.Of(each, Quote(successors[each.Value]))));

    public static string Swap(string text, string old, string next) => Swap(text, new Dictionary<string, string> { [old] = next });

    /// <summary>Returns <c>acl.initial_tokens</c>.</summary>
    public static List<InitialToken> Tokens(string text) => [.. Find(Parse(text), InitialTokens).Select(TokenOf)];

    /// <summary>Gives the blocks of <c>acl.initial_tokens</c> the secrets of the tokens with their names.</summary>
    public static string WithSecrets(string text, List<InitialToken> tokens) => Replace(text,
        from block in Find(Parse(text), InitialTokens)
        let token = tokens.Find(each => each.Name == TokenOf(block).Name)
        where token is not null
        from secret in Find((HclObject)block.Value, "secret")
        select Edit.Of(secret.Value, Quote(token.Secret)));

    /// <summary>Brings all that depends on the servers up to date. Only a server's file gets their tokens.</summary>
    public static string WithServers(string text, bool isServer, List<KnownAgent> servers, List<KnownAgent> removed)
    {
        IEnumerable<string> joined = Find(Parse(text), "retry_join").SelectMany(static item => Strings(item.Value))
            .Select(each => text[each.Start..each.End])
            .Except(removed.Select(static gone => Quote(gone.Host))).Union(servers.Select(static server => Quote(server.Host)));
        string edited = Set(text, "retry_join", $"[{string.Join(", ", joined)}]");
        if (!isServer)
            return edited;
        edited = Set(Set(edited, "bootstrap_expect", $"{servers.Count}"), "autopilot.min_quorum", $"{servers.Count}");
        List<Edit> edits = [];
        foreach (HclItem block in Find(Parse(edited), InitialTokens))
        {
            InitialToken token = TokenOf(block);
            // A new block begins with two line breaks.
            int start = edited.AsSpan(0, block.Keys[0].Start).TrimEnd().Length;
            if (token.Name == NewCluster.ClientsToken)
            {
                edits.Add(new(start, block.Value.End, string.Concat(servers.Select(static server => NewCluster.Block(server.Token)))
                    + NewCluster.Block(new(token.Name, token.Secret, Protecting(token.Rules ?? "", servers, removed)))));
            }
            else if (servers.Concat(removed).Any(server => server.Token.Name == token.Name))
            {
                edits.Add(new(start, block.Value.End, edited[block.Value.End] is '\r' or '\n' ? "" : "\n"));
            }
        }

        return Replace(edited, edits);
    }

    /// <summary>Returns the rules of the clients' policy, so that they can change the node of no server.</summary>
    public static string Protecting(string rules, List<KnownAgent> servers, List<KnownAgent> removed)
    {
        static string RuleOf(KnownAgent server) => NewCluster.NodeRule(server.Node, "read");
        List<string> lines = [.. rules.TrimEnd().Split('\n').Where(line => !removed.Exists(gone => RuleOf(gone) == line.Trim()))];
        return string.Join('\n', lines.Concat(servers.Select(RuleOf).Except(lines.Select(static line => line.Trim())))) + "\n";
    }

    /// <summary>The positions are right only for HCL.</summary>
    public static HclObject Parse(string text)
    {
        try
        {
            // A byte order mark, read as Latin-1.
            text = text.StartsWith("\u00EF\u00BB\u00BF", StringComparison.Ordinal) ? $"   {text[3..]}" : text;
            return text.AsSpan().TrimStart() is ['{', ..] ? HclJson.Parse(text) : HclParser.Parse(text);
        }
        catch (HclException malformed)
        {
            // Its message may quote a secret.
            throw new FormatException($"A configuration file has a syntax error at {malformed.Position}. The command validate names it.");
        }
    }

    private static InitialToken TokenOf(HclItem block) => block.Value is HclObject fields
        ? new(Get(fields, "name"), Get(fields, "secret"),
            Has(fields, "rules") ? string.Join('\n', Get(fields, "rules").Split('\n', StringSplitOptions.TrimEntries)) : null)
        : throw new FormatException("Write each of initial_tokens as a block of its own.");

    private static IEnumerable<HclItem> Find(HclObject within, string key) => within.Items.SelectMany(item =>
        string.Join('.', item.Keys.Select(static each => each.Value)) is var name && name == key ? [item]
        : item.Value is HclObject inner && key.StartsWith($"{name}.", StringComparison.Ordinal) ? Find(inner, key[(name.Length + 1)..])
        : []);

    private static IEnumerable<HclString> Strings(HclNode node) => node switch
    {
        HclString text => [text],
        HclList list => list.Items.SelectMany(Strings),
        HclObject block => block.Items.SelectMany(static item => Strings(item.Value)),
        _ => [],
    };

    /// <summary>The edits are in the order of the text.</summary>
    private static string Replace(string text, IEnumerable<Edit> edits) =>
        edits.Reverse().Aggregate(text, static (edited, edit) => edited[..edit.Start] + edit.Text + edited[edit.End..]);

    private sealed record Edit(int Start, int End, string Text)
    {
        public static Edit Of(HclNode value, string text) =>
            value.End > 0 ? new(value.Start, value.End, text) : throw new FormatException("A file with the ending .hcl holds JSON.");
    }
}
