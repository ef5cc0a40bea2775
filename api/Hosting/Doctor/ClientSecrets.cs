using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>Judges the secrets of client agents without calling them, by the hashes of those with a <see cref="SecretsTag"/>.</summary>
internal static class ClientSecrets
{
    /// <summary>Says which of the hashes are those of the agent token and the DNS token.</summary>
    public const string Tag = "uses_acl";

    /// <summary>Bounds the work where logins make tokens by the million.</summary>
    private const int MaxTokens = 100_000;

    public static string TagOf(AgentTokens tokens) => $"{MarkOf(tokens.OfAgent)},{MarkOf(tokens.OfDns)}";

    /// <param name="members">The LAN pool.</param>
    /// <param name="keys">Its keyring.</param>
    /// <param name="acl">All tokens; null where the state may lack some.</param>
    public static IEnumerable<Symptom> Judge(IReadOnlyList<Member> members, IReadOnlyList<string> keys, AclTables? acl)
    {
        HashSet<string>? valid = null;
        foreach (Member member in members)
        {
            if (member.Status != MemberStatus.Alive || member.Tags.GetValueOrDefault(Tag)?.Split(',') is not [var agent, var dns, ..])
                continue;
            if (member.Tags.TryGetValue(SecretsTag.Name, out string? marks) && !keys.Any(key => SecretsTag.Has(marks, key)))
                yield return new(SymptomKind.StaleKey, member.Name);
            if (acl is null || acl.Tokens.Count > MaxTokens)
                continue;
            valid ??= ["", .. acl.Tokens.All().Select(static token => MarkOf(token.SecretId))];
            if (!valid.Contains(agent))
                yield return new(SymptomKind.DeadToken, member.Name, AgentTokens.Agent);
            if (!valid.Contains(dns))
                yield return new(SymptomKind.DeadToken, member.Name, AgentTokens.Dns);
        }
    }

    /// <summary>A token that a person has chosen could be guessed from its hash.</summary>
    private static string MarkOf(string token) => Guid.TryParse(token, out _) ? SecretsTag.MarkOf(token) : "";
}
