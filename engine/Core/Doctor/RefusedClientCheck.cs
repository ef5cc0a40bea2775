using Praetor.Core.Ports;

namespace Praetor.Core.Doctor;

/// <summary>
/// Finds the client agents that are alive in gossip, and cut off: some server keeps refusing them, and none has a connection of theirs.
/// So a finding ends with the first accepted connection, and a forged name causes none about an agent that works.
/// </summary>
internal static class RefusedClientCheck
{
    public static void Check(IReadOnlyList<SeenAgent> agents, FindingList found)
    {
        List<ClientContacts> reports = [.. agents.Select(static agent => agent.Report?.Clients).OfType<ClientContacts>()];
        ILookup<long, RefusalCause> causes = reports.SelectMany(static each => each.Refused)
            .ToLookup(static each => each.Mark, static each => each.Cause);
        if (causes.Count == 0)
            return;
        HashSet<long> connected = [.. reports.SelectMany(static each => each.Connected)];
        SortedDictionary<int, List<SeenAgent>> byCause = [];
        foreach (SeenAgent agent in agents.Where(static each => !each.IsServer && !each.HasFailed))
        {
            long mark = ClientContacts.MarkOf(agent.Id, agent.Name);
            if (connected.Contains(mark) || !causes.Contains(mark))
                continue;
            // The higher cause says more: a refused enrollment is why a refused certificate stays.
            int cause = causes[mark].Max(static each => (int)each);
            byCause.TryAdd(cause, []);
            byCause[cause].Add(agent);
        }

        foreach ((int cause, List<SeenAgent> refused) in byCause)
        {
            string count = Words.Count(refused.Count, "client agent is", "client agents are");
            found.Add(true, Topics.Certificates, refused,
                $"{count} alive in gossip, but cut off from the servers: {TextOf((RefusalCause)cause)}. "
                + "Writes fail there, and DNS and proxies learn of no change, not even of a deny.", RemedyOf((RefusalCause)cause));
        }
    }

    private static string TextOf(RefusalCause cause) => cause switch
    {
        RefusalCause.Handshake => "the TLS handshake fails",
        RefusalCause.UntrustedCertificate => "the servers do not trust the certificate",
        RefusalCause.CertificateDates => "the certificate has expired, or is not yet valid",
        RefusalCause.NoCertificate => "the servers demand TLS with a certificate, and get none",
        RefusalCause.Hello => "the servers refuse the datacenter, the node ID, the protocol version or a release before 0.6.0",
        RefusalCause.TooManyConnections => "too many connections come from one address",
        RefusalCause.Enrollment => "the request for a new certificate is refused",
        _ => "the servers refuse the connection",
    };

    private static string RemedyOf(RefusalCause cause) => cause switch
    {
        RefusalCause.Handshake =>
            "The agent's log has the cause. Mostly its ca_file lacks the CA of the servers, or its clock is wrong. Correct it, and reload.",
        RefusalCause.UntrustedCertificate =>
            "If the servers were replaced, restore first (runbooks/restore.md). With auto_encrypt or auto_config, an agent then returns "
            + "within two minutes. Otherwise correct its cert_file, and reload.",
        RefusalCause.CertificateDates =>
            "Check the clocks of the agent and the servers. If the certificate is from cert_file, renew it, and reload.",
        RefusalCause.NoCertificate => "Give the agent verify_outgoing, and cert_file or auto_encrypt. Then restart it.",
        RefusalCause.TooManyConnections => "Raise limits.rpc_max_conns_per_client on the servers, and reload.",
        RefusalCause.Enrollment =>
            "The agent's log has the cause. Its token must exist and have node:write; auto_config needs a valid JWT. "
            + "After a restore, `praetor init -sync` brings the token back.",
        _ => "The logs of the agent and of the servers have the cause.",
    };
}
