using Praetor.Core.Codec;

namespace Praetor.Core.Doctor;

/// <summary>Findings about dead secrets, false servers, hosts of an earlier cluster, registrations, Envoys and dead targets.</summary>
internal static class SymptomChecks
{
    public const string RepairTrust = $"Restart no agent yet. {Sync} Otherwise correct ca_file and cert_file, and reload.";

    private const string Sync = "Run `praetor init -sync` beside the directory of `init`, or repeat the last rotation with its -out "
        + "(runbooks/rotate.md). With the chart, follow Replace a secret in kubernetes.md instead.";
    private const string DeleteKeyring = "delete serf/*.keyring in its data directory (after a move from Consul, in praetor-move there)";
    private const string Stolen = "follow runbooks/stolen-host.md (`praetor evict NAME`).";
    private const string RenewToken = $"{Sync} If you have revoked the token, run `praetor rotate tokens` in place of that. "
        + "Otherwise put a valid token into acl.tokens.";

    /// <summary>Reports the members that cannot be verified, and returns the others: nothing else that the first say counts.</summary>
    public static List<SeenAgent> WithoutUnverified(IReadOnlyList<SeenAgent> agents, FindingList found)
    {
        List<SeenAgent> others = [.. agents];
        // A new server with a wrong CA can verify no other server, so only the leader's report counts.
        foreach (Symptom symptom in new Quorum(agents).Newest?.Facts?.Symptoms ?? [])
        {
            if (symptom.Kind != SymptomKind.Unverified)
                continue;
            others.RemoveAll(agent => agent.Name == symptom.Node);
            found.Add(true, Topics.Members, [new(symptom.Node, "")],
                $"A member claims to be a server, but cannot be verified at {symptom.Detail.TrimEnd('.')}.",
                "If it is yours, open its server port, or correct its certificate and restart it: after a reload, its open connections "
                + $"keep the old one. If not, {Stolen}");
        }

        return others;
    }

