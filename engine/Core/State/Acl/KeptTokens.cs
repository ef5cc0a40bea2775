using System.Security.Cryptography;
using System.Text;
using Praetor.Core.Acl;

namespace Praetor.Core.State.Acl;

/// <summary>
/// The tokens of <c>acl.initial_tokens</c> in a state (config 5.5). The files of all agents name them, so an import keeps them. Pure.
/// </summary>
public static class KeptTokens
{
    /// <summary>Returns the accessor of such a token. It marks the token in every later state, and does not reveal the secret.</summary>
    public static string AccessorOf(string secret) =>
        new Guid(SHA256.HashData(Encoding.UTF8.GetBytes($"initial token {secret}")).AsSpan(0, 16)).ToString();

    /// <summary>Returns those that <paramref name="tables"/> has and <paramref name="other"/> lacks.</summary>
    public static List<AclToken> OnlyIn(AclTables tables, AclTables other) => [.. tables.Tokens.All().Where(token =>
        other.FindSecret(token.SecretId) is null && (token.AccessorId == AccessorOf(token.SecretId) || IsOfOlderRelease(token, tables)))];

    /// <summary>Returns the policies of these tokens that <paramref name="other"/> lacks, without the built-in ones.</summary>
    public static List<AclPolicyRecord> PoliciesOf(List<AclToken> tokens, AclTables tables, AclTables other) =>
    [
        .. tokens.SelectMany(static token => token.PolicyIds).Distinct()
            .Where(id => AclBuiltIn.FindPolicy(id) is null && other.FindPolicy(id) is null)
            .Select(tables.FindPolicy).OfType<AclPolicyRecord>(),
    ];

    /// <summary>Adds tokens of <paramref name="tables"/> with their policies. Imported policies keep their names.</summary>
    public static AclTables Keep(List<AclToken> tokens, AclTables tables, AclTables imported)
    {
        var kept = new AclBatch(imported, new ChangeSet(onTrial: true));
        foreach (AclPolicyRecord policy in PoliciesOf(tokens, tables, imported))
            kept.Restore(imported.FindPolicyByName(policy.Name) is null ? policy : policy with { Name = $"initial-{policy.Id}" });
        foreach (AclToken token in tokens)
            kept.Restore(token with { AccessorId = AccessorOf(token.SecretId) });
        // Without a bootstrap, anyone could ask for a management token.
        if (tokens.Count > 0 && imported.BootstrapIndex == 0)
            kept.BootstrapIndex = tables.BootstrapIndex;
        return kept.Commit();
    }

    /// <summary>Release 0.2 gave them random accessors, in one step with the anonymous token and no later than the bootstrap.</summary>
    private static bool IsOfOlderRelease(AclToken token, AclTables tables) =>
        token.CreateTime != default && token.CreateTime == tables.FindToken(AclBuiltIn.AnonymousAccessor)?.CreateTime
        && token.CreateIndex <= tables.BootstrapIndex && token.AccessorId != AclBuiltIn.AnonymousAccessor
        && !token.Description.Contains(' ', StringComparison.Ordinal);
}
