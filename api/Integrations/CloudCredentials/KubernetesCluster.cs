using System.Net.Security;
using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Json;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>Where a cluster's API is and how to speak to it: by a kubeconfig, or as a pod of it. A class and no record: a record would show its token.</summary>
internal sealed class KubernetesCluster
{
    /// <summary>Where a pod has its token and the authority of its cluster.</summary>
    public const string ServiceAccount = "/var/run/secrets/kubernetes.io/serviceaccount";

    private const string WhatFile = "kubeconfig";

    private KubernetesCluster(string server, string? token, SslClientAuthenticationOptions tls) => (Server, Token, Tls) = (server.TrimEnd('/'), token, tls);

    /// <summary>The API's address.</summary>
    public string Server { get; }

    /// <summary>Bearer token; null if a certificate authenticates the agent.</summary>
    public string? Token { get; }

    /// <summary>The authority to trust, and the client's certificate.</summary>
    public SslClientAuthenticationOptions Tls { get; }

    /// <summary>A cluster that takes a token.</summary>
    public static KubernetesCluster Of(string server, string token, string? authorityPem) =>
        new(server, token.Trim(), TlsOf(authorityPem, null, null, skipsVerify: false));

    /// <summary>In the documented order: the line's kubeconfig, the service account of this pod, the user's kubeconfig.</summary>
    public static async Task<KubernetesCluster> FindAsync(string kubeconfig, CloudClient client, CancellationToken cancellation)
    {
        if (kubeconfig.Length == 0 && client.Variable("KUBERNETES_SERVICE_HOST") is { Length: > 0 } host
            && await client.ReadFileAsync($"{ServiceAccount}/token", "the service account's token", cancellation).ConfigureAwait(false) is { } token)
        {
            var authority = await client.ReadFileAsync($"{ServiceAccount}/ca.crt", "the service account's authority", cancellation).ConfigureAwait(false);
            var server = $"https://{Hosts.Bracketed(host)}:{client.Variable("KUBERNETES_SERVICE_PORT")}";
            return Of(server, token, authority);
        }

        // KUBECONFIG may list several files, of which some do not exist.
        var listed = Texts.FirstOf(client.Variable("KUBECONFIG"), $"{client.Variable("HOME")}/.kube/config");
        var files = new List<Entry>();
        foreach (var path in kubeconfig.Length > 0 ? [kubeconfig] : listed.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries))
        {
            if (await client.ReadFileAsync(path, WhatFile, cancellation).ConfigureAwait(false) is { } text)
                files.Add(new Entry(YamlText.Parse(text, WhatFile) as JsonObject, Path.GetDirectoryName(path) ?? ""));
        }

