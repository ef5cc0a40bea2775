using System.Text.Json;
using Praetor.Api.Config;

namespace Praetor.Tests.Config;

/// <summary>The stanza kubernetes (kubernetes 2, 3.1).</summary>
public class KubernetesKeysTests
{
    private const string Sync = """
        {"enabled": true, "token": "t", "node_name": "n", "owner": "o", "take_over": true, "default": false, "service_prefix": "p",
         "add_namespace_suffix": false, "tag": "g", "allow_namespaces": ["a"], "deny_namespaces": [], "cluster_ip_services": false,
         "load_balancer_endpoints": true, "node_port_address": "InternalOnly", "mesh": true, "mesh_routing": "kubernetes"}
        """;

    [Theory]
    [InlineData("{}", """[false,"","k8s-sync","",false,true,"",true,"k8s",["*"],["kube-system","kube-public"],true,false,0,false]""")]
    [InlineData(Sync, """[true,"t","n","o",true,false,"p",false,"g",["a"],[],false,true,2,true]""")]
    public void Each_key_of_the_sync_has_its_default_and_is_read(string sync, string expected)
    {
        KubernetesSettings read = ConfigHarness.Good($$"""{"kubernetes": {"sync": {{sync}} } }""").Kubernetes;

        IEnumerable<object?> rules = read.Sync.GetType().GetProperties().Select(each => each.GetValue(read.Sync));
        Assert.Equal(expected, JsonSerializer.Serialize<object?[]>([read.Syncs, read.SyncToken, .. rules]));
    }

    [Theory]
    [InlineData("""{"stateful_set_pod": "a/b-0"}""", "kubernetes.stateful_set_pod: only servers")]
    [InlineData("""{"stateful_set_pod": "b"}""", "in the form NAMESPACE/NAME-ORDINAL")]
    [InlineData("""{"config_entries": "a/b"}""", "kubernetes.config_entries: only servers")]
    [InlineData("""{"mesh_login": true}""", "kubernetes.mesh_login: only servers")]
    [InlineData("""{"sync": {"node_name": "a/b"}}""", "kubernetes.sync.node_name")]
    [InlineData("""{"sync": {"node_port_address": "1"}}""", "is none of ExternalFirst")]
    [InlineData("""{"sync": {"mesh_routing": "accounts"}}""", "is not supported. Set it to kubernetes")]
    public void A_bad_value_is_refused(string stanza, string error) =>
        Assert.Contains(error, ConfigHarness.Error($$"""{"kubernetes": {{stanza}} }"""));

    [Fact]
    public void Settings_of_a_sync_that_nobody_has_enabled_get_a_warning() =>
        Assert.Contains("kubernetes.sync.enabled", ConfigHarness.Warnings("""{"kubernetes": {"sync": {"tag": "a"}}}"""));
}
