using Praetor.Api.Config;
using Praetor.Core.Background;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent;
using Praetor.Transport.Tls;
using static Praetor.Api.Hosting.Gossip.UsedSecrets;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>Publishes this agent's <see cref="UsedSecrets"/>, by which rotations and the doctor see what it runs with.</summary>
internal static class SecretsTag
{
    /// <summary>Keeps the tags up to date until the agent stops. An agent without any secret has none.</summary>
    public static void Start(AgentContext context, AgentCertificates certificates, GossipPools pools, LocalAgent agent)
    {
        if (!context.Config.Acl.Enabled && pools.Lan.Keys.Count == 0 && !certificates.Rpc.Settings.IsOutgoing)
            return;
        var holdings = new OwnHoldings(context, agent, pools);
        context.Duties.Loop("secrets tag", async cancellation =>
        {
            while (true)
            {
                string marks = string.Join(',', InUse(context, certificates.Rpc).Select(MarkOf));
                var used = new UsedSecrets(marks, DetailsOf(context, certificates));
                pools.PublishSecrets(context.Config.Acl.Enabled ? used with { Held = holdings.Report(used) } : used);
                await context.Time.Delay(TimeSpan.FromSeconds(1), cancellation).ConfigureAwait(false);
            }
        });
    }

    private static IEnumerable<string> InUse(AgentContext context, TlsContext tls) =>
    [
        context.Current.EncryptKey,
        .. new[] { context.Tokens.OfAgent, context.Tokens.OfDns }.Where(IsRandom),
        .. tls.Authorities.Select(static each => each.ExportCertificatePem()).Distinct().TakeLast(MaxAuthorities),
        tls.IssuerOfFile ?? "",
    ];

    private static string DetailsOf(AgentContext context, AgentCertificates certificates)
    {
        (AgentConfig config, AgentTokens own, Transport.Tls.TlsSettings tls) = (context.Current, context.Tokens, certificates.Rpc.Settings);
        string[] tokens = [.. TokenNames.Select(name => !context.Config.Acl.Enabled ? ""
            : name != InitialManagement ? own[name]
            : config.Server ? config.Acl.Tokens.GetValueOrDefault(name, "") : "")];
        static string If(bool holds, char trait) => holds ? $"{trait}" : "";
        return string.Concat(tokens.Select(token => IsRandom(token) ? $"{ClaimOf(context.Config.NodeName, token)}," : ","))
            + If(context.Config.Acl.Enabled, ReportsHoldings) + If(context.Config.Acl.Enabled, ReportsAskers)
            + If(tls.IsOutgoing, VerifiesServers) + If(tls.CertFile != tls.KeyFile, HasKeyFile) + If(certificates.AreRefused, RefusesFiles)
            + (context.Config.Acl.EnableTokenPersistence ? If(own.HasChanges || config.Acl.PrefersConfiguredTokens, HasPersistedToken)
                : If(own.HasChanges, HasUnsavedToken))
            + If(Array.Exists(tokens, static token => token.Length > 0 && !IsRandom(token)), HasChosenToken);
    }
}
