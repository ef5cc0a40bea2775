using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Tests.Agent.Checks;

namespace Praetor.Tests.Integrations.CloudJoin;

public class KubernetesTests
{
    private const string Pods = """
        {"metadata": {}, "items": [
          {"metadata": {}, "spec": {"containers": []}, "status": {"phase": "Running", "podIP": "10.0.0.1", "hostIP": "192.0.2.1"}},
          {"metadata": {"annotations": {"consul.hashicorp.com/auto-join-port": "serf"}},
           "spec": {"containers": [{"name": "side"}, {"ports": [{"name": "http", "containerPort": 8500}, {"name": "serf", "containerPort": 8301, "hostPort": 18301}]}]},
           "status": {"phase": "Running", "podIP": "2001:db8::2", "hostIP": "192.0.2.2"}},
          {"metadata": {"annotations": {"consul.hashicorp.com/auto-join-port": "9301"}}, "spec": {"containers": []}, "status": {"phase": "Running", "podIP": "10.0.0.3", "hostIP": "192.0.2.3"}},
          {"metadata": {}, "spec": {"containers": []}, "status": {"phase": "Pending"}}]}
        """;

    [Theory]
    [InlineData("", "/api/v1/namespaces/default/pods?", "10.0.0.1 [2001:db8::2]:8301 10.0.0.3:9301")]
    [InlineData(" namespace=prod host_network=true", "/api/v1/namespaces/prod/pods?", "192.0.2.1 192.0.2.2:18301 192.0.2.3:9301")]
    public async Task Running_pods_are_found_with_a_kubeconfig(string more, string path, string expected)
    {
        await using var cloud = new Cloud(static request => request.Contains("\r\nAuthorization: Bearer T0KEN\r\n", StringComparison.Ordinal) ? Cloud.Ok(Pods) : Cloud.NotFound);
        cloud.Files["/etc/kube.yaml"] = Kubeconfig(cloud.Server.Url, "    token: T0KEN");

        Assert.Equal(expected.Split(' '), await cloud.FindAsync($"provider=k8s kubeconfig=/etc/kube.yaml label_selector=\"app=consul,component=server\"{more}"));

        Assert.StartsWith($"GET {path}limit=500&labelSelector=app%3Dconsul%2Ccomponent%3Dserver&fieldSelector= HTTP/1.1\r\n", Assert.Single(cloud.Server.Requests), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_may_make_the_credentials()
    {
        await using var cloud = new Cloud(static request => request.Contains("\r\nAuthorization: Bearer made-T0KEN\r\n", StringComparison.Ordinal) ? Cloud.Ok(Pods) : Cloud.NotFound);
        cloud.Files["/home/me/.kube/config"] = Kubeconfig(cloud.Server.Url, """
                exec:
                  apiVersion: client.authentication.k8s.io/v1beta1
                  command: sh
                  args:
                  - -c
                  - 'printf ''{"status":{"token":"%s"}}'' "$MADE"'
                  env:
                  - name: MADE
                    value: made-T0KEN
            """);

        Assert.Equal(3, (await cloud.FindAsync("provider=k8s")).Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_pod_asks_its_own_cluster_and_trusts_nobody_else(bool isTrusted)
    {
        using X509Certificate2 certificate = Probe.Certificate([], [IPAddress.Loopback]);
        using X509Certificate2 other = Probe.Certificate([], [IPAddress.Loopback]);
        await using var server = new CannedServer(static request => request.Contains("\r\nAuthorization: Bearer T0KEN\r\n", StringComparison.Ordinal) ? Cloud.Ok(Pods) : Cloud.NotFound, certificate);
        await using var cloud = new Cloud(static _ => Cloud.NotFound);
        (cloud.Variables["KUBERNETES_SERVICE_HOST"], cloud.Variables["KUBERNETES_SERVICE_PORT"]) = ("127.0.0.1", $"{server.Port}");
        cloud.Files["/var/run/secrets/kubernetes.io/serviceaccount/token"] = "T0KEN\n";
        cloud.Files["/var/run/secrets/kubernetes.io/serviceaccount/ca.crt"] = (isTrusted ? certificate : other).ExportCertificatePem();

        if (isTrusted)
            Assert.Equal(3, (await cloud.FindAsync("provider=k8s")).Count);
        else
            Assert.StartsWith("127.0.0.1: x509: certificate signed by unknown authority", await cloud.ErrorAsync("provider=k8s"),
                StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_kubeconfig_is_told_without_its_path()
    {
        await using var cloud = new Cloud(static _ => Cloud.NotFound);
        Assert.Equal("kubeconfig does not exist, and this is no pod", await cloud.ErrorAsync("provider=k8s kubeconfig=/TOPSECRET"));
    }

    [Theory]
    [InlineData("a: 1\nb:\n  c: 'it''s'\n  d: \"x\\ty: z\" # comment\n", """{"a":"1","b":{"c":"it's","d":"x\ty: z"}}""")]
    [InlineData("---\nlist:\n- a: b\n  c:\n  - d\n- plain # no\nlast: null\n", """{"list":[{"a":"b","c":["d"]},"plain"],"last":null}""")]
    [InlineData("a:\n    - {}\n    -\n      b: http://x:1\nc: []\n", """{"a":[{},{"b":"http://x:1"}],"c":[]}""")]
    [InlineData("hint: Install the plugin by\n  following this\nb: |\n  x\n",
        """{"hint":"Install the plugin by following this","b":"x\n"}""")]
    [InlineData("a: &x {b: [1, '~'], c: 2}\nd: *x\ne: {c: 3, <<: *x}", """
        {"a":{"b":["1","~"],"c":"2"},"d":{"b":["1","~"],"c":"2"},"e":{"b":["1","~"],"c":"3"}}
        """)]
    [InlineData("# comment\r\n---\r\n{a: \"b\",}\r\n---\r\nc: d\r\n", """{"a":"b"}""")]
    [InlineData("{\"a\": 1}", """{"a":1}""")]
    [InlineData("", "null")]
    public void The_YAML_of_a_kubeconfig_is_read(string text, string expected) =>
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), YamlText.Parse(text, "file")));

    [Theory]
    [InlineData("a: 1\nb: TOPSECRET: c\n", 2)]
    [InlineData("a: 1\nb: *TOPSECRET\n", 2)]
    [InlineData("a: \"TOPSECRET", 1)]
    [InlineData("a: &x [*x]", 1)]
    [InlineData("a: 1\nb:\n- c:\n\td: 2\n", 3)]
    public void Malformed_YAML_is_an_error_with_its_line_and_without_its_text(string text, int line) =>
        Assert.Equal($"file is not valid YAML near line {line}", YamlError(text));

    [Fact]
    public void YAML_that_is_too_deep_or_expands_too_much_is_an_error()
    {
        string aliases = string.Concat(Enumerable.Range(0, 30).Select(static at => $"a{at + 1}: &a{at + 1} [*a{at}, *a{at}]\n"));

        Assert.StartsWith("file is not valid YAML", YamlError(new string('[', 100) + new string(']', 100)), StringComparison.Ordinal);
        Assert.StartsWith("file is not valid YAML", YamlError($"a0: &a0 x\n{aliases}"), StringComparison.Ordinal);
    }

    /// <summary>The answers for the namespace default and for all are the phase of one pod, no pod, or a refusal.</summary>
    [Theory]
    [InlineData("Running", "Running", "10.0.0.1")]
    [InlineData("Running", "403", "10.0.0.1")]
    [InlineData("Pending", "Running", "")]
    [InlineData("none", "Running", "10.0.0.2")]
    [InlineData("Failed", "Running", "10.0.0.2")]
    [InlineData("403", "Running", "10.0.0.2")]
    [InlineData("none", "403", "")]
    public async Task Without_a_namespace_default_is_tried_and_then_all(string inDefault, string inAll, string expected)
    {
        static string Answer(string what, string address) => what == "403"
            ? CannedServer.Answer("403 Forbidden")
            : PodList(what == "none" ? [] : [Pod(address, phase: what)]);
        await using Cloud cloud = Cluster(request => request.StartsWith("GET /api/v1/pods?", StringComparison.Ordinal)
            ? Answer(inAll, "10.0.0.2")
            : Answer(inDefault, "10.0.0.1"));

        Assert.Equal(expected, string.Join(' ', await cloud.FindAsync("provider=k8s")));
    }

    [Theory]
    [InlineData("True", "10.0.0.2")]
    [InlineData("Unknown", "10.0.0.1 10.0.0.2")]
    public async Task Pods_that_are_not_ready_count_only_if_none_is(string second, string expected)
    {
        await using Cloud cloud = Cluster(_ => PodList(Pod("10.0.0.1", ready: "False"), Pod("10.0.0.2", ready: second)));
        Assert.Equal(expected.Split(' '), await cloud.FindAsync("provider=k8s"));
    }

    [Fact]
    public async Task A_pod_with_an_unusable_port_is_skipped()
    {
        await using Cloud cloud = Cluster(static _ => PodList(Pod("10.0.0.1", port: "x"), Pod("10.0.0.2", port: "70000"), Pod("10.0.0.3")));
        Assert.Equal(["10.0.0.3"], await cloud.FindAsync("provider=k8s"));
    }

    [Fact]
    public async Task An_unusable_port_is_an_error_if_no_other_pod_is_found()
    {
        await using Cloud cloud = Cluster(static _ => PodList(Pod("10.0.0.1", port: "x")));
        Assert.Equal("a pod's annotation consul.hashicorp.com/auto-join-port names no port of it", await cloud.ErrorAsync("provider=k8s"));
    }

    [Fact]
    public async Task The_files_that_KUBECONFIG_lists_are_merged()
    {
        await using Cloud cloud = Cluster(static request => Cloud.Ok(Cloud.Has(request, "Authorization: Bearer first") ? Pods : ""));
        cloud.Set("KUBECONFIG=/none:/users/config:/home/me/.kube/config");
        cloud.Files["/users/config"] = "users: [{name: u1, user: {tokenFile: token}}]";
        cloud.Files["/users/token"] = "first\n";

        Assert.Equal(3, (await cloud.FindAsync("provider=k8s")).Count);
    }

    [Theory]
    [InlineData("current-context: mine", "", "kubeconfig has no current-context")]
    [InlineData("name: mine", "name: x", "kubeconfig: the current context is not among the contexts")]
    [InlineData("- name: c1", "- name: x", "kubeconfig: the current context names no cluster with a server")]
    public async Task The_missing_part_of_a_kubeconfig_is_named(string part, string instead, string expected)
    {
        await using Cloud cloud = Cluster(static _ => Cloud.NotFound);
        cloud.Files["/home/me/.kube/config"] = cloud.Files["/home/me/.kube/config"].Replace(part, instead, StringComparison.Ordinal);

        Assert.Equal(expected, await cloud.ErrorAsync("provider=k8s"));
    }

    private static string YamlError(string text) => Assert.Throws<IOException>(() => YamlText.Parse(text, "file")).Message;

    private static Cloud Cluster(Func<string, string> answer)
    {
        var cloud = new Cloud(answer);
        cloud.Files["/home/me/.kube/config"] = Kubeconfig(cloud.Server.Url, "    token: T0KEN");
        return cloud;
    }

    private static string PodList(params string[] pods) => Cloud.Ok($$"""{"items":[{{string.Join(',', pods)}}]}""");

    private static string Pod(string address, string phase = "Running", string ready = "True", string port = "") => $$"""
        {"metadata": {"annotations": {"consul.hashicorp.com/auto-join-port": "{{port}}"} },
         "status": {"phase": "{{phase}}", "podIP": "{{address}}", "conditions": [{"type": "Ready", "status": "{{ready}}"}]} }
        """;

    private static string Kubeconfig(string server, string user) => $"""
        apiVersion: v1
        kind: Config
        current-context: mine
        contexts:
        - context:
            cluster: c1
            user: u1
          name: mine
        - name: other
          context: ~
        clusters:
        - name: c1
          cluster:
            server: "{server}"
        users:
        - name: u1
          user:
        {user}
        """;
}