    public static void Check(Symptom symptom, FindingList found)
    {
        SeenAgent[] node = symptom.Node.Length > 0 ? [new(symptom.Node, "")] : [];
        switch (symptom.Kind)
        {
            case SymptomKind.DeadToken:
                found.Add(true, Topics.Tokens, node, $"The {symptom.Detail} token does not exist, or has expired.", RenewToken);
                break;
            case SymptomKind.DeadHolding:
                found.WarnOfDeadSecret(Topics.Tokens, node, $"An agent holds a token that does not exist, for {symptom.Detail}.",
                    "Give it a valid token: edit the file and reload, or register it again. Until then it cannot change or read anything.");
                break;
            case SymptomKind.StoppedByToken:
                found.Warn(Topics.Tokens, node, "Client agents cannot start: their token does not exist, or lacks node:write.", RenewToken);
                break;
            case SymptomKind.StoppedByClock:
                found.Warn(Topics.Clock, node,
                    "Client agents cannot start: by their clocks, the servers' certificates have expired or are not yet valid.",
                    "Set the clocks of these hosts, and run NTP. Their logs show when the certificates are valid.");
                break;
            case SymptomKind.StaleKey:
                found.WarnOfDeadSecret(Topics.Encryption, node,
                    "The configured gossip key is not in the keyring: with an empty data directory, the agent could not join.",
                    $"{Sync} Otherwise set encrypt to the key of `praetor keyring -list-primary`. "
                    + "If the agent has never joined, restart it.");
                break;
            case SymptomKind.LacksAuthority:
                found.Add(true, Topics.Certificates, node,
                    "These agents lack the CA of a server's certificate: their next connection to it fails.", RepairTrust);
                break;
            case SymptomKind.UnknownIssuer:
                found.Add(true, Topics.Certificates, node,
                    "The leader lacks the CA of these agents' certificates: their next connection fails.", RepairTrust);
                break;
            case SymptomKind.RefusedFiles:
                found.Add(true, Topics.Certificates, node,
                    "A reload has refused the files of TLS, and a restart would use them. The agent's log has the cause.", RepairTrust);
                break;
            case SymptomKind.MissedRotation:
                found.Warn(Topics.Members, node, "Failed agents have missed a rotation, and cannot return with their old secrets.",
                    "Unless the host was stolen, run `praetor init -sync -also=NAME`, or give it its files from the last -out. Then "
                    + $"{DeleteKeyring}, and restart the agent. Remove one that is gone with `force-leave`.");
                break;
            case SymptomKind.UnfinishedChange:
                found.Warn(Topics.Settings, [], $"{symptom.Detail}, and has not ended: old and new secrets may both be valid.",
                    "Run the same command again. `praetor rotate status` shows it, and `praetor rotate abandon` gives it up.");
                break;
            case SymptomKind.Undecryptable:
                found.Warn(Topics.Encryption, node, $"Gossip from {symptom.Detail} cannot be decrypted: that host uses another key.",
                    $"If it belongs here, correct its encrypt, {DeleteKeyring}, and restart it. If the servers "
                    + "were rebuilt with an old key, see runbooks/restore.md. If it is a server of a datacenter that has missed a "
                    + "rotation, follow runbooks/rotate.md instead. Block an evicted host in the firewall.");
                break;
            case SymptomKind.Redirected:
                found.Add(true, Topics.Members, node, $"The catalog and DNS give a wrong address for this server: {symptom.Detail}.",
                    "Anti-entropy corrects it within minutes. Only the server's own token should have node:write on it, as "
                    + $"`praetor init -add-server` arranges. If you did not change it, {Stolen}");
                break;
            case SymptomKind.StartedEmpty or SymptomKind.NotRestored:
                bool isEmpty = symptom.Kind == SymptomKind.StartedEmpty;
                found.Add(isEmpty, Topics.Backups, node, "The servers were replaced: client agents knew another cluster, and this one "
                    + (isEmpty ? "is empty." : "has taken writes without a restore."),
                    "Restore a snapshot from before the loss (runbooks/restore.md). If you meant to start empty, use "
                    + $"`doctor -skip=backups`: this finding ends {Thresholds.DamageHours} hours after the replacement.");
                break;
            case SymptomKind.AwaitedAgent:
                found.Warn(Topics.Members, node,
                    "The agents of imported nodes have not joined: their checks do not run here, and Consul can grant their locks, too.",
                    "Replace Consul on these hosts before programs write or take locks (migrating.md). Deregister nodes that are gone.");
                break;
            case SymptomKind.RefusedRegistration:
                found.Warn(Topics.Catalog, node, $"An agent is out of sync: {symptom.Detail}.",
                    "Register it again with a token that may write it. Deregistrations need an agent token with node:write.");
                break;
            case SymptomKind.LeftHealthy:
                found.Add(true, Topics.Catalog, node, $"What has failed or moved may still count as healthy: {symptom.Detail}.",
                    "Give the agent a token with node:write (`praetor acl set-agent-token agent TOKEN`), and register it again.");
                break;
            case SymptomKind.RepeatedId:
                found.Warn(Topics.Catalog, node, $"An ID is repeated: {symptom.Detail}.",
                    "Give each service and check of an agent an ID of its own, and register both again.");
                break;
            case SymptomKind.StuckWatch:
                found.Warn(Topics.Settings, node, $"A watch waits for a handler that has run for over a minute: {symptom.Detail}.",
                    "If that process hangs, end it. A handler should start lasting programs in the background.");
                break;
            case SymptomKind.OverdueCheck:
                found.Warn(Topics.Catalog, node, $"A Docker check has outlasted its timeout, and keeps its last status: {symptom.Detail}.",
                    "End its command in the container, or repair Docker if `docker exec` hangs too. Docker cannot stop such a command, "
                    + "so begin args with `timeout`. If the command needs this long, raise the timeout of the check.");
                break;
            case SymptomKind.FailingDuty:
                DutyChecks.Check(symptom, node, found);
                break;
            case SymptomKind.SilentResolver:
                found.Warn(Topics.Settings, node, $"The host's resolver does not answer lookups of names: {symptom.Detail}.",
                    "Checks and connections that need such a name fail. Repair the name servers in /etc/resolv.conf, or the way to "
                    + "them. Remove the checks of names that are gone.");
                break;
            case SymptomKind.DeadRecursor:
                found.Warn(Topics.Settings, node, $"A DNS recursor does not answer, or sends questions back: {symptom.Detail}.",
                    "Queries for other domains wait for it, or go to the next one. Repair it, or take it out of recursors and reload.");
                break;
            case SymptomKind.BlockedLog:
                found.Warn(Topics.Settings, node, $"A destination of the log is blocked, and may lose lines: {symptom.Detail}.",
                    "Repair the program that reads it, or the disk of log_file. `praetor monitor` still shows the log.");
                break;
            case SymptomKind.CannotCallLeader:
                found.Warn(Topics.Quorum, node,
                    $"A server hears the leader {symptom.Detail}, but cannot call it: new connections or large packets fail.",
                    $"Either host can be the cause. Check the MTU, the firewalls and the certificates of both ({SickServers.Runbook}).");
                break;
            case SymptomKind.KubernetesDuty:
                found.Warn(Topics.Kubernetes, node, $"{symptom.Detail.TrimEnd('.')}.",
                    "Correct what is named; it tries again by itself. If a right is missing, Manual/kubernetes.md lists those that its "
                    + "account needs in Kubernetes, and its token in Praetor.");
                break;
            case SymptomKind.KubernetesService:
                found.Warn(Topics.Kubernetes, node, $"The catalog sync has a problem: {symptom.Detail.TrimEnd('.')}.",
                    "Correct the Service or the pod, or the rights of the sync. Other services are not affected.");
                break;
            case SymptomKind.AccountRouting:
                break;
            case SymptomKind.ReplacedToken:
                found.Warn(Topics.Tokens, [], $"A token that the servers' Secret has replaced still works: {symptom.Detail}.",
                    "A restore brings such a token back. When no pod or host uses it any more, run `praetor acl token delete -id=ID`.");
                break;
            case SymptomKind.MissingAuthorizer:
                found.Add(true, Topics.Mesh, node, $"An ext-authz extension is left out: {symptom.Detail}.",
                    "The log of its agent tells the cause. Mend the extension, or remove it. Only Envoy can apply one.");
                break;
            case SymptomKind.ClosedListener:
                found.Add(true, Topics.Mesh, node, $"A listener of a proxy is left closed, and takes no call: {symptom.Detail}.",
                    "`praetor health` and the log of its agent tell the cause. Mend the extension, the override or the certificate.");
                break;
            case SymptomKind.PinnedRoot:
                found.Warn(Topics.Mesh, node, $"An Envoy may get no change once its stream breaks: {symptom.Detail}.",
                    "Start it again with a new bootstrap, whose -grpc-ca-file has the active root (runbooks/rotate.md).");
                break;
            case SymptomKind.OutdatedEnvoy:
                found.Warn(Topics.Mesh, node, $"An Envoy is not up to date, and may enforce old intentions: {symptom.Detail}.",
                    "`praetor connect explain` and the log of its agent tell the cause. If it has stopped for good, deregister its proxy.");
                break;
            default:
                ProxyTokenChecks.Check(symptom, node, found);
                break;
        }
    }

    /// <summary>True for what a server has learned by gossip about a client agent that has answered itself.</summary>
    public static bool IsHearsay(Symptom symptom, SeenAgent teller, IReadOnlyList<SeenAgent> agents) =>
        symptom.Kind is SymptomKind.RefusedRegistration or SymptomKind.LeftHealthy or SymptomKind.RepeatedId
            or SymptomKind.SilentResolver or SymptomKind.DeadRecursor or SymptomKind.BlockedLog or SymptomKind.OverdueCheck
            or SymptomKind.FailingDuty or SymptomKind.StuckWatch
        && symptom.Node != teller.Name && agents.Any(agent => agent.Name == symptom.Node && agent.Facts is not null);
}
