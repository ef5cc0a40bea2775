using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>An agent with TLS files reads the CAs of the system only when a chain needs them. Each process decides that once.</summary>
public sealed class SystemAuthorityTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly string _address = Loopback.FreshAddress();
    private readonly X509Certificate2 _root = Issue("root", null);

    public SystemAuthorityTests() => Directory.CreateDirectory(PathOf("system"));

    public void Dispose()
    {
        _root.Dispose();
        _files.Dispose();
    }

    /// <summary>A read would set the file's time of access.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_start_and_a_check_with_listed_CAs_or_without_verification_read_none_of_the_system(bool hasCAs)
    {
        await File.WriteAllTextAsync(PathOf("system/a.pem"), _root.ExportCertificatePem(), TestContext.Current.CancellationToken);
        File.SetLastAccessTimeUtc(PathOf("system/a.pem"), DateTime.UnixEpoch);
        await using var service = new CannedServer(static _ => CannedServer.Answer("200 OK"), _root);

        using AgentProcess agent = Launch(checksUseAgentTls: hasCAs);

        string url = hasCAs ? $"https://{_address}:8501/v1/status/leader" : $"https://127.0.0.1:{service.Port}";
        Assert.Equal("passing", await CheckAsync(agent, url, verifies: hasCAs));
        Assert.Equal(DateTime.UnixEpoch, File.GetLastAccessTimeUtc(PathOf("system/a.pem")));
    }

    [Fact]
    public async Task The_first_peering_reads_no_CA_of_the_system()
    {
        await File.WriteAllTextAsync(PathOf("system/a.pem"), _root.ExportCertificatePem(), TestContext.Current.CancellationToken);
        File.SetLastAccessTimeUtc(PathOf("system/a.pem"), DateTime.UnixEpoch);
        using AgentProcess acceptor = Launch();
        using AgentProcess dialer = await AgentProcess.StartAsync(PathOf("dialer"));

        JsonElement token = await PostAsync(acceptor, "/v1/peering/token", new { PeerName = "p" });
        await PostAsync(dialer, "/v1/peering/establish", new { PeerName = "p", PeeringToken = token.GetProperty("PeeringToken") });

        Assert.Equal(DateTime.UnixEpoch, File.GetLastAccessTimeUtc(PathOf("system/a.pem")));
    }

    [Fact]
    public async Task An_intermediate_of_the_system_completes_the_chain_of_another_server()
    {
        using X509Certificate2 intermediate = Issue("intermediate", _root), other = Issue("other", intermediate);
        await File.WriteAllTextAsync(PathOf("system/a.pem"), intermediate.ExportCertificatePem(), TestContext.Current.CancellationToken);
        await using var service = new CannedServer(static _ => CannedServer.Answer("200 OK"), other);

        using AgentProcess agent = Launch();

        Assert.Equal("passing", await CheckAsync(agent, $"https://127.0.0.1:{service.Port}"));
    }

    [Theory]
    [InlineData(false, "passing")]
    [InlineData(true, "critical")]
    public async Task A_root_of_the_system_counts_only_where_no_CAs_are_listed(bool checksUseAgentTls, string status)
    {
        using X509Certificate2 known = Issue("public", null), other = Issue("other", known);
        await File.WriteAllTextAsync(PathOf("system/a.pem"), known.ExportCertificatePem(), TestContext.Current.CancellationToken);
        await using var service = new CannedServer(static _ => CannedServer.Answer("200 OK"), other);

        using AgentProcess agent = Launch(checksUseAgentTls);

        Assert.Equal(status, await CheckAsync(agent, $"https://127.0.0.1:{service.Port}"));
    }

    /// <summary>Waits until a new server accepts a request, and returns the answer.</summary>
    private static async Task<JsonElement> PostAsync(AgentProcess agent, string path, object body)
    {
        string text = "";
        await agent.WaitAsync(async () =>
        {
            using HttpResponseMessage answer = await agent.Http.PostAsJsonAsync(path, body, JsonSerializerOptions.Default);
            text = await answer.Content.ReadAsStringAsync();
            return answer.IsSuccessStatusCode;
        }, path);
        return JsonElement.Parse(text);
    }

    /// <summary>Returns the first result of a check.</summary>
    private static async Task<string> CheckAsync(AgentProcess agent, string url, bool verifies = true)
    {
        string check = $$"""
            {"Name":"c","HTTP":"{{url}}","TLSServerName":"a.test","TLSSkipVerify":{{(verifies ? "false" : "true")}},
             "Interval":"1s","Timeout":"1m","Status":"warning"}
            """;
        await agent.WaitAsync(() => agent.PutAsync("/v1/agent/check/register", check), "a check");
        string checks = "";
        await agent.WaitAsync(
            async () => !(checks = await agent.Http.GetStringAsync("/v1/agent/checks")).Contains("\"warning\"", StringComparison.Ordinal),
            "a result");
        return checks.Contains("\"Status\":\"passing\"", StringComparison.Ordinal) ? "passing" : "critical";
    }

    private AgentProcess Launch(bool checksUseAgentTls = true)
    {
        using X509Certificate2 own = Issue("agent", _root);
        using ECDsa key = own.GetECDsaPrivateKey()!;
        File.WriteAllText(PathOf("ca.pem"), _root.ExportCertificatePem());
        File.WriteAllText(PathOf("cert.pem"), own.ExportCertificatePem());
        File.WriteAllText(PathOf("key.pem"), key.ExportPkcs8PrivateKeyPem());
        string settings = $$"""
            enable_agent_tls_for_checks = {{(checksUseAgentTls ? "true" : "false")}}
            ports { https = 8501 }
            tls { defaults {
              ca_file = "{{PathOf("ca.pem")}}", cert_file = "{{PathOf("cert.pem")}}", key_file = "{{PathOf("key.pem")}}"
              verify_incoming = true, verify_outgoing = true
            } }
            """;
        return AgentProcess.LaunchAgent(_address,
            ["-server", "-bootstrap", $"-data-dir={PathOf("data")}", $"-bind={_address}", $"-client={_address}", $"-hcl={settings}"],
            ("SSL_CERT_FILE", PathOf("none")), ("SSL_CERT_DIR", PathOf("system")));
    }

    /// <summary>A certificate with its key, which may both sign others and serve.</summary>
    private static X509Certificate2 Issue(string name, X509Certificate2? issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("a.test");
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        if (issuer is null)
            return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using X509Certificate2 issued = request.Create(issuer, issuer.NotBefore, issuer.NotAfter, [1]);
        return issued.CopyWithPrivateKey(key);
    }

    private string PathOf(string name) => Path.Combine(_files.Path, name);
}
