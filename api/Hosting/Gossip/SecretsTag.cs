using System.Security.Cryptography;
using System.Text;
using Praetor.Transport.Tls;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>
/// The tag by which a rotation sees that a member uses a new secret (cli 13.2). It lists short hashes of the configured gossip key, the
/// agent and DNS tokens, the trusted CAs, and the issuer of the agent's certificate. Only agents that are set up as by init have it.
/// </summary>
internal static class SecretsTag
{
    public const string Name = "uses";

    private const int MaxAuthorities = 8;

    public static string MarkOf(string secret) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(secret)), 0, 5);

    public static bool Has(string tag, string secret) => tag.Contains(MarkOf(secret), StringComparison.Ordinal);

    /// <summary>Keeps the tag up to date until the agent stops.</summary>
    public static void Start(AgentContext context, TlsContext tls, GossipPools pools)
    {
        if (context.Config is not { AutoReload: true, Acl.Enabled: true, EncryptKey.Length: > 0, Tls.VerifyServerHostname: true })
            return;
        context.RunInBackground("secrets tag", async cancellation =>
        {
            while (true)
            {
                pools.PublishSecrets(string.Join(',', InUse(context, tls).Select(MarkOf)));
                await Task.Delay(TimeSpan.FromSeconds(1), context.Time, cancellation).ConfigureAwait(false);
            }
        });
    }

    private static IEnumerable<string> InUse(AgentContext context, TlsContext tls) =>
    [
        context.Current.EncryptKey,
        // A token that a person has chosen could be guessed from its hash.
        .. new[] { context.Tokens.OfAgent, context.Tokens.OfDns }.Where(static token => Guid.TryParse(token, out _)),
        .. tls.Authorities.Select(static each => each.ExportCertificatePem()).Distinct().TakeLast(MaxAuthorities),
        tls.Settings.CertFile.Length > 0 ? tls.Certificate!.TargetCertificate.Issuer : "",
    ];
}
