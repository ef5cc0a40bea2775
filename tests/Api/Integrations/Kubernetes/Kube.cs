using System.Text.Json;

namespace Praetor.Tests.Integrations.Kubernetes;

/// <summary>Objects as the API of Kubernetes sends them. .ci/kubernetes tests against the real one.</summary>
internal static class Kube
{
    private const string Ready = """ "podIP": "10.0.0.1", "conditions": [{"type": "Ready", "status": "True"}] """;

    /// <summary>An annotation is written KEY=VALUE, without the prefix.</summary>
    public static string Service(string name, string type = "ClusterIP", string space = "shop", string annotation = "", string more = "")
    {
        string annotations = annotation.Split('=', 2) is [var key, var value]
            ? $"\"consul.hashicorp.com/service-{key}\": {JsonSerializer.Serialize(value)}"
            : "";
        return $$"""
            {"metadata": {"namespace": "{{space}}", "name": "{{name}}", "annotations": { {{annotations}} } },
             "spec": {"type": "{{type}}", {{more}}
               "ports": [{"name": "http", "port": 80, "nodePort": 30080}, {"name": "admin", "port": 90, "nodePort": 30090}]},
             "status": {"loadBalancer": {"ingress": [{"hostname": "lb.example.com"}]} } }
            """.ReplaceLineEndings(" ");
    }

    /// <summary>An address that ends with ! is not ready.</summary>
    public static string Slice(string service, string addresses, string name = "a", string space = "shop")
    {
        IEnumerable<string> endpoints = addresses.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(address => $$"""
            {"addresses": ["{{address.TrimEnd('!')}}"], "conditions": { {{(address.EndsWith('!') ? "\"ready\": false" : "")}} },
             "nodeName": "n1", "targetRef": {"kind": "Pod", "name": "pod"} }
            """);
        return $$"""
            {"metadata": {"namespace": "{{space}}", "name": "{{service}}-{{name}}",
               "labels": {"kubernetes.io/service-name": "{{service}}"} },
             "ports": [{"name": "admin", "port": 9090}, {"name": "http", "port": 8080}], "endpoints": [{{string.Join(',', endpoints)}}]}
            """.ReplaceLineEndings(" ");
    }

    /// <summary>A Service in front of the pods of <see cref="Pod"/>.</summary>
    public static string Front(string name, string address = "10.96.0.5") => $$"""
        {"metadata": {"namespace": "shop", "name": "{{name}}", "annotations": {"consul.hashicorp.com/service-sync": "false"} },
         "spec": {"type": "ClusterIP", "clusterIP": "{{address}}", "selector": {"app": "a"},
           "ports": [{"port": 80, "targetPort": "http"}]} }
        """.ReplaceLineEndings(" ");

    /// <summary>A pod with a sidecar. Its annotation is written KEY=VALUE, without the prefix.</summary>
    public static string Pod(string annotation = "connect-inject=true", string account = "web", string space = "shop", string spec = "",
        string metadata = "", string status = Ready) => $$"""
        {"metadata": {"namespace": "{{space}}", "name": "p1", "labels": {"app": "a"}, {{metadata}}
           "annotations": {"consul.hashicorp.com/{{annotation.Split('=')[0]}}": "{{annotation.Split('=')[1]}}"} },
         "spec": {"serviceAccountName": "{{account}}", {{spec}}
           "containers": [{"ports": [{"name": "admin", "containerPort": 9090}, {"name": "http", "containerPort": 8080}]}]},
         "status": { {{status}} } }
        """.ReplaceLineEndings(" ");

    public static string List(IEnumerable<string> items, string next = "") =>
        $$"""{"metadata": {"resourceVersion": "7", "continue": "{{next}}"}, "items": [{{string.Join(',', items)}}]}""";

    public static string Status(int code, string message) => $$"""{"kind": "Status", "code": {{code}}, "message": "{{message}}"}""";

    public static string Event(string type, string item) => $$"""{"type": "{{type}}", "object": {{item}} }""" + "\n";
}
