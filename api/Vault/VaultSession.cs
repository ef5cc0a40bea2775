using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Api.AuthMethods;
using Praetor.Core;
using Praetor.Core.Json;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Vault;

/// <summary>Requests to Vault with one token, which is replaced when half of its time is over. Errors contain no secret. Thread-safe.</summary>
internal sealed class VaultSession : IDisposable
{
    private const int MaxAnswerBytes = 1024 * 1024;
    private const int MaxErrorChars = 300;

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);

    private readonly VaultAccess _access;
    private readonly TimeProvider _time;
    private readonly HttpClient _client;
    private readonly SemaphoreSlim _login = new(1);
    private string _token;
    private long _tokenUntil = long.MaxValue;

    /// <summary>Prepares the connections.</summary>
    /// <exception cref="AuthorityRefusedException">The address or a file is wrong.</exception>
    public VaultSession(VaultAccess access, TimeProvider time)
    {
        (_access, _time, _token) = (access, time, access.Token);
        if (!Uri.TryCreate(access.Address, UriKind.Absolute, out Uri? url) || (url.Scheme != Uri.UriSchemeHttps && url.Scheme != Uri.UriSchemeHttp) || url.UserInfo.Length > 0)
            throw new AuthorityRefusedException("Address is not a URL that begins with https:// or http://");
        _client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, ActivityHeadersPropagator = null, SslOptions = TlsOf(access) })
        {
            MaxResponseContentBufferSize = MaxAnswerBytes,
            Timeout = s_limit,
        };
    }

    /// <summary>Sends a request and reads its answer.</summary>
    /// <param name="method">Method.</param>
    /// <param name="space">Namespace; empty for that of the session.</param>
    /// <param name="path">Path below <c>/v1/</c>.</param>
    /// <param name="write">Writes the members of the body. Optional.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>The answer; null if the path does not exist.</returns>
    /// <exception cref="AuthorityRefusedException">Vault refuses the request, or cannot be reached.</exception>
    public async Task<VaultAnswer?> SendAsync(HttpMethod method, string space, string path, Action<GoJsonWriter>? write, CancellationToken cancellation)
    {
        string token = await TokenAsync(cancellation).ConfigureAwait(false);
        return await SendAsync(method, space, path, token, write, cancellation).ConfigureAwait(false);
    }

    /// <summary>Lengthens the life of a token that the settings contain. One that cannot be renewed stays as it is.</summary>
    public async Task RenewAsync(CancellationToken cancellation)
    {
        if (_access.Token.Length == 0)
            return;
        try
        {
            await SendAsync(HttpMethod.Post, "", "auth/token/renew-self", _token, static _ => { }, cancellation).ConfigureAwait(false);
        }
        catch (AuthorityRefusedException)
        {
            // A token that has expired fails with the next request, too, and with a better text.
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _client.Dispose();
        _login.Dispose();
    }

    private async Task<VaultAnswer?> SendAsync(HttpMethod method, string space, string path, string token, Action<GoJsonWriter>? write, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, $"{_access.Address}/v1/{path}");
        if (token.Length > 0)
            request.Headers.Add("X-Vault-Token", token);
        request.Headers.Add("X-Vault-Request", "true");
        if ((space.Length > 0 ? space : _access.Namespace) is { Length: > 0 } name)
            request.Headers.Add("X-Vault-Namespace", name);
        // The handler verifies the certificate against this name.
        if (_access.ServerName.Length > 0)
            request.Headers.Host = _access.ServerName;
        if (write is not null)
            request.Content = new ByteArrayContent(CompactJson.BytesOf(json =>
            {
                json.BeginObject();
                write(json);
                json.EndObject();
            }))
            { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
        try
        {
            using HttpResponseMessage response = await _client.SendAsync(request, cancellation).ConfigureAwait(false);
            byte[] body = await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
            if (response.StatusCode == HttpStatusCode.NotFound)
                return null;
            return response.IsSuccessStatusCode ? new VaultAnswer(body) : throw new AuthorityRefusedException($"Vault refuses {path}: {ErrorOf((int)response.StatusCode, body)}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new AuthorityRefusedException($"Vault at {request.RequestUri!.Authority} did not answer in time");
        }
        catch (HttpRequestException failed)
        {
            throw new AuthorityRefusedException($"Vault at {request.RequestUri!.Authority} cannot be reached: {failed.GetBaseException().Message}", failed);
        }
    }

    /// <summary>Logs in if there is no token, or if half of its time is over.</summary>
    private async ValueTask<string> TokenAsync(CancellationToken cancellation)
    {
        if (_access.Token.Length > 0)
            return _token;
        await _login.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            if (_token.Length > 0 && _time.GetTimestamp() < _tokenUntil)
                return _token;
            VaultLoginRequest login = VaultLoginRequest.Of(_access);
            VaultAnswer answer = await SendAsync(HttpMethod.Post, "", login.Path, "", login.Write, cancellation).ConfigureAwait(false)
                ?? throw new AuthorityRefusedException($"Vault has no auth method at {login.Path}");
            _token = answer.Text("auth", "client_token") is { Length: > 0 } token ? token : throw new AuthorityRefusedException("Vault gave no token at the login");
            long seconds = answer.Number("auth", "lease_duration");
            _tokenUntil = seconds <= 0 ? long.MaxValue : _time.GetTimestamp() + (seconds * _time.TimestampFrequency / 2);
            return _token;
        }
        finally
        {
            _login.Release();
        }
    }

    /// <summary>The reasons in Vault's answer, without tokens that they may repeat.</summary>
    private string ErrorOf(int status, byte[] body)
    {
        string text = new VaultAnswer(body).Errors();
        foreach (string secret in new[] { _access.Token, _token })
        {
            if (secret.Length > 0)
                text = text.Replace(secret, "<hidden>", StringComparison.Ordinal);
        }

        return text.Length == 0 ? string.Create(CultureInfo.InvariantCulture, $"status {status}") : text.Length > MaxErrorChars ? text[..MaxErrorChars] : text;
    }

    private static SslClientAuthenticationOptions TlsOf(VaultAccess access)
    {
        var options = OfflineTrust.ClientOptions();
        try
        {
            if (access.CaFile.Length > 0 || access.CaPath.Length > 0)
            {
                var policy = OfflineTrust.Policy([]);
                foreach (string file in access.CaFile.Length > 0 ? [access.CaFile] : Directory.GetFiles(access.CaPath))
                    policy.CustomTrustStore.ImportFromPemFile(file);
                options.CertificateChainPolicy = policy;
            }

            if (access.CertFile.Length > 0)
                options.ClientCertificates = [X509Certificate2.CreateFromPemFile(access.CertFile, access.KeyFile.Length > 0 ? access.KeyFile : null)];
        }
        catch (Exception wrong) when (wrong is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new AuthorityRefusedException($"a certificate for Vault cannot be read: {wrong.Message}", wrong);
        }

#pragma warning disable CA5359 // The operator asked for exactly this (TLSSkipVerify).
        if (access.SkipsVerification)
            options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
#pragma warning restore CA5359
        return options;
    }
}

