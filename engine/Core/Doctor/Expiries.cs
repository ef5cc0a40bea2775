using Praetor.Core.Codec;
using Praetor.Core.State.Acl;

namespace Praetor.Core.Doctor;

/// <summary>Findings about certificates and tokens that end. Each is judged by the clock of the agent that holds it. Pure.</summary>
public static class Expiries
{
    /// <summary>Bounds the work where logins make tokens by the million.</summary>
    private const int MaxLookedAt = 100_000;

    /// <summary>Adds the tokens that end soon to a server's facts.</summary>
    /// <param name="facts">Its other facts.</param>
    /// <param name="expiring">The tokens that have an end, in its order.</param>
    /// <param name="mayRead">The caller has acl:read.</param>
    public static AgentFacts WithTokens(AgentFacts facts, IEnumerable<AclToken> expiring, bool mayRead)
    {
        List<string> names = [];
        int count = 0;
        foreach (AclToken token in expiring.Take(MaxLookedAt))
        {
            DateTimeOffset end = token.ExpirationTime!.Value;
            TimeSpan left = end - facts.Now, life = end - token.CreateTime;
            if (left.TotalDays >= Thresholds.TokenDays)
                break;
            if (token.AuthMethod.Length > 0 || life.TotalHours <= Thresholds.ShortTokenHours || left <= TimeSpan.Zero
                || left >= life / 100 * Thresholds.TokenLastPercent)
                continue;
            if (++count > Thresholds.NamedTokens || !mayRead)
                continue;
            string label = Texts.FirstOf(token.Name, token.Description);
            names.Add($"{token.AccessorId} {GoQuote.Quote(label[..Math.Min(label.Length, 60)])} at {Words.Minute(end)}");
        }

        return facts with { EndingTokens = count, TokenNames = names };
    }

    /// <summary>True if a proxy needs another token soon. Short ones and those of logins count, since the proxy outlives them.</summary>
    public static bool EndsSoonForProxy(AclToken token, DateTimeOffset now)
    {
        if (token.ExpirationTime is not { } end || end <= now)
            return false;
        TimeSpan left = end - now;
        bool isInLastPart = left < (end - token.CreateTime) / 100 * Thresholds.TokenLastPercent;
        return left.TotalMinutes < Thresholds.ProxyTokenMinutes || (isInLastPart && left.TotalDays < Thresholds.TokenDays);
    }

    internal static void CheckTokens(AgentFacts facts, FindingList found)
    {
        if (facts.EndingTokens == 0)
            return;
        string which = facts.TokenNames.Count == 0 ? ". A token with acl:read shows which"
            : $": {string.Join(", ", facts.TokenNames)}{(facts.TokenNames.Count < facts.EndingTokens ? ", and more" : "")}";
        found.Warn(Topics.Tokens, [],
            $"{Words.Count(facts.EndingTokens, "token expires", "tokens expire")} "
            + $"within {Words.Number(Thresholds.TokenDays)} days{which}.",
            "A token cannot be extended. Create a new token for each, hand it to its users, and delete the old one.");
    }

    internal static void CheckCertificates(SeenAgent agent, AgentFacts facts, FindingList found)
    {
        foreach (CertificateFacts certificate in facts.Certificates)
        {
            TimeSpan left = certificate.End - facts.Now;
            bool isRenewed = certificate.Use == CertificateUse.Renewed;
            bool isCritical = left <= TimeSpan.Zero || (!isRenewed && left.TotalDays < facts.CriticalDays);
            bool isNear = isRenewed
                ? left < (certificate.End - certificate.Begin) / 100 * Thresholds.RenewalOverduePercent
                : left.TotalDays < facts.WarningDays;
            if (!isCritical && !isNear)
                continue;
            string subject = certificate.Use switch
            {
                CertificateUse.MeshRoot => "The root certificate of the mesh",
                CertificateUse.Authority => $"The CA of tls.{certificate.Interface}",
                CertificateUse.Renewed => "The certificate from the servers was not renewed, and",
                _ => $"The certificate of tls.{certificate.Interface}",
            };
            found.Add(isCritical, Topics.Certificates, certificate.Use == CertificateUse.MeshRoot ? [] : [agent],
                $"{subject} {(left > TimeSpan.Zero ? "expires" : "expired")} at {Words.Minute(certificate.End)}.",
                RemedyOf(certificate.Use));
        }
    }

    /// <summary>A root is never replaced by itself, because a leader whose clock is behind would take a good one for such a one.</summary>
    internal static void CheckBeginOfRoot(AgentFacts facts, FindingList found)
    {
        foreach (CertificateFacts root in facts.Certificates.Where(static each => each.Use == CertificateUse.MeshRoot))
        {
            if ((root.Begin - facts.Now).TotalMilliseconds < Thresholds.SkewCriticalMs)
                continue;
            found.Add(true, Topics.Certificates, [], $"The root certificate of the mesh is not valid before {Words.Minute(root.Begin)}.",
                "Set the clocks of all servers. If the finding stays, make a new root: `praetor rotate mesh-ca` (runbooks/rotate.md).");
        }
    }

    private static string RemedyOf(CertificateUse use) => use switch
    {
        CertificateUse.MeshRoot => "Run `praetor connect ca set-config` in the primary datacenter with a long RootCertTTL and other "
            + "PrivateKeyBits. For a root of your own, give a new RootCert and PrivateKey instead, and for Vault a new RootPKIPath "
            + "(Manual/authority.md).",
        CertificateUse.Authority => "In a cluster from `init`, run `praetor rotate ca` (runbooks/rotate.md). "
            + "Otherwise add a new CA to ca_file on all agents, reload them, and then replace their certificates.",
        CertificateUse.Renewed => "The agent's log has the cause. Renewal needs a leader, and an agent token with node:write.",
        _ => "Replace cert_file and key_file, and run `praetor reload` there. For the files of `init`: `praetor tls cert renew`.",
    };
}
