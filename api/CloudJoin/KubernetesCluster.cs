using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Praetor.Core;
using Praetor.Runtime.Processes;

namespace Praetor.Api.CloudJoin;

/// <summary>Where a cluster's API is and how to speak to it: by a kubeconfig, or as a pod of it. A class and no record: a record would show its token.</summary>
internal sealed class KubernetesCluster
{
    private const string ServiceAccount = "/var/run/secrets/kubernetes.io/serviceaccount";
    private const string WhatFile = "kubeconfig";
    private const int MaxPrinted = 1024 * 1024;

    private KubernetesCluster(string server, string? token, SslClientAuthenticationOptions tls) => (Server, Token, Tls) = (server.TrimEnd('/'), token, tls);

    /// <summary>The API's address.</summary>
    public string Server { get; }

    /// <summary>Bearer token; null if a certificate authenticates the agent.</summary>
    public string? Token { get; }

    /// <summary>The authority to trust, and the client's certificate.</summary>
    public SslClientAuthenticationOptions Tls { get; }

    /// <summary>In the documented order: the line's kubeconfig, the service account of this pod, the user's kubeconfig.</summary>
    public static async Task<KubernetesCluster> FindAsync(string kubeconfig, CloudClient client, CancellationToken cancellation)
    {
        if (kubeconfig.Length == 0 && client.Variable("KUBERNETES_SERVICE_HOST") is { Length: > 0 } host
            && await client.ReadFileAsync($"{ServiceAccount}/token", "the service account's token", cancellation).ConfigureAwait(false) is { } token)
        {
            var authority = await client.ReadFileAsync($"{ServiceAccount}/ca.crt", "the service account's authority", cancellation).ConfigureAwait(false);
            var server = $"https://{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{client.Variable("KUBERNETES_SERVICE_PORT")}";
            return new KubernetesCluster(server, token.Trim(), TlsOf(authority, null, null, skipsVerify: false));
        }

        var path = CloudClient.First(kubeconfig, client.Variable("KUBECONFIG"), $"{client.Variable("HOME")}/.kube/config");
        var text = await client.ReadFileAsync(path, WhatFile, cancellation).ConfigureAwait(false) ?? throw new IOException($"{WhatFile} does not exist, and this is no pod");
        return await FromFileAsync(YamlText.Parse(text), Path.GetDirectoryName(path) ?? "", client, cancellation).ConfigureAwait(false);
    }

    private static async Task<KubernetesCluster> FromFileAsync(JsonNode? file, string directory, CloudClient client, CancellationToken cancellation)
    {
        var context = Named(file, "contexts", Text(file, "current-context"))?["context"];
        var cluster = Named(file, "clusters", Text(context, "cluster"))?["cluster"];
        var user = Named(file, "users", Text(context, "user"))?["user"];
        var server = Text(cluster, "server") ?? throw new IOException($"{WhatFile}: the current context names no cluster with a server");
        if (user?["exec"] is { } plugin)
            user = await RunAsync(plugin, client.Time, cancellation).ConfigureAwait(false);

        var token = Text(user, "token") ?? (Text(user, "tokenFile") is { } tokenFile ? await ReadAsync(tokenFile).ConfigureAwait(false) : null);
        var tls = TlsOf(await DataAsync(cluster, "certificate-authority").ConfigureAwait(false), await DataAsync(user, "client-certificate").ConfigureAwait(false),
            await DataAsync(user, "client-key").ConfigureAwait(false), Text(cluster, "insecure-skip-tls-verify") == "true");
        return new KubernetesCluster(server, token?.Trim(), tls);

        // Each may stand in the file itself, or name another one.
        async Task<string?> DataAsync(JsonNode? of, string name) =>
            Text(of, $"{name}-data") is { } data ? Encoding.UTF8.GetString(Convert.FromBase64String(data)) : Text(of, name) is { } path ? await ReadAsync(path).ConfigureAwait(false) : null;

        async Task<string> ReadAsync(string path) =>
            await client.ReadFileAsync(Path.Combine(directory, path), $"a file that {WhatFile} names", cancellation).ConfigureAwait(false) ?? throw new IOException($"a file that {WhatFile} names does not exist");
    }

    /// <summary>Runs the command that makes credentials (client.authentication.k8s.io); the answer has the form of a user.</summary>
    private static async Task<JsonNode> RunAsync(JsonNode plugin, TimeProvider time, CancellationToken cancellation)
    {
        var version = Text(plugin, "apiVersion") ?? "client.authentication.k8s.io/v1";
        var variables = (plugin["env"] as JsonArray ?? []).Select(static each => KeyValuePair.Create(Text(each, "name") ?? "", Text(each, "value") ?? ""));
        // What it warns of on standard error is not part of the answer.
        string[] args = ["/bin/sh", "-c", "exec \"$0\" \"$@\" 2>/dev/null", Text(plugin, "command") ?? "", .. (plugin["args"] as JsonArray ?? []).Select(static each => each?.ToString() ?? "")];
        using var late = new CancellationTokenSource(CloudClient.Limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            await using var child = ChildProcess.Start(new ChildCommand(args)
            {
                Environment = [.. variables, KeyValuePair.Create("KUBERNETES_EXEC_INFO", $$$"""{"apiVersion":"{{{version}}}","kind":"ExecCredential","spec":{"interactive":false}}""")],
            });
            var printed = new byte[MaxPrinted];
            var length = await child.Output.ReadAtLeastAsync(printed, printed.Length, throwOnEndOfStream: false, either.Token).ConfigureAwait(false);
            if (await child.WaitForExitAsync(either.Token).ConfigureAwait(false) != 0)
                throw new IOException($"the command that {WhatFile} names for credentials failed");
            var status = JsonNode.Parse(printed.AsSpan(0, length))?["status"];
            return new JsonObject
            {
                ["token"] = Text(status, "token"),
                ["client-certificate-data"] = Base64(Text(status, "clientCertificateData")),
                ["client-key-data"] = Base64(Text(status, "clientKeyData")),
            };
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"the command that {WhatFile} names for credentials does not end");
        }
        catch (ChildStartException)
        {
            throw new IOException($"the command that {WhatFile} names for credentials cannot be started");
        }
    }

    private static string? Base64(string? text) => text is null ? null : Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private static SslClientAuthenticationOptions TlsOf(string? authorityPem, string? certificatePem, string? keyPem, bool skipsVerify)
    {
        var tls = OfflineTrust.ClientOptions();
        if (authorityPem is not null)
        {
            tls.CertificateChainPolicy = OfflineTrust.Policy([]);
            tls.CertificateChainPolicy.CustomTrustStore.ImportFromPem(authorityPem);
        }

        if (certificatePem is not null && keyPem is not null)
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(certificatePem, keyPem), null);
        if (skipsVerify)
            tls.RemoteCertificateValidationCallback = (_, _, _, errors) => skipsVerify || errors == SslPolicyErrors.None;
        return tls;
    }

    private static JsonNode? Named(JsonNode? file, string list, string? name) => (file?[list] as JsonArray)?.FirstOrDefault(each => name is not null && Text(each, "name") == name);

    private static string? Text(JsonNode? of, string name) => of is JsonObject && of[name] is JsonValue value && value.ToString() is { Length: > 0 } text ? text : null;
}
