using System.Globalization;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Jwt;
using Praetor.Runtime;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.AuthMethods;

/// <summary>The API of a Kubernetes cluster, called with the token of the service account that reviews logins (acl 5.5).</summary>
internal sealed class KubernetesApi
{
    private const int MaxMessageChars = 500;

    private readonly string _host;
    private readonly string _ownToken;

    public KubernetesApi(string host, string authorities, string ownToken)
    {
        if (host.Length == 0)
            throw new AuthRefusedException("Config.Host is required");
        if (authorities.Length == 0)
            throw new AuthRefusedException("Config.CACert is required");
        Authorities = BoundedHttp.Authorities(authorities)
            ?? throw new AuthRefusedException("error parsing kubernetes ca cert: no RSA or ECDSA certificate in PEM form");
        if (ownToken.Length == 0)
            throw new AuthRefusedException("Config.ServiceAccountJWT is required");
        SignedToken.Parse(ownToken, "Config.ServiceAccountJWT is not a valid JWT");
        string url = host.Contains("://", StringComparison.Ordinal) ? host : $"https://{host}";
        (_host, _ownToken) = (LoginHttp.Url("Config.Host", url).AbsoluteUri.TrimEnd('/'), ownToken);
    }

    /// <summary>The CAs that its certificate must come from.</summary>
    public X509Certificate2Collection Authorities { get; }

    /// <summary>The same for a client that lists.</summary>
    public KubernetesCluster Cluster => KubernetesCluster.Of(_host, _ownToken, Authorities.ExportCertificatePems());

    /// <summary>
    /// Calls the API. An error contains the message only if it has the form of this API. That message names a missing right.
    /// </summary>
    public async Task<JsonElement?> AskAsync(BoundedHttp http, HttpMethod method, string path, byte[]? body, string token)
    {
        using var request = new HttpRequestMessage(method, _host + path);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _ownToken);
        request.Headers.Accept.ParseAdd("application/json");
        if (body is not null)
            request.Content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
        HttpAnswer answer = await http.SendAsync(request).ConfigureAwait(false);
        JsonElement? json = JsonObjects.Parse(answer.Body);
        if (answer.Status is 200 or 201 && json is not null)
            return json;
        string message = json.Member("kind").Text() == "Status" ? json.Member("message").Text() : "";
        throw new AuthRefusedException(message.Length > 0
            ? Shown(message, token)
            : string.Create(CultureInfo.InvariantCulture, $"{request.RequestUri!.Authority} answered {answer.Status}"));
    }

    /// <summary>Returns a message of the API without the tokens that it may contain.</summary>
    public string Shown(string message, string token)
    {
        string clean = message.Replace(token, "<hidden>", StringComparison.Ordinal)
            .Replace(_ownToken, "<hidden>", StringComparison.Ordinal);
        return clean.Length > MaxMessageChars ? clean[..MaxMessageChars] : clean;
    }
}
