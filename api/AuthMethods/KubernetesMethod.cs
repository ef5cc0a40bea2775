using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Jwt;
using Praetor.Core;
using Praetor.Core.Json;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.AuthMethods;

/// <summary>Logins with the token of a Kubernetes service account, which the cluster's API verifies (acl 5.5).</summary>
internal sealed partial class KubernetesMethod : ILoginMethod
{
    private const string ServiceName = "consul.hashicorp.com/service-name";

    private readonly CloudClient _machine;
    private readonly string[] _audiences;
    private readonly bool _ignoresServiceName;

    /// <summary>Null for the cluster of this server's pod.</summary>
    private readonly KubernetesApi? _configured;

    public KubernetesMethod(MethodSettings settings, CloudClient machine)
    {
        _machine = machine;
        _audiences = settings.Texts("BoundAudiences");
        (string host, string authorities, string token) =
            (settings.Text("Host"), settings.Text("CACert"), settings.Text("ServiceAccountJWT"));
        bool isInCluster = settings.Flag("InCluster");
        EndsWithPod = settings.Flag("EndWithPod");
        _ignoresServiceName = settings.Flag("IgnoreServiceName");
        settings.ThrowIfWrong();
        if (!isInCluster)
            _configured = new KubernetesApi(host, authorities, token);
        // The author of a method must not choose where the pod's token goes.
        else if (host.Length + authorities.Length + token.Length > 0)
            throw new AuthRefusedException("Config.InCluster cannot be set with Host, CACert or ServiceAccountJWT");
    }

    /// <summary>True if the token of a login is deleted when its pod has ended.</summary>
    public bool EndsWithPod { get; }

    /// <inheritdoc/>
    public LoginFields Example => Fields("fake", "fake", "fake");

    /// <inheritdoc/>
    public Task CheckAsync() => ApiAsync(CancellationToken.None);

    /// <inheritdoc/>
    public async Task<LoginFields> LoginAsync(string token, CancellationToken cancellation)
    {
        SignedToken.Parse(token, "failed to parse and validate JWT");
        KubernetesApi api = await ApiAsync(cancellation).ConfigureAwait(false);
        using BoundedHttp http = LoginHttp.Start(_machine.Time, api.Authorities, cancellation);
        JsonElement? status = (await AuthRefusedException.NamedAsync("lookup failed", () => ReviewAsync(api, http, token))
            .ConfigureAwait(false)).Member("status");
        if (status.Member("error").Text() is { Length: > 0 } error)
            throw new AuthRefusedException($"lookup failed: {api.Shown(error, token)}");
        if (status.Member("authenticated") is not { ValueKind: JsonValueKind.True })
            throw new AuthRefusedException("lookup failed: service account jwt not valid");
        // An authenticator that knows no audiences accepts a token for the API itself, and names none.
        if (_audiences.Length > 0 && !HasAudience(status.Member("audiences")))
            throw new AuthRefusedException("lookup failed: service account jwt has none of the bound audiences");
        JsonElement? user = status.Member("user");
        (string @namespace, string name) = AccountOf(user.Member("username").Text());
        JsonElement? account = _ignoresServiceName ? null : await AuthRefusedException.NamedAsync("annotation lookup failed", () =>
            api.AskAsync(http, HttpMethod.Get, $"/api/v1/namespaces/{@namespace}/serviceaccounts/{name}", null, token))
            .ConfigureAwait(false);
        JsonElement? otherName = account.Member("metadata").Member("annotations").Member(ServiceName);
        LoginFields fields = Fields(@namespace, otherName is null ? name : otherName.Text(), user.Member("uid").Text());
        return EndsWithPod ? fields with { Meta = PodLogin.MetaOf(user, @namespace) } : fields;
    }

    /// <summary>Returns the cluster that verifies the logins, with the reviewer's token.</summary>
    public async Task<KubernetesCluster> ClusterAsync(CancellationToken cancellation) =>
        (await ApiAsync(cancellation).ConfigureAwait(false)).Cluster;

    /// <summary>True for a name that may become part of a URL path.</summary>
    public static bool IsObjectName(string name) => ObjectName().IsMatch(name);

    /// <inheritdoc/>
    /// <remarks>An annotation of the account can give it another name, which its tokens do not contain.</remarks>
    public LoginEstimate Estimate(JsonElement? claims)
    {
        (string @namespace, string name) = AccountOf(claims.Member("sub").Text());
        return new LoginEstimate(Fields(@namespace, name, claims.Member("kubernetes.io").Member("serviceaccount").Member("uid").Text()), "");
    }

    /// <summary>Splits <c>system:serviceaccount:NAMESPACE:NAME</c>.</summary>
    private static (string Namespace, string Name) AccountOf(string user)
    {
        if (user.Split(':') is not [var system, var kind, var @namespace, var name])
            throw new AuthRefusedException("lookup failed: unexpected username format");
        if (system != "system" || kind != "serviceaccount")
            throw new AuthRefusedException("lookup failed: username returned is not a service account");
        return IsObjectName(@namespace) && IsObjectName(name)
            ? (@namespace, name)
            : throw new AuthRefusedException("lookup failed: unexpected username format");
    }

    private static LoginFields Fields(string @namespace, string name, string uid) =>
        new("kubernetes") { Values = new Dictionary<string, string> { ["namespace"] = @namespace, ["name"] = name, ["uid"] = uid } };

    private bool HasAudience(JsonElement? confirmed) =>
        (confirmed?.Elements() ?? []).Any(each => JsonFields.Text(each) is { Length: > 0 } audience && _audiences.Contains(audience));

    /// <summary>The pod's files are read for each login, because the kubelet replaces the token.</summary>
    private async Task<KubernetesApi> ApiAsync(CancellationToken cancellation)
    {
        if (_configured is not null)
            return _configured;
        if (_machine.Variable("KUBERNETES_SERVICE_HOST") is not { Length: > 0 } host)
            throw new AuthRefusedException("Config.InCluster needs servers that run in pods: KUBERNETES_SERVICE_HOST is not set");
        try
        {
            return new KubernetesApi($"{Hosts.Bracketed(host)}:{_machine.Variable("KUBERNETES_SERVICE_PORT")}",
                await ReadAsync("ca.crt").ConfigureAwait(false), await ReadAsync("token").ConfigureAwait(false));
        }
        catch (IOException missing)
        {
            throw new AuthRefusedException($"Config.InCluster: {missing.Message}");
        }

        Task<string> ReadAsync(string name) =>
            _machine.NeedFileAsync($"{KubernetesCluster.ServiceAccount}/{name}", $"the service account's {name}", cancellation);
    }

    private Task<JsonElement?> ReviewAsync(KubernetesApi api, BoundedHttp http, string token)
    {
        byte[] review = CompactJson.ObjectBytesOf(json =>
        {
            json.Member("kind"u8, "TokenReview");
            json.Member("apiVersion"u8, "authentication.k8s.io/v1");
            json.Name("spec"u8);
            json.BeginObject();
            json.Member("token"u8, token);
            if (_audiences.Length > 0)
            {
                json.Name("audiences"u8);
                json.StringList(_audiences);
            }

            json.EndObject();
        });
        return api.AskAsync(http, HttpMethod.Post, "/apis/authentication.k8s.io/v1/tokenreviews", review, token);
    }

    /// <summary>A DNS subdomain, the form of all object names.</summary>
    [GeneratedRegex(@"^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?\z")]
    private static partial Regex ObjectName();
}
