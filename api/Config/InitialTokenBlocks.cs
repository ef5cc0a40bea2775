using Praetor.Api.Config.Schema;
using Praetor.Core.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Config;

/// <summary>The <c>acl.initial_tokens</c> stanzas (acl 1). No error quotes a secret.</summary>
internal static class InitialTokenBlocks
{
    private const string Key = "acl.initial_tokens";

    /// <summary>That of a policy's name.</summary>
    private const int MaxNameLength = 128;

    /// <summary>Reads and checks the tokens.</summary>
    public static IReadOnlyList<InitialToken> Read(ConfigReader keys)
    {
        List<InitialToken> tokens = [];
        foreach (ConfigValue block in keys.Items(Key))
        {
            var token = new InitialToken(
                block.Find("name")?.AsString ?? "", block.Find("secret")?.AsString ?? "", block.Find("rules")?.AsString);
            if (ProblemOf(token, block.Find("management")?.AsBool ?? false, tokens, keys) is { } problem)
                keys.Report($"{Key}[{tokens.Count}]: {problem}");
            foreach (string ignored in AclRules.IgnoredIn(token.Rules ?? ""))
                keys.Warnings.Advise($"{Key}[{tokens.Count}].rules: {ignored}");
            tokens.Add(token);
        }

        if (tokens.Count == 0)
            return tokens;
        if (tokens.Count(static token => token.Rules is null) != 1)
            keys.Report($"{Key}: exactly one token must have management = true");
        // The servers of a secondary get no warning, because the directory of init needs these blocks in their files.
        if (!keys.Flag("server") || !keys.Flag("acl.enabled"))
            keys.Warnings.NoEffect(Key,
                $"{Key} has no effect: only servers of the primary datacenter with acl.enabled create these tokens");
        return tokens;
    }

    private static string? ProblemOf(InitialToken token, bool isManagement, List<InitialToken> others, ConfigReader keys) =>
        token.Name.Length is 0 or > MaxNameLength || ConfigRules.CheckName("name", token.Name, canBeEmpty: false) is not null
            ? $"name must have 1 to {MaxNameLength} lowercase letters, digits, - or _"
        : token.Name == AclBuiltIn.GlobalManagement.Name ? "name is that of a built-in policy"
        : NodeIds.Error(token.Secret) is not null || token.Secret.StartsWith(AclBuiltIn.ReservedIds, StringComparison.Ordinal)
            ? "secret must be a random UUID"
        : token.Secret == keys.Text("acl.tokens.initial_management") ? "secret must differ from acl.tokens.initial_management"
        : others.Exists(other => other.Name == token.Name || other.Secret.Equals(token.Secret, StringComparison.OrdinalIgnoreCase))
            ? "an earlier token has the same name or secret"
        : isManagement == token.Rules is not null ? "set either rules or management = true"
        : token.Rules is not null && !AclRules.TryParse(token.Rules, out _, out string? error) ? error
        : null;
}
