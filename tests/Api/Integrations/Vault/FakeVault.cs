using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Codec;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Support;

namespace Praetor.Tests.Integrations.Vault;

/// <summary>A server that answers as Vault's PKI engine and its auth methods are documented to.</summary>
internal sealed class FakeVault : IAsyncDisposable
{
    private readonly TimeProvider _time;
    private readonly Dictionary<string, Engine> _engines = [];
    private TestServer? _server;
    private int _serial;
    private TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private FakeVault(TimeProvider time) => (_time, NextToken) = (time, () => Token(3600));

    /// <summary>All requests: method, path and token.</summary>
    public List<string> Requests { get; } = [];

    /// <summary>Tokens that it accepts.</summary>
    public Dictionary<string, FakeToken> Tokens { get; } = new() { ["t1"] = new FakeToken(0, DateTimeOffset.MaxValue) };

    /// <summary>Makes the token of a login; null refuses the login.</summary>
    public Func<FakeToken?> NextToken { get; set; }

    /// <summary>Requests that begin with one of these, method and path, get status 403.</summary>
    public List<string> Forbidden { get; } = [];

    /// <summary>Makes it a standby: returns where a request for a path is redirected to.</summary>
    public Func<string, string>? Redirect { get; set; }

    public Action? BeforeAnswer { get; set; }

    public bool IsSealed { get; set; }

    /// <summary>Paths of the engines.</summary>
    public IEnumerable<string> Mounts => _engines.Keys.Order(StringComparer.Ordinal);

    /// <summary>Bodies of logins.</summary>
    public List<string> Logins { get; } = [];

    public string Address => $"http://{_server!.EndPoint}";

    public static async Task<FakeVault> StartAsync(TimeProvider time)
    {
        var vault = new FakeVault(time);
        vault._server = await TestServer.StartAsync(new TestServerOptions
        {
            Map = (routes, _) =>
            {
                foreach (string prefix in new[] { "/v1/root/", "/v1/inter/", "/v1/root2/", "/v1/inter2/", "/v1/sys/mounts/", "/v1/auth/" })
                    routes.Map("GET,POST,DELETE", prefix, vault.AnswerAsync, RouteRules.Public);
            },
        });
        return vault;
    }

    public ValueTask DisposeAsync() => _server!.DisposeAsync();

    /// <summary>A renewable token that begins now.</summary>
    public FakeToken Token(int seconds) => new(seconds, _time.GetUtcNow().AddSeconds(seconds));

    /// <summary>Counts the requests that begin with a text.</summary>
    public int Count(string start)
    {
        lock (Requests)
            return Requests.Count(request => request.StartsWith(start, StringComparison.Ordinal));
    }

    /// <summary>Waits for that many requests.</summary>
    public async Task UntilAsync(string start, int count)
    {
        for (Task next = Volatile.Read(ref _answered).Task; Count(start) < count; next = Volatile.Read(ref _answered).Task)
            await next.WaitAsync(TimeSpan.FromSeconds(60));
    }

    /// <summary>Mounts an engine whose certificate a company's root has signed. Returns both in PEM.</summary>
    public string MountBelowCompany(string path)
    {
        var company = new Engine();
        MakeRoot(company, "company", "https://company.example", TimeSpan.FromDays(5000));
        ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = AuthorityRequest(path, new PublicKey(key), "https://mesh.example");
        X509Certificate2 certificate = company.Sign(request, _time.GetUtcNow(), TimeSpan.FromDays(4000), Serial());
        Engine engine = _engines[path] = new Engine { Above = CertificateForm.Pem(company.Issuers[company.Default]!.Value.Certificate) };
        engine.Add(key, certificate, isDefault: true);
        return CertificateForm.Pem(certificate) + engine.Above;
    }

