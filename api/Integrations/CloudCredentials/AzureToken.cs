using System.Buffers.Text;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>Access tokens of Microsoft Entra ID. Every failure is an <see cref="IOException"/> without secrets.</summary>
internal sealed class AzureToken(CloudClient client)
{
    /// <summary>The tenant, in place of AZURE_TENANT_ID. Optional.</summary>
    public string TenantId { get; init; } = "";

    /// <summary>The application or managed identity, in place of AZURE_CLIENT_ID. Optional.</summary>
    public string ClientId { get; init; } = "";

    /// <summary>The application's secret. Optional.</summary>
    public string Secret { get; init; } = "";

    /// <summary>Selects a managed identity by its object id. Optional.</summary>
    public string ObjectId { get; init; } = "";

    private string AnyClientId => Texts.FirstOf(ClientId, client.Variable("AZURE_CLIENT_ID"));

    /// <summary>
    /// A token for a resource such as <c>https://management.azure.com/</c>. It uses the first of: <see cref="Secret"/>, the
    /// environment's secret, its certificate, its federated token (workload identity), the managed identity.
    /// </summary>
    public Task<string> FindAsync(string resource, CancellationToken cancellation) => CloudClient.GuardAsync(async () =>
    {
        // The environment's credentials belong to the environment's client. Another client without a secret is a managed identity.
        var isOther = ObjectId.Length > 0 || (client.Variable("AZURE_CLIENT_ID") is { Length: > 0 } own && own != AnyClientId);
        string Variable(string name) => isOther ? "" : client.Variable(name);
        JsonElement answer;
        if (Texts.FirstOf(Secret, Variable("AZURE_CLIENT_SECRET")) is { Length: > 0 } secret)
        {
            answer = await AskEntraAsync(resource, "client_secret", secret, cancellation).ConfigureAwait(false);
        }
        else if (Variable("AZURE_CLIENT_CERTIFICATE_PATH") is { Length: > 0 } path)
        {
            var assertion = await SignAsync(path, cancellation).ConfigureAwait(false);
            answer = await AskEntraAsync(resource, "client_assertion", assertion, cancellation).ConfigureAwait(false);
        }
        else if (Variable("AZURE_FEDERATED_TOKEN_FILE") is { Length: > 0 } file)
        {
            var assertion = await client.NeedFileAsync(file, "AZURE_FEDERATED_TOKEN_FILE", cancellation).ConfigureAwait(false);
            answer = await AskEntraAsync(resource, "client_assertion", assertion, cancellation).ConfigureAwait(false);
        }
        else
        {
            answer = await AskManagedIdentityAsync(resource, cancellation).ConfigureAwait(false);
        }

        return answer.Text("access_token") is { Length: > 0 } token ? token : throw new IOException("the answer has no access token");
    });

    /// <summary>What a virtual machine can ask about itself, such as <c>instance?api-version=2021-05-01</c>.</summary>
    public Task<JsonElement> AskMetadataAsync(string path, CancellationToken cancellation) => CloudClient.GuardAsync(async () =>
    {
        var service = Texts.FirstOf(client.Variable("AZURE_POD_IDENTITY_AUTHORITY_HOST"), "http://169.254.169.254").TrimEnd('/');
        var url = $"{service}/metadata/{path}";
        return JsonElement.Parse(await client.AskLocallyAsync(HttpMethod.Get, url, "Metadata", "true", cancellation).ConfigureAwait(false));
    });

    private async Task<JsonElement> AskManagedIdentityAsync(string resource, CancellationToken cancellation)
    {
        var query = $"resource={Uri.EscapeDataString(resource)}";
        if (ObjectId.Length > 0)
            query += $"&object_id={Uri.EscapeDataString(ObjectId)}";
        else if (AnyClientId.Length > 0)
            query += $"&client_id={Uri.EscapeDataString(AnyClientId)}";
        var (endpoint, header) = (client.Variable("IDENTITY_ENDPOINT"), client.Variable("IDENTITY_HEADER"));
        // Service Fabric sets these two variables as well, with a thumbprint. Its nodes have the metadata service.
        if (endpoint.Length == 0 || header.Length == 0 || client.Variable("IDENTITY_SERVER_THUMBPRINT").Length > 0)
            return await AskMetadataAsync($"identity/oauth2/token?api-version=2018-02-01&{query}", cancellation).ConfigureAwait(false);

        // App Service and Container Apps.
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{endpoint}?api-version=2019-08-01&{query}");
        request.Headers.TryAddWithoutValidation("X-IDENTITY-HEADER", header);
        return JsonElement.Parse(await client.SendDirectlyAsync(request, cancellation).ConfigureAwait(false));
    }

    private Task<JsonElement> AskEntraAsync(string resource, string proofName, string proof, CancellationToken cancellation)
    {
        var form = new Dictionary<string, string>
        {
            ["grant_type"] = "client_credentials",
            ["client_id"] = AnyClientId.Length > 0 ? AnyClientId : throw new IOException("client_id is missing"),
            [proofName] = proof,
            ["scope"] = $"{resource.TrimEnd('/')}/.default",
        };
        if (proofName == "client_assertion")
            form["client_assertion_type"] = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
        return client.PostFormAsync(new Uri(TokenUrl()), form, cancellation);
    }

    private string TokenUrl()
    {
        var authority = Texts.FirstOf(client.Variable("AZURE_AUTHORITY_HOST"), "https://login.microsoftonline.com").TrimEnd('/');
        return Texts.FirstOf(TenantId, client.Variable("AZURE_TENANT_ID")) is { Length: > 0 } tenant
            ? $"{authority}/{Uri.EscapeDataString(tenant)}/oauth2/v2.0/token"
            : throw new IOException("tenant_id is missing");
    }

    /// <summary>Signs an assertion with the certificate and key in a PEM or PKCS #12 file.</summary>
    private async Task<string> SignAsync(string path, CancellationToken cancellation)
    {
        const string what = "AZURE_CLIENT_CERTIFICATE_PATH";
        var bytes = await client.ReadBytesAsync(path, what, cancellation).ConfigureAwait(false)
            ?? throw new IOException($"{what} does not exist");
        var (text, password) = (Encoding.UTF8.GetString(bytes), client.Variable("AZURE_CLIENT_CERTIFICATE_PASSWORD"));
        using var certificate = !text.Contains("-----BEGIN", StringComparison.Ordinal) ? X509CertificateLoader.LoadPkcs12(bytes, password)
            : text.Contains("BEGIN ENCRYPTED", StringComparison.Ordinal) ? X509Certificate2.CreateFromEncryptedPem(text, text, password)
            : X509Certificate2.CreateFromPem(text, text);
        using var key = certificate.GetRSAPrivateKey() ?? throw new IOException($"{what} has no private RSA key");
        var now = client.Time.GetUtcNow();
        return JwtAssertion.Sign(key, Base64Url.EncodeToString(certificate.GetCertHash()), now, TimeSpan.FromMinutes(10), json =>
        {
            json.Member("aud"u8, TokenUrl());
            json.Member("iss"u8, AnyClientId);
            json.Member("sub"u8, AnyClientId);
            json.Member("jti"u8, Guid.NewGuid().ToString());
            json.Member("nbf"u8, now.ToUnixTimeSeconds());
        });
    }
}
