using System.Security.Cryptography;
using System.Text.Json;
using Praetor.Api.Http.Connect;
using Praetor.Core.State.Mesh;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Connect;

/// <summary>The endpoints of the certificate authority (mesh 1.2, 1.3, 1.5).</summary>
public sealed class AuthorityEndpointsTests
{
    private const string Configuration = "/v1/connect/ca/configuration";
    private const string Roots = "/v1/connect/ca/roots";

    [Fact]
    public async Task The_list_of_roots_has_the_form_of_the_reference()
    {
        await using TestServer server = await StartAsync();
        CertificateAuthority authority = server.Authority.Now;
        AuthorityRoot root = authority.ActiveRoot!;

        Reply reply = await server.GetAsync(Roots);

        Assert.Equal(
            $$$"""{"ActiveRootID":"{{{root.Id}}}","TrustDomain":"{{{authority.TrustDomain}}}","Roots":[{"ID":"{{{root.Id}}}","Name":"Consul CA Primary Cert","SerialNumber":1,"SigningKeyID":"{{{root.SigningKeyId}}}","ExternalTrustDomain":"{{{authority.ClusterId}}}","NotBefore":"{{{root.NotBefore.UtcDateTime:yyyy-MM-ddTHH:mm:ssZ}}}","NotAfter":"{{{root.NotAfter.UtcDateTime:yyyy-MM-ddTHH:mm:ssZ}}}","RootCert":{{{JsonSerializer.Serialize(root.Certificate, s_plain)}}},"IntermediateCerts":null,"Active":true,"PrivateKeyType":"ec","PrivateKeyBits":256,"CreateIndex":{{{root.CreateIndex}}},"ModifyIndex":{{{root.ModifyIndex}}}}]}""",
            reply.Body);
        Assert.Equal(authority.RootsIndex, reply.Index);
        Assert.DoesNotContain("PRIVATE KEY", reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_roots_are_available_as_pem()
    {
        await using TestServer server = await StartAsync();
        await server.PutAsync(Configuration, """{"Provider":"consul","Config":{"PrivateKeyBits":384}}""");
        IReadOnlyList<AuthorityRoot> roots = server.Authority.Now.Roots;

        Reply reply = await server.GetAsync($"{Roots}?pem=true");

        Assert.Equal(roots[0].Certificate + roots[1].Certificate + roots[1].Intermediates[0], reply.Body);
        Assert.Equal("application/pem-certificate-chain", reply.ContentType);
        Assert.Null(reply.Header("X-Consul-Index"));
        Assert.Equal((400, "The 'pem' query parameter must be a boolean value"), StatusOf(await server.GetAsync($"{Roots}?pem=x")));
        Assert.StartsWith("{", (await server.GetAsync($"{Roots}?pem=false")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Before_the_authority_is_set_up_all_reads_say_so()
    {
        await using TestServer server = await StartAsync(isSetUp: false);

        foreach (string target in new[] { Roots, $"{Roots}?pem=true", Configuration })
            Assert.Equal((500, "CA has not finished initializing"), StatusOf(await server.GetAsync(target)));
    }

    [Fact]
    public async Task A_waiting_request_is_answered_when_the_root_changes_and_not_when_settings_do()
    {
        await using TestServer server = await StartAsync();
        Task<Reply> waiting = server.GetAsync($"{Roots}?index={server.Authority.Now.RootsIndex}&wait=60s");
        await server.WaitForWaitersAsync(1);

        await server.PutAsync(Configuration, """{"Provider":"consul","Config":{"LeafCertTTL":"2h"}}""");
        Assert.False(waiting.IsCompleted);
        await server.PutAsync(Configuration, """{"Provider":"consul","Config":{"PrivateKeyBits":384}}""");

        Assert.Contains("\"PrivateKeyBits\":384", (await waiting).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_are_stored_as_they_are_given()
    {
        await using TestServer server = await StartAsync();
        long created = server.Authority.Now.Configuration!.CreateIndex;
        Assert.Equal($$$"""{"Provider":"consul","Config":{"IntermediateCertTTL":"8760h","LeafCertTTL":"72h","RootCertTTL":"87600h"},"State":null,"ForceWithoutCrossSigning":false,"CreateIndex":{{{created}}},"ModifyIndex":{{{created}}}}""",
            (await server.GetAsync(Configuration)).Body);

        Reply reply = await server.PutAsync(Configuration, """{"provider":"consul","Config":{"LeafCertTTL":7200000000000,"RotationPeriod":"1h"},"force_without_cross_signing":true}""");

        Assert.Equal((200, ""), StatusOf(reply));
        Assert.Equal($$$"""{"Provider":"consul","Config":{"LeafCertTTL":7200000000000,"RotationPeriod":"1h"},"State":null,"ForceWithoutCrossSigning":true,"CreateIndex":{{{created}}},"ModifyIndex":{{{server.Authority.Now.Index}}}}""",
            (await server.GetAsync(Configuration)).Body);
    }

    [Theory]
    [InlineData("""{"Provider":"x"}""", 500, "could not initialize provider: unknown CA provider \"x\"")]
    [InlineData("""{"Provider":"consul","Config":{"LeafCertTTL":"1m"}}""", 500, "error configuring provider: leaf cert TTL must be greater or equal than 1h0m0s")]
    [InlineData("""{"Provider":"consul","Bogus":1}""", 400, "Request decode failed: json: unknown field \"Bogus\"")]
    [InlineData("""{"Provider":"consul","State":{"a":"b"}}""", 400, "Provider State is read-only. It must be omitted or identical to the current value")]
    public async Task Wrong_settings_are_refused(string body, int status, string text)
    {
        await using TestServer server = await StartAsync();

        Assert.Equal((status, text), StatusOf(await server.PutAsync(Configuration, body)));
    }

    [Fact]
    public async Task A_private_key_is_never_shown_and_survives_a_change_of_other_settings()
    {
        await using TestServer server = await StartAsync();
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string pem = JsonSerializer.Serialize(key.ExportECPrivateKeyPem(), s_plain);
        Assert.Equal(200, (await server.PutAsync(Configuration, $$$"""{"Provider":"consul","Config":{"PrivateKey":{{{pem}}}}}""")).Status);
        string root = server.Authority.Now.ActiveRoot!.Id;

        string shown = (await server.GetAsync(Configuration)).Body;
        Assert.Contains("\"PrivateKey\":\"hidden\"", shown, StringComparison.Ordinal);
        Assert.Equal(200, (await server.PutAsync(Configuration, shown.Replace("\"PrivateKey\"", "\"LeafCertTTL\":\"2h\",\"PrivateKey\"", StringComparison.Ordinal))).Status);

        Assert.Equal(root, server.Authority.Now.ActiveRoot!.Id);
        Assert.Equal(TimeSpan.FromHours(2), server.Authority.Now.Configuration!.Values.LeafTtl);
    }

    [Fact]
    public async Task An_agent_gets_a_certificate_for_a_request_in_pem()
    {
        await using TestServer server = await StartAsync();
        string uri = server.Authority.UriOf("web");

        Reply reply = await server.PutAsync("/v1/internal/connect/sign", PemEncoding.WriteString("CERTIFICATE REQUEST", TestAuthority.Csr(uri)));

        JsonElement issued = JsonDocument.Parse(reply.Body).RootElement;
        Assert.Equal(["SerialNumber", "CertPEM", "Service", "ServiceURI", "ValidAfter", "ValidBefore", "CreateIndex", "ModifyIndex"], issued.EnumerateObject().Select(static member => member.Name));
        Assert.Equal(("02", "web", uri), (issued.GetProperty("SerialNumber").GetString(), issued.GetProperty("Service").GetString(), issued.GetProperty("ServiceURI").GetString()));
        Assert.StartsWith("-----BEGIN CERTIFICATE-----\n", issued.GetProperty("CertPEM").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_that_cannot_be_signed_gets_the_reason()
    {
        await using TestServer server = await StartAsync();
        string two = PemEncoding.WriteString("CERTIFICATE REQUEST", TestAuthority.Csr(null, "web"));

        Assert.Equal((400, "CSR is not a certificate request in PEM form"), StatusOf(await server.PutAsync("/v1/internal/connect/sign", "x")));
        Assert.Equal((500, "CSR SAN contains an invalid number of URIs: 0"), StatusOf(await server.PutAsync("/v1/internal/connect/sign", two)));
    }

    private static readonly JsonSerializerOptions s_plain = new() { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private static (int Status, string Text) StatusOf(Reply reply) => (reply.Status, reply.Body);

    private static async Task<TestServer> StartAsync(bool isSetUp = true)
    {
        TestServer server = await TestServer.StartAsync(new TestServerOptions { Map = static (routes, _) => AuthorityEndpoints.Map(routes) });
        if (isSetUp)
            await server.Authority.StartAsync();
        return server;
    }
}
