using System.Text.RegularExpressions;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core.Codec;

namespace Praetor.Api.Config;

/// <summary>The <c>kubernetes</c> stanza (kubernetes 2, 3.1).</summary>
/// <param name="keys">The merged keys.</param>
public sealed partial class KubernetesSettings(ConfigReader keys)
{
    /// <summary>Empty for the cluster of this pod, or the user's kubeconfig.</summary>
    public string Kubeconfig { get; } = keys.Text("kubernetes.kubeconfig");

    /// <summary>NAMESPACE/NAME of this server's pod; empty if it follows no StatefulSet.</summary>
    public string StatefulSetPod { get; } = PodOf(keys);

    /// <summary>Whether this agent offers to write the catalog.</summary>
    public bool Syncs { get; } = keys.Flag("kubernetes.sync.enabled");

    /// <summary>Empty for the agent's token. Secret.</summary>
    public string SyncToken { get; } = keys.Text("kubernetes.sync.token");

    /// <summary>What is synced, and how.</summary>
    public SyncRules Sync { get; } = RulesOf(keys, new SyncRules());

    private static string PodOf(ConfigReader keys)
    {
        const string Key = "kubernetes.stateful_set_pod";
        string pod = keys.Text(Key);
        if (pod.Length > 0 && !(PodName().IsMatch(pod) && keys.Flag("server")))
            keys.Report($"{Key}: only servers can have it, in the form NAMESPACE/NAME-ORDINAL");
        return pod;
    }

    private static SyncRules RulesOf(ConfigReader keys, SyncRules unset)
    {
        const string Key = "kubernetes.sync.";
        IReadOnlyList<string> List(string name, IReadOnlyList<string> otherwise) =>
            keys.IsSet(Key + name) ? keys.List(Key + name) : otherwise;
        string node = keys.Text(Key + "node_name", unset.NodeName), ports = keys.Text(Key + "node_port_address", $"{unset.NodePorts}");
        if (ConfigRules.CheckName(Key + "node_name", node, canBeEmpty: false) is { } problem)
            keys.Report(problem);
        if (!Enum.TryParse(ports, out NodePortAddress address) || !Enum.GetNames<NodePortAddress>().Contains(ports))
            keys.Report($"{Key}node_port_address: {GoQuote.Quote(ports)} is none of ExternalFirst, ExternalOnly and InternalOnly");
        if (keys.IsSet("kubernetes.sync") && !keys.IsSet(Key + "enabled"))
            keys.Warnings.NoEffect("kubernetes.sync", $"kubernetes.sync has no effect without {Key}enabled");
        return new SyncRules
        {
            NodeName = node,
            Owner = keys.Text(Key + "owner"),
            TakesOver = keys.Flag(Key + "take_over"),
            IsDefault = keys.Flag(Key + "default", unset.IsDefault),
            Prefix = keys.Text(Key + "service_prefix"),
            AddsNamespace = keys.Flag(Key + "add_namespace_suffix", unset.AddsNamespace),
            Tag = keys.Text(Key + "tag", unset.Tag),
            Allowed = List("allow_namespaces", unset.Allowed),
            Denied = List("deny_namespaces", unset.Denied),
            HasClusterIps = keys.Flag(Key + "cluster_ip_services", unset.HasClusterIps),
            HasLoadBalancerEndpoints = keys.Flag(Key + "load_balancer_endpoints"),
            NodePorts = address,
        };
    }

    [GeneratedRegex(@"^[a-z0-9-]+/[a-z0-9.-]+-[0-9]{1,9}\z")]
    private static partial Regex PodName();
}