        return files.Count > 0
            ? await FromFilesAsync(files, client, cancellation).ConfigureAwait(false)
            : throw new IOException($"{WhatFile} does not exist, and this is no pod");
    }

    private static async Task<KubernetesCluster> FromFilesAsync(List<Entry> files, CloudClient client, CancellationToken cancellation)
    {
        var current = files.Select(static file => Text(file.Node, "current-context")).FirstOrDefault(static name => name is not null)
            ?? throw new IOException($"{WhatFile} has no current-context");
        var context = Named(files, "context", current).Node
            ?? throw new IOException($"{WhatFile}: the current context is not among the contexts");
        var (cluster, user) = (Named(files, "cluster", Text(context, "cluster")), Named(files, "user", Text(context, "user")));
        var server = Text(cluster.Node, "server")
            ?? throw new IOException($"{WhatFile}: the current context names no cluster with a server");
        if (user.Node?["exec"] is { } plugin)
            user = user with { Node = await RunAsync(plugin, user.Directory, client, cancellation).ConfigureAwait(false) };

        var token = Text(user.Node, "token") ?? await ReadAsync(user, "tokenFile").ConfigureAwait(false);
        var skipsVerify = Text(cluster.Node, "insecure-skip-tls-verify")?.ToUpperInvariant() is "TRUE" or "YES" or "ON";
        var tls = TlsOf(await DataAsync(cluster, "certificate-authority").ConfigureAwait(false),
            await DataAsync(user, "client-certificate").ConfigureAwait(false), await DataAsync(user, "client-key").ConfigureAwait(false),
            skipsVerify);
        return new KubernetesCluster(server, token?.Trim(), tls);

        // Each may stand in the file itself, or name another one.
        async Task<string?> DataAsync(Entry of, string name) => Text(of.Node, $"{name}-data") is { } data
            ? Encoding.UTF8.GetString(GoBase64.DecodeText(data))
            : await ReadAsync(of, name).ConfigureAwait(false);

        async Task<string?> ReadAsync(Entry of, string name) => Text(of.Node, name) is { } path
            ? await client.NeedFileAsync(Path.Combine(of.Directory, path), $"the {name} of {WhatFile}", cancellation).ConfigureAwait(false)
            : null;
    }

    /// <summary>Runs the command that makes credentials (client.authentication.k8s.io); the answer has the form of a user.</summary>
    private static async Task<JsonNode> RunAsync(JsonNode plugin, string directory, CloudClient client, CancellationToken cancellation)
    {
        var version = Text(plugin, "apiVersion") ?? "client.authentication.k8s.io/v1";
        var info = $$$"""{"apiVersion":"{{{version}}}","kind":"ExecCredential","spec":{"interactive":false}}""";
        var variables = (plugin["env"] as JsonArray ?? []).Select(static each => KeyValuePair.Create(Text(each, "name") ?? "", Text(each, "value") ?? ""));
        var program = Text(plugin, "command") ?? "";
        // A relative path counts from the kubeconfig, as with kubectl, if the program is there.
        if (program.Contains('/', StringComparison.Ordinal) && File.Exists(Path.Combine(directory, program)))
            program = Path.Combine(directory, program);
        var command = new ChildCommand([program, .. (plugin["args"] as JsonArray ?? []).Select(static each => each?.ToString() ?? "")])
        {
            Environment = [.. variables, KeyValuePair.Create("KUBERNETES_EXEC_INFO", info)],
        };
        var printed = await client.RunAsync(command, $"the command that {WhatFile} names for credentials", cancellation)
            .ConfigureAwait(false);
        var status = printed.Field("status");
        return new JsonObject
        {
            ["token"] = status.Text("token"),
            ["client-certificate-data"] = Base64(status.Text("clientCertificateData")),
            ["client-key-data"] = Base64(status.Text("clientKeyData")),
        };
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private static SslClientAuthenticationOptions TlsOf(string? authorityPem, string? certificatePem, string? keyPem, bool skipsVerify)
    {
        var tls = OfflineTrust.ClientOptions();
        if (authorityPem is not null)
        {
            tls.CertificateChainPolicy = OfflineTrust.Policy([]);
            tls.CertificateChainPolicy.CustomTrustStore.ImportFromPem(authorityPem);
        }

        Predicate<string> isRoot = KeyPair.RootsIn(tls.CertificateChainPolicy!.CustomTrustStore);
        if (certificatePem is not null && keyPem is not null)
            tls.ClientCertificateContext = KeyPair.Read(certificatePem, keyPem, isRoot);
        if (skipsVerify)
            tls.RemoteCertificateValidationCallback = (_, _, _, errors) => skipsVerify || errors == SslPolicyErrors.None;
        return tls;
    }

    /// <summary>The context, cluster or user of that name in the first file that has it.</summary>
    private static Entry Named(List<Entry> files, string kind, string? name)
    {
        foreach (var file in files)
        {
            if (name is not null && (file.Node?[$"{kind}s"] as JsonArray)?.FirstOrDefault(each => Text(each, "name") == name) is { } found)
                return file with { Node = found[kind] };
        }

        return new Entry(null, "");
    }

    private static string? Text(JsonNode? of, string name) => of is JsonObject && of[name] is JsonValue value && value.ToString() is { Length: > 0 } text ? text : null;

    /// <summary>A part of a kubeconfig, and the directory from which its paths count.</summary>
    private sealed record Entry(JsonNode? Node, string Directory);
}
