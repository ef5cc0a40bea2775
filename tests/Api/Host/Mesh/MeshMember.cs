using System.Net.Http.Json;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace Praetor.Tests.Host.Mesh;

/// <summary>A member of the mesh without a proxy. The guide shows this class.</summary>
public sealed class MeshMember(HttpClient agent, string service)
{
    public async Task<SslStream> ConnectAsync(Stream connection, string target)
    {
        (SslStreamCertificateContext own, X509ChainPolicy roots) = await CertificatesAsync();
        // The certificate names a service, not a host.
        var tls = new SslStream(connection, false, (_, peer, _, errors) =>
            (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == 0 && IdentityOf(peer).EndsWith($"/svc/{target}", StringComparison.Ordinal));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = target, ClientCertificateContext = own, CertificateChainPolicy = roots });
        return tls;
    }

    public async Task<SslStream> AcceptAsync(Stream connection)
    {
        (SslStreamCertificateContext own, X509ChainPolicy roots) = await CertificatesAsync();
        var tls = new SslStream(connection);
        await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = own, ClientCertificateRequired = true, CertificateChainPolicy = roots });
        using HttpResponseMessage answer = await agent.PostAsJsonAsync("/v1/agent/connect/authorize", new { Target = service, ClientCertURI = IdentityOf(tls.RemoteCertificate) });
        JsonElement decision = await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        return decision.GetProperty("Authorized").GetBoolean() ? tls : throw new AuthenticationException(decision.GetProperty("Reason").GetString());
    }

    private async Task<(SslStreamCertificateContext Own, X509ChainPolicy Roots)> CertificatesAsync()
    {
        JsonElement leaf = await agent.GetFromJsonAsync<JsonElement>($"/v1/agent/connect/ca/leaf/{service}");
        JsonElement list = await agent.GetFromJsonAsync<JsonElement>("/v1/agent/connect/ca/roots");
        string pem = leaf.GetProperty("CertPEM").GetString()!;
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(pem);
        var roots = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        foreach (JsonElement root in list.GetProperty("Roots").EnumerateArray())
            roots.CustomTrustStore.ImportFromPem(root.GetProperty("RootCert").GetString());
        return (SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(pem, leaf.GetProperty("PrivateKeyPEM").GetString()), chain, offline: true), roots);
    }

    private static string IdentityOf(X509Certificate? peer) => (peer as X509Certificate2)?.GetNameInfo(X509NameType.UrlName, forIssuer: false) ?? "";
}
