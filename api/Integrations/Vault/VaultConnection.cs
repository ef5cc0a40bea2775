using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.Json;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Outbound;
using Praetor.Transport.Tls;

namespace Praetor.Api.Integrations.Vault;

/// <summary>HTTP and TLS to one Vault. Errors contain no secret. Thread-safe.</summary>
internal sealed class VaultConnection : IDisposable
{
    private const int MaxAnswerBytes = 1024 * 1024;

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);

    private readonly VaultAccess _access;
    private readonly HttpClient _client;

    /// <summary>Reads the certificates.</summary>
    /// <exception cref="AuthorityRefusedException">The address or a file is wrong.</exception>
    public VaultConnection(VaultAccess access, VaultPermissions files)
    {
        _access = access;
        if (BoundedHttp.Url(access.Address) is null)
            throw new AuthorityRefusedException("Address is not a URL that begins with https:// or http://");
        _client = new HttpClientFactory(ProxyUse.Environment) { Tls = TlsOf(access, files), SkipsVerification = access.SkipsVerification }
            .CreateClient(s_limit, MaxAnswerBytes);
    }

    /// <summary>Sends a request, and follows one redirect of a standby to the active node.</summary>
    /// <param name="request">The request.</param>
    /// <param name="token">Token; empty for a login.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="AuthorityRefusedException">Vault cannot be reached.</exception>
    public async Task<VaultAnswer> SendAsync(VaultRequest request, string token, CancellationToken cancellation)
    {
        var url = new Uri($"{_access.Address}/v1/{request.Path}");
        (VaultAnswer answer, Uri? active) = await SendAsync(url, request, token, cancellation).ConfigureAwait(false);
        if (active is null)
            return answer;
        if (RefusalOfRedirect(url, active, request.Path) is { } refusal)
            throw new AuthorityRefusedException($"Vault at {url.Authority} redirects {refusal}; check its api_addr");
        (answer, Uri? further) = await SendAsync(active, request, token, cancellation).ConfigureAwait(false);
        return further is null ? answer
            : throw new AuthorityRefusedException($"Vault at {url.Authority} redirects to {active.Authority}, which redirects again");
    }

    /// <summary>
    /// Returns why the token must not follow a redirect; null if it may. The standby has the token already, so it may name the
    /// active node. That node must pass the same TLS verification, and gets the same request.
    /// </summary>
    public static string? RefusalOfRedirect(Uri from, Uri to, string path) =>
        !BoundedHttp.IsHttp(to) || to.Query.Length > 0
            || !Unescaped(to.AbsolutePath).EndsWith(Unescaped($"/v1/{path}"), StringComparison.Ordinal)
            ? "to another path"
        : from.Scheme == Uri.UriSchemeHttps && to.Scheme != Uri.UriSchemeHttps ? $"to {to.Authority} without TLS"
        : null;

    /// <inheritdoc/>
    public void Dispose() => _client.Dispose();

    private static string Unescaped(string path) => Uri.UnescapeDataString(path);

    private async Task<(VaultAnswer, Uri? Redirect)> SendAsync(Uri url, VaultRequest request, string token, CancellationToken cancellation)
    {
        try
        {
            using var message = new HttpRequestMessage(request.Method, url) { Content = ContentOf(request) };
            AddHeaders(message.Headers, request.Namespace.Length > 0 ? request.Namespace : _access.Namespace, token);
            using HttpResponseMessage response = await _client.SendAsync(message, cancellation).ConfigureAwait(false);
            byte[] body = await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
            Uri? target = response.StatusCode == HttpStatusCode.TemporaryRedirect ? response.Headers.Location : null;
            return (new VaultAnswer((int)response.StatusCode, body), target is null ? null : new Uri(url, target));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new AuthorityRefusedException($"Vault at {url.Authority} did not answer in time");
        }
        catch (ObjectDisposedException)
        {
            throw new AuthorityRefusedException("the settings for Vault have changed meanwhile");
        }
        catch (HttpRequestException failed)
        {
            throw new AuthorityRefusedException($"Vault at {url.Authority} cannot be reached: {failed.GetBaseException().Message}", failed);
        }
    }

    private void AddHeaders(HttpRequestHeaders headers, string space, string token)
    {
        try
        {
            if (token.Length > 0)
                headers.Add("X-Vault-Token", token);
            headers.Add("X-Vault-Request", "true");
            if (space.Length > 0)
                headers.Add("X-Vault-Namespace", space);
            // The handler verifies the certificate against this name.
            if (_access.ServerName.Length > 0)
                headers.Host = _access.ServerName;
        }
        catch (FormatException)
        {
            throw new AuthorityRefusedException("Token, TLSServerName or a namespace has a character that HTTP does not allow");
        }
    }

    private static ByteArrayContent? ContentOf(VaultRequest request)
    {
        if (request.Write is not { } write)
            return null;
        byte[] body = CompactJson.ObjectBytesOf(write);
        return new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
    }

    /// <summary>Returns the CAs that verify Vault; null for those of the system.</summary>
    internal static X509Certificate2Collection? AuthoritiesOf(VaultAccess access)
    {
        if (access.CaFile.Length == 0)
            return access.CaPath.Length > 0 ? AuthorityFiles.ReadPath(access.CaPath, skipsOthers: true) : null;
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(VaultPermissions.ReadPublic(access.CaFile));
        return authorities;
    }

    private static SslClientAuthenticationOptions TlsOf(VaultAccess access, VaultPermissions files)
    {
        SslClientAuthenticationOptions options;
        try
        {
            options = OfflineTrust.ClientOptions(AuthoritiesOf(access));
            if (access.CertFile.Length > 0)
            {
                string certificate = files.Read(access.CertFile);
                string key = access.KeyFile.Length > 0 ? files.Read(access.KeyFile) : certificate;
                Predicate<string> isRoot = KeyPair.RootsIn(options.CertificateChainPolicy!.CustomTrustStore);
                options.ClientCertificateContext = KeyPair.Read(certificate, key, isRoot);
            }
        }
        catch (Exception wrong) when (wrong is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new AuthorityRefusedException($"a certificate for Vault cannot be read: {wrong.Message}", wrong);
        }

        return options;
    }
}

/// <summary>A request to Vault.</summary>
/// <param name="Method">Method.</param>
/// <param name="Path">Path below <c>/v1/</c>.</param>
/// <param name="Write">Writes the members of the body. Optional.</param>
/// <param name="Namespace">Namespace; empty for that of the login.</param>
internal sealed record VaultRequest(HttpMethod Method, string Path, Action<GoJsonWriter>? Write = null, string Namespace = "");
