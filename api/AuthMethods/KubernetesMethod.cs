using System.Globalization;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Api.Jwt;
using Praetor.Core.Json;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.AuthMethods;

/// <summary>Logins with the token of a Kubernetes service account, which the cluster's API verifies (acl 5.5).</summary>
internal sealed partial class KubernetesMethod : ILoginMethod
{
    private const string ServiceName = "consul.hashicorp.com/service-name";
    private const int MaxMessageChars = 500;

    private readonly TimeProvider _time;
    private readonly string _host;
    private readonly X509Certificate2Collection _authorities;
    private readonly string _ownToken;

    public KubernetesMethod(MethodSettings settings, TimeProvider time)
    {
        _time = time;
        string host = settings.Text("Host");
        string authorities = settings.Text("CACert");
        _ownToken = settings.Text("ServiceAccountJWT");
        settings.ThrowIfWrong();
        if (host.Length == 0)
            throw new AuthRefusedException("Config.Host is required");
        if (authorities.Length == 0)
            throw new AuthRefusedException("Config.CACert is required");
        _authorities = BoundedHttp.Authorities(authorities)
            ?? throw new AuthRefusedException("error parsing kubernetes ca cert: no RSA or ECDSA certificate in PEM form");
        if (_ownToken.Length == 0)
            throw new AuthRefusedException("Config.ServiceAccountJWT is required");
        SignedToken.Parse(_ownToken, "Config.ServiceAccountJWT is not a valid JWT");
        _host = LoginHttp.Url("Config.Host", host.Contains("://", StringComparison.Ordinal) ? host : $"https://{host}").AbsoluteUri.TrimEnd('/');
    }

    /// <inheritdoc/>
    public LoginFields Example => Fields("fake", "fake", "fake");

    /// <inheritdoc/>
    public Task CheckAsync() => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task<LoginFields> LoginAsync(string token, CancellationToken cancellation)
    {
        SignedToken.Parse(token, "failed to parse and validate JWT");
        using BoundedHttp http = LoginHttp.Start(_time, _authorities, cancellation);
        JsonElement? status = (await AuthRefusedException.NamedAsync("lookup failed", () => ReviewAsync(http, token))
            .ConfigureAwait(false)).Member("status");
        if (status.Member("error").Text() is { Length: > 0 } error)
            throw new AuthRefusedException($"lookup failed: {Shown(error, token)}");
        if (status.Member("authenticated") is not { ValueKind: JsonValueKind.True })
            throw new AuthRefusedException("lookup failed: service account jwt not valid");
        JsonElement? user = status.Member("user");
        (string @namespace, string name) = AccountOf(user.Member("username").Text());
        JsonElement? account = await AuthRefusedException.NamedAsync("annotation lookup failed", () =>
            AskAsync(http, HttpMethod.Get, $"/api/v1/namespaces/{@namespace}/serviceaccounts/{name}", null, token)).ConfigureAwait(false);
        JsonElement? otherName = account.Member("metadata").Member("annotations").Member(ServiceName);
        return Fields(@namespace, otherName is null ? name : otherName.Text(), user.Member("uid").Text());
    }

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
        // Both names become part of a URL path.
        return ObjectName().IsMatch(@namespace) && ObjectName().IsMatch(name)
            ? (@namespace, name)
            : throw new AuthRefusedException("lookup failed: unexpected username format");
    }

    private static LoginFields Fields(string @namespace, string name, string uid) =>
        new("kubernetes") { Values = new Dictionary<string, string> { ["namespace"] = @namespace, ["name"] = name, ["uid"] = uid } };

    private Task<JsonElement?> ReviewAsync(BoundedHttp http, string token)
    {
        byte[] review = CompactJson.BytesOf(json =>
        {
            json.BeginObject();
            json.Member("kind"u8, "TokenReview");
            json.Member("apiVersion"u8, "authentication.k8s.io/v1");
            json.Name("spec"u8);
            json.BeginObject();
            json.Member("token"u8, token);
            json.EndObject();
            json.EndObject();
        });
        return AskAsync(http, HttpMethod.Post, "/apis/authentication.k8s.io/v1/tokenreviews", review, token);
    }

    /// <summary>Calls the cluster's API. An error contains the message only if it has the form of this API. That message names a missing right.</summary>
    private async Task<JsonElement?> AskAsync(BoundedHttp http, HttpMethod method, string path, byte[]? body, string token)
    {
        using var request = new HttpRequestMessage(method, _host + path);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _ownToken);
        request.Headers.Accept.ParseAdd("application/json");
        if (body is not null)
            request.Content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
        HttpAnswer answer = await http.SendAsync(request).ConfigureAwait(false);
        JsonElement? json = JsonText.ParseObject(answer.Body);
        if (answer.Status is 200 or 201 && json is not null)
            return json;
        string message = json.Member("kind").Text() == "Status" ? json.Member("message").Text() : "";
        throw new AuthRefusedException(message.Length > 0
            ? Shown(message, token)
            : string.Create(CultureInfo.InvariantCulture, $"{request.RequestUri!.Authority} answered {answer.Status}"));
    }

    /// <summary>Returns a message of the API without the tokens that it may contain.</summary>
    private string Shown(string message, string token)
    {
        string clean = message.Replace(token, "<hidden>", StringComparison.Ordinal).Replace(_ownToken, "<hidden>", StringComparison.Ordinal);
        return clean.Length > MaxMessageChars ? clean[..MaxMessageChars] : clean;
    }

    /// <summary>A DNS subdomain, the form of all object names.</summary>
    [GeneratedRegex(@"^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?\z")]
    private static partial Regex ObjectName();
}
