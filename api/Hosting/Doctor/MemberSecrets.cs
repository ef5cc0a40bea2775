using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Routing;
using Praetor.Transport.Tls;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>Judges the secrets of all members without calling them, by their <see cref="UsedSecrets"/>. For one examination.</summary>
/// <param name="members">The LAN pool.</param>
/// <param name="keys">Its keyring.</param>
/// <param name="acl">All tokens; null where the state may lack some.</param>
/// <param name="tls">The CAs of this server.</param>
internal sealed class MemberSecrets(IReadOnlyList<Member> members, IReadOnlyList<string> keys, AclTables? acl, TlsContext tls)
{
    /// <summary>Bounds the work where logins make tokens by the million.</summary>
    private const int MaxTokens = 100_000;

    private readonly X509Certificate2[] _authorities = [.. tls.Authorities];
    private HashSet<string>? _valid;

    public IEnumerable<Symptom> Judge()
    {
        // For each server, the CAs of which a member needs one.
        X509Certificate2[][] issuers = [.. members.Where(static member => member.Status == MemberStatus.Alive && IsServer(member))
            .Select(server => IssuersOf(UsedBy(server))).Where(static found => found.Length > 0)];
        foreach (Member member in members)
        {
            if (UsedBy(member) is not { IsReported: true } used || member.Status is not (MemberStatus.Alive or MemberStatus.Failed))
                continue;
            IEnumerable<Symptom> found = FaultsOf(member, used, issuers);
            foreach (Symptom symptom in member.Status == MemberStatus.Alive ? found
                : found.Take(1).Select(static each => each with { Kind = SymptomKind.MissedRotation, Detail = "" }))
                yield return symptom;
        }
    }

    private static bool IsServer(Member member) => DatacenterServer.Of(member) is not null;

    private static UsedSecrets UsedBy(Member member) => UsedSecrets.Of(name => member.Tags.GetValueOrDefault(name));

    private X509Certificate2[] IssuersOf(UsedSecrets used) => Array.FindAll(_authorities, each => used.IsIssuedBy(each.Subject));

    /// <summary>False where that cannot be known.</summary>
    private bool IsDead(string mark) => acl is { Tokens.Count: <= MaxTokens }
        && !(_valid ??= [.. acl.Tokens.All().Select(static token => UsedSecrets.MarkOf(token.SecretId))]).Contains(mark);

    private IEnumerable<Symptom> FaultsOf(Member member, UsedSecrets used, X509Certificate2[][] issuers)
    {
        if (used.HasKey && keys.Count > 0 && !keys.Any(used.Uses))
            yield return new(SymptomKind.StaleKey, member.Name);
        bool isGuessed = IsServer(member) && !member.Tags.ContainsKey(UsedSecrets.DetailsTag);
        foreach ((string name, string mark) in isGuessed ? [] : used.Tokens)
        {
            if (name is not (AgentTokens.Replication or UsedSecrets.InitialManagement) && IsDead(mark))
                yield return new(SymptomKind.DeadToken, member.Name, name);
        }

        foreach (Holding holding in used.ClusterHoldings.Where(each => member.Status == MemberStatus.Alive && IsDead(each.Mark)))
            yield return new(SymptomKind.DeadHolding, member.Name, holding.Name);
        if (Array.Exists(issuers, some => Array.TrueForAll(some, used.Lacks)))
            yield return new(SymptomKind.LacksAuthority, member.Name);
        bool isVerified = IsServer(member) ? tls.Settings.IsOutgoing : tls.Settings.VerifyIncoming;
        // A member may send the CA that the leader lists, as an intermediate.
        if (isVerified && used.HasCertificateFile && IssuersOf(used).Length == 0
            && !Array.Exists(_authorities, each => used.IsIssuedBy(each.Issuer)))
            yield return new(SymptomKind.UnknownIssuer, member.Name);
        if (used.Has(UsedSecrets.RefusesFiles))
            yield return new(SymptomKind.RefusedFiles, member.Name);
    }
}