/// <summary>An answer of Vault: JSON, or PEM.</summary>
internal sealed class VaultAnswer(byte[] body)
{
    private readonly JsonElement? _json = LoginHttp.Json(new HttpAnswer(200, body));

    /// <summary>The body as text.</summary>
    public string Body => System.Text.Encoding.UTF8.GetString(body);

    /// <summary>A text in an object of the answer; empty if it is missing.</summary>
    public string Text(string part, string name) => _json.Member(part).Member(name).Text();

    /// <summary>A number in an object of the answer; 0 if it is missing.</summary>
    public long Number(string part, string name) => _json.Member(part).Member(name) is { ValueKind: JsonValueKind.Number } number && number.TryGetInt64(out long value) ? value : 0;

    /// <summary>The names of the members of an object that have a text, such as issuers with a key.</summary>
    public IEnumerable<string> NamesWithText(string part, string name) => _json.Member(part).Member(name) is { ValueKind: JsonValueKind.Object } map
        ? map.EnumerateObject().Where(static member => member.Value.ValueKind == JsonValueKind.String && member.Value.GetString()!.Length > 0).Select(static member => member.Name)
        : [];

    /// <summary>The reasons of a refusal.</summary>
    public string Errors() => _json.Member("errors") is { ValueKind: JsonValueKind.Array } errors
        ? string.Join("; ", errors.EnumerateArray().Where(static error => error.ValueKind == JsonValueKind.String).Select(static error => error.GetString()))
        : "";
}
