using System.Text.RegularExpressions;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core.Codec;

namespace Praetor.Api.Config;

/// <summary>The <c>kubernetes</c> stanza (kubernetes 2, 3.1, 6, 7).</summary>
/// <param name="keys">The merged keys.</param>
public sealed partial class KubernetesSettings(ConfigReader keys)
{
    [Setting("File that names the Kubernetes cluster; empty means that of this pod, or the user's file.")]
    public string Kubeconfig { get; } = keys.Text("kubernetes.kubeconfig");

    [Setting("kubernetes.stateful_set_pod", "`NAMESPACE/NAME` of this server's pod, so that it follows its StatefulSet.")]
    public string StatefulSetPod { get; } = PodOf(keys);

    [Setting("kubernetes.config_entries", "`NAMESPACE/NAME` of a ConfigMap, whose config entries the leader keeps.")]
    public string ConfigEntries { get; } = ConfigMapOf(keys);

    [Setting("kubernetes.mesh_login", "The leader creates the auth method with which the sidecars of pods log in.")]
    public bool HasMeshLogin { get; } = MeshLoginOf(keys);

    [Setting("Secret token for `config_entries` and `mesh_login`; empty means the agent's token.")]
    public string Token { get; } = keys.Text("kubernetes.token");

    [Setting("This agent offers to copy [Kubernetes Services](../Guides/kubernetes.md) into the catalog.")]
    public bool Syncs { get; } = keys.Flag("kubernetes.sync.enabled");

    [Setting("Secret token of the sync; empty means the agent's token.")]
    public string SyncToken { get; } = keys.Text("kubernetes.sync.token");

    [Setting("kubernetes.sync.node_name", "The node that gets all instances; each Kubernetes cluster needs its own.", Part = "NodeName")]
    [Setting("kubernetes.sync.owner", "Tells apart several syncs of one cluster.", Part = "Owner")]
    [Setting("kubernetes.sync.take_over", "Adopts the node of HashiCorp's sync, which must have stopped.", Part = "TakesOver")]
    [Setting("kubernetes.sync.default", "Syncs Services that lack the annotation `service-sync`.", Part = "IsDefault")]
    [Setting("kubernetes.sync.service_prefix", "Begins the name of each service.", Part = "Prefix")]
    [Setting("kubernetes.sync.add_namespace_suffix", "Ends the name of each service with `-NAMESPACE`.", Part = "AddsNamespace")]
    [Setting("kubernetes.sync.tag", "First tag of each instance.", Part = "Tag")]
    [Setting("kubernetes.sync.allow_namespaces", "Namespaces that are synced; `*` means all.", Part = "Allowed")]
    [Setting("kubernetes.sync.deny_namespaces", "Namespaces that are never synced.", Part = "Denied")]
    [Setting("kubernetes.sync.cluster_ip_services", "Syncs Services of the type ClusterIP.", Part = "HasClusterIps")]
    [Setting("kubernetes.sync.load_balancer_endpoints", "A LoadBalancer gets the addresses of its pods.",
        Part = "HasLoadBalancerEndpoints")]
    [Setting("kubernetes.sync.node_port_address", "For NodePorts: `ExternalFirst`, `ExternalOnly` or `InternalOnly`.", Part = "NodePorts")]
    [Setting("kubernetes.sync.mesh", "Writes the entries of [pods with a sidecar](../Guides/kubernetes-mesh.md).", Part = "HasMesh")]
    public SyncRules Sync { get; } = RulesOf(keys, new SyncRules());

    [Setting("kubernetes.sync.mesh_routing", "What routes calls between pods. The only value is `kubernetes`.")]
    public string MeshRouting { get; } = RoutingOf(keys);

    private static string PodOf(ConfigReader keys)
    {
        const string Key = "kubernetes.stateful_set_pod";
        string pod = keys.Text(Key);
        if (pod.Length > 0 && !(PodName().IsMatch(pod) && keys.Flag("server")))
            keys.Report($"{Key}: only servers can have it, in the form NAMESPACE/NAME-ORDINAL");
        return pod;
    }

    private static string ConfigMapOf(ConfigReader keys)
    {
        const string Key = "kubernetes.config_entries";
        string name = keys.Text(Key);
        if (name.Length > 0 && !(ObjectName().IsMatch(name) && keys.Flag("server")))
            keys.Report($"{Key}: only servers can have it, in the form NAMESPACE/NAME");
        return name;
    }

    private static bool MeshLoginOf(ConfigReader keys)
    {
        const string Key = "kubernetes.mesh_login";
        if (keys.Flag(Key) && !(keys.Flag("server") && keys.Flag("acl.enabled")))
            keys.Report($"{Key}: only servers with acl.enabled can have it");
        return keys.Flag(Key);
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
            HasMesh = keys.Flag(Key + "mesh"),
        };
    }

    private static string RoutingOf(ConfigReader keys)
    {
        const string Key = "kubernetes.sync.mesh_routing", Only = "kubernetes";
        string text = keys.Text(Key, Only);
        if (text is not ("" or Only))
            keys.Report($"{Key}: {GoQuote.Quote(text)} is not supported. Set it to {Only} after the steps in the changelog, or remove it");
        return text;
    }

    [GeneratedRegex(@"^[a-z0-9-]+/[a-z0-9.-]+-[0-9]{1,9}\z")]
    private static partial Regex PodName();

    [GeneratedRegex(@"^[a-z0-9-]+/[a-z0-9.-]+\z")]
    private static partial Regex ObjectName();
}