    private async ValueTask AnswerAsync(ApiRequest request)
    {
        string path = request.Path["/v1/".Length..], token = request.Header("X-Vault-Token");
        byte[] body = await request.Body.ReadAsync(100_000) ?? [];
        JsonElement given = body.Length > 0 ? JsonDocument.Parse(body).RootElement : default;
        (int Status, string Answer) result;
        lock (Requests)
        {
            Requests.Add($"{request.Method} {path} {token}");
            result = IsSealed ? (503, """{"errors":["Vault is sealed"]}""")
                : Redirect is not null ? (307, "")
                : Route(request.Method, path, token, given);
        }

        Interlocked.Exchange(ref _answered, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        BeforeAnswer?.Invoke();
        if (Redirect is not null)
            request.SetHeader("Location", Redirect(request.Path));
        await request.SendAsync(result.Status, "application/json", System.Text.Encoding.UTF8.GetBytes(result.Answer));
    }

    private (int Status, string Answer) Route(string method, string path, string token, JsonElement given)
    {
        if (path.Contains("/login", StringComparison.Ordinal))
            return Login(path, given);
        bool isPublic = path.EndsWith("/ca/pem", StringComparison.Ordinal) || path.EndsWith("/ca_chain", StringComparison.Ordinal);
        if (!isPublic && !(Tokens.GetValueOrDefault(token)?.End > _time.GetUtcNow()))
            return (403, $$"""{"errors":["2 errors occurred:\n\t* permission denied\n\t* invalid token {{token}}\n\n"]}""");
        if (Forbidden.Exists(start => $"{method} {path}".StartsWith(start, StringComparison.Ordinal)))
            return (403, """{"errors":["1 error occurred:\n\t* permission denied\n\n"]}""");
        return path.Split('/') switch
        {
            ["auth", "token", "renew-self"] => Renew(Tokens[token]),
            ["auth", "token", "lookup-self"] => (200, JsonSerializer.Serialize(new { data = new { ttl = SecondsLeft(Tokens[token]) } })),
            ["sys", "mounts", var mount] when method == "DELETE" => (_engines.Remove(mount) ? 204 : 404, ""),
            ["sys", "mounts", var mount] => Mount(mount),
            [var mount, ..] when _engines.TryGetValue(mount, out Engine? engine) => Answer(engine, path[(mount.Length + 1)..], given),
            _ => (404, """{"errors":["no handler for route"]}"""),
        };
    }

    private (int Status, string Answer) Login(string path, JsonElement given)
    {
        Logins.Add($"{path} {given.GetRawText()}");
        if (NextToken() is not { } token)
            return (400, JsonSerializer.Serialize(new { errors = new[] { $"invalid login {given.GetRawText()}" } }));
        Tokens.Add($"login-{Logins.Count}", token);
        return Granted($"login-{Logins.Count}", token);
    }

    private (int Status, string Answer) Renew(FakeToken token)
    {
        if (token.Seconds == 0)
            return (400, """{"errors":["lease is not renewable"]}""");
        token.End = new[] { _time.GetUtcNow().AddSeconds(token.Seconds), token.Limit }.Min();
        return Granted("", token);
    }

    private (int Status, string Answer) Granted(string name, FakeToken token) => (200, JsonSerializer.Serialize(
        new { auth = new { client_token = name, lease_duration = SecondsLeft(token), renewable = token.Seconds > 0 } }));

    private long SecondsLeft(FakeToken token) =>
        token.End == DateTimeOffset.MaxValue ? 0 : (long)(token.End - _time.GetUtcNow()).TotalSeconds;

    private X509Certificate2 MakeRoot(Engine engine, string name, string uri, TimeSpan lifetime)
    {
        ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest root = AuthorityRequest(name, new PublicKey(key), uri);
        X509Certificate2 certificate = root.Create(
            root.SubjectName, X509SignatureGenerator.CreateForECDsa(key), _time.GetUtcNow(), _time.GetUtcNow() + lifetime, Serial());
        engine.Add(key, certificate, isDefault: true);
        return certificate;
    }

    private (int Status, string Answer) Mount(string path)
    {
        _engines.Add(path, new Engine());
        return (204, "");
    }

    private (int Status, string Answer) Answer(Engine engine, string path, JsonElement given)
    {
        string Text(string name) => given.GetProperty(name).GetString()!;
        switch (path)
        {
            case "ca/pem":
                return (200, engine.Issuers.GetValueOrDefault(engine.Default)?.Certificate.ExportCertificatePem() ?? "");
            case "ca_chain":
                return (200, $"{Answer(engine, "ca/pem", given).Answer}\n{engine.Above}");
            case "root/generate/internal":
                return Certificate(MakeRoot(engine, Text("common_name"), Text("uri_sans"), Duration(Text("ttl"))));
            case "intermediate/generate/internal":
                {
                    engine.Pending = ECDsa.Create(ECCurve.NamedCurves.nistP256);
                    var request = new CertificateRequest($"CN={Text("common_name")}", engine.Pending, HashAlgorithmName.SHA256);
                    request.CertificateExtensions.Add(CertificateForm.Identity(Text("uri_sans")));
                    return (200, JsonSerializer.Serialize(new { data = new { csr = request.CreateSigningRequestPem() } }));
                }

            case "root/sign-intermediate":
                {
                    CertificateRequest request = Load(Text("csr"));
                    string uri = System.Text.Encoding.ASCII.GetString(request.CertificateExtensions[0].RawData.AsSpan(4));
                    return Certificate(engine.Sign(AuthorityRequest(request.SubjectName.Name["CN=".Length..], request.PublicKey, uri), _time.GetUtcNow(), Duration(Text("ttl")), Serial()));
                }

            case "root/sign-self-issued":
                {
                    using var root = X509Certificate2.CreateFromPem(Text("certificate"));
                    if (root.Subject != root.Issuer)
                        return (400, """{"errors":["given certificate is not self-issued"]}""");
                    var request = new CertificateRequest(root.SubjectName, root.PublicKey, HashAlgorithmName.SHA256);
                    foreach (X509Extension extension in root.Extensions.Where(static each => each is not X509AuthorityKeyIdentifierExtension))
                        request.CertificateExtensions.Add(extension);
                    return Certificate(engine.Sign(request, _time.GetUtcNow(), TimeSpan.FromDays(30), Serial()));
                }

            case "intermediate/set-signed":
                {
                    var signed = X509Certificate2.CreateFromPem(Text("certificate"));
                    string issuer = engine.Issuers.Keys.FirstOrDefault(name => engine.Issuers[name]!.Value.Certificate.Equals(signed))
                        ?? engine.Add(engine.Pending!, signed, isDefault: engine.Issuers.Count == 0);
                    return (200, JsonSerializer.Serialize(new { data = new { imported_issuers = new[] { issuer }, mapping = new Dictionary<string, string> { [issuer] = "key-1", ["root"] = "" } } }));
                }

            case "config/issuers":
                engine.Default = Text("default");
                return (200, "{}");
            case "roles/leaf-cert":
                engine.HasRole = given.GetProperty("allowed_uri_sans").GetString() == "spiffe://*" && !given.GetProperty("require_cn").GetBoolean();
                engine.UsesSubject = !given.TryGetProperty("use_csr_common_name", out JsonElement uses) || uses.GetBoolean();
                return (204, "");
            case "sign/leaf-cert" when engine.HasRole:
                {
                    CertificateRequest request = Load(Text("csr"));
                    if (!engine.UsesSubject)
                        request = WithoutSubject(request);
                    request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
                    return Certificate(engine.Sign(request, _time.GetUtcNow(), Duration(Text("ttl")), Serial()));
                }

            default:
                return (400, $$"""{"errors":["unknown path {{path}}"]}""");
        }
    }

    private static CertificateRequest AuthorityRequest(string name, PublicKey key, string uri)
    {
        var request = new CertificateRequest(new X500DistinguishedName($"CN={name}"), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(key, false));
        request.CertificateExtensions.Add(CertificateForm.Identity(uri));
        return request;
    }

    private static CertificateRequest Load(string pem) => CertificateRequest.LoadSigningRequestPem(pem, HashAlgorithmName.SHA256, CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions);

    private static CertificateRequest WithoutSubject(CertificateRequest request)
    {
        var other = new CertificateRequest(new X500DistinguishedName(""), request.PublicKey, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in request.CertificateExtensions)
            other.CertificateExtensions.Add(extension);
        return other;
    }

    private static (int Status, string Answer) Certificate(X509Certificate2 certificate) => (200, JsonSerializer.Serialize(new { data = new { certificate = certificate.ExportCertificatePem() } }));

    private static TimeSpan Duration(string text) => GoDuration.TryParse(text, out long nanoseconds, out _) ? GoDuration.ToTimeSpan(nanoseconds) : throw new FormatException(text);

    private byte[] Serial() => [1, (byte)(++_serial >> 8), (byte)_serial];

    private sealed class Engine
    {
        public Dictionary<string, (ECDsa Key, X509Certificate2 Certificate)?> Issuers { get; } = [];

        public string Default { get; set; } = "";

        /// <summary>The certificates above its own, in PEM.</summary>
        public string Above { get; init; } = "";

        public ECDsa? Pending { get; set; }

        public bool HasRole { get; set; }

        /// <summary>True if the common name of a request becomes a name of the certificate.</summary>
        public bool UsesSubject { get; set; }

        public string Add(ECDsa key, X509Certificate2 certificate, bool isDefault)
        {
            string name = $"issuer-{Issuers.Count + 1}";
            Issuers.Add(name, (key, certificate));
            Default = isDefault ? name : Default;
            return name;
        }

        public X509Certificate2 Sign(CertificateRequest request, DateTimeOffset now, TimeSpan lifetime, byte[] serial)
        {
            (ECDsa key, X509Certificate2 certificate) = Issuers[Default]!.Value;
            request.CertificateExtensions.Add(CertificateForm.AuthorityKey(CertificateForm.KeyId(certificate)));
            return request.Create(certificate.SubjectName, X509SignatureGenerator.CreateForECDsa(key), now.AddSeconds(-30), now + lifetime, serial);
        }
    }
}

/// <summary>A token of <see cref="FakeVault"/>.</summary>
/// <param name="seconds">What a renewal grants; 0 if the token cannot be renewed.</param>
/// <param name="end">When it expires.</param>
internal sealed class FakeToken(int seconds, DateTimeOffset end)
{
    public int Seconds => seconds;

    public DateTimeOffset End { get; set; } = end;

    /// <summary>No renewal reaches beyond this time.</summary>
    public DateTimeOffset Limit { get; init; } = DateTimeOffset.MaxValue;
}
