using System.Text.Json;
using Praetor.Core.Ports;
using Praetor.Runtime.Enrollment;
using Praetor.Tests.AuthMethods;
using Praetor.Tests.Config;
using Praetor.Tests.Support;
using Praetor.Transport.Tls;
using static Praetor.Tests.Host.Enrollment.IssuingServer;

namespace Praetor.Tests.Host.Enrollment;

/// <summary>What a server refuses to callers without a certificate, and which settings (datacenters 7).</summary>
public sealed class EnrollmentRefusalTests(IssuingServer site) : IClassFixture<IssuingServer>
{
    [Theory]
    [InlineData("dc2", Root, "mismatched datacenter (client_dc='dc2' server_dc='dc1'); check client has same datacenter set as servers")]
    [InlineData("dc1", "", "lacks permission 'node:write' on \"a\"")]
    [InlineData("dc1", "guess", "ACL not found")]
    public async Task Auto_encrypt_needs_the_datacenter_and_the_right_to_the_node(string datacenter, string token, string refusal) =>
        Assert.Contains(refusal, await site.RefusalAsync(ServerMethod.AutoEncrypt, new(datacenter, "a", token)), StringComparison.Ordinal);

    [Theory]
    [InlineData("dc2", "a", "platform", 3600, "invalid datacenter \"dc2\" - agent auto configuration cannot target a remote datacenter")]
    [InlineData("dc1", "a", "other", 3600, "Permission denied: Failed JWT authorization: error validating claims: validation failed, invalid issuer claim (iss)")]
    [InlineData("dc1", "a", "platform", -30, "Permission denied: Failed JWT authorization: error validating claims: validation failed, token is expired (exp)")]
    [InlineData("dc1", "b", "platform", 3600, "Permission denied: Failed JWT claim assertion")]
    [InlineData("dc1", "b\" or value.node == \"a", "platform", 3600, "Invalid request field. node = `b\" or value.node == \"a`")]
    [InlineData("dc1", "\\x61", "platform", 3600, "Invalid request field. node = `\\x61`")]
    public async Task Auto_config_needs_a_valid_JWT_for_the_node_45(string datacenter, string node, string issuer, int lifeSeconds, string refusal) =>
        Assert.Equal(refusal, await site.RefusalAsync(ServerMethod.AutoConfig, new(datacenter, node, Jwt("a", issuer, lifeSeconds))));

    [Fact]
    public async Task A_JWT_with_the_signature_of_another_is_refused() => Assert.StartsWith("Permission denied: Failed JWT authorization: ",
        await site.RefusalAsync(ServerMethod.AutoConfig, new("dc1", "a", Path.ChangeExtension(Jwt("a"), Jwt("b").Split('.')[2]))), StringComparison.Ordinal);

    [Theory]
    [InlineData("agent/client/dc/dc1/id/a", "Spiffe ID agent name (a) of the certificate signing request is not for the correct node (b)")]
    [InlineData("agent/client/dc/dc2/id/b", "SPIFFE ID in CSR from a different datacenter: dc2, we are dc1")]
    [InlineData("ns/default/dc/dc1/svc/b", "SPIFFE ID is not an Agent ID")]
    [InlineData("agent/server/dc/dc1", "SPIFFE ID is not an Agent ID")]
    public async Task A_request_for_another_identity_gets_no_certificate_and_no_token(string identity, string refusal)
    {
        byte[] csr = TestAuthority.Csr($"spiffe://{(await site.ReadAsync("/v1/connect/ca/roots")).GetProperty("TrustDomain")}/{identity}");

        Assert.Equal(refusal, await site.RefusalAsync(ServerMethod.AutoEncrypt, new("dc1", "b", Root, csr)));
        Assert.Equal(refusal, await site.RefusalAsync(ServerMethod.AutoConfig, new("dc1", "b", Jwt("b"), csr)));
        Assert.Empty(await site.TokensOfAsync("b"));
    }

    [Fact]
    public async Task An_agent_that_asked_for_the_name_of_the_servers_is_no_server()
    {
        (string key, byte[] csr) = new AgentNames("dc1", "a", ["server.dc1.consul"], []).NewRequest("unknown");
        var answer = EnrollmentAnswer.Decode((await site.CallAsync(ServerMethod.AutoEncrypt, new EnrollmentRequest("dc1", "a", Root, csr).Encode())).Span);

        Exception refused = await Assert.ThrowsAsync<ServerErrorException>(() => site.CallAsync(ServerMethod.ReadIndex, default, new ReceivedTls(answer.Chain, key)));

        Assert.StartsWith("ReadIndex is for servers only", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_certificate_of_a_service_opens_no_connection()
    {
        JsonElement leaf = await site.ReadAsync("/v1/agent/connect/ca/leaf/web");

        await Assert.ThrowsAsync<ServerCallException>(() =>
            site.CallAsync(ServerMethod.ResolveToken, default, new ReceivedTls(leaf.GetProperty("CertPEM").GetString()!, leaf.GetProperty("PrivateKeyPEM").GetString()!)));
    }

    [Theory]
    [InlineData("auto_encrypt { allow_tls = false }", ServerMethod.AutoEncrypt, "AutoEncrypt.AllowTLS must be enabled in order to use this endpoint")]
    [InlineData("auto_config { authorization { enabled = false } }", ServerMethod.AutoConfig, "Auto Config is disabled")]
    public async Task One_way_does_not_open_the_other(string settings, ServerMethod method, string refusal)
    {
        await using var other = new IssuingServer();
        await other.StartServerAsync(settings);

        Assert.Equal(refusal, await other.RefusalAsync(method, new("dc1", "a", Root)));
    }

    [Theory]
    [InlineData("\"server\": true", "\"server\": false", "enabled cannot be set to true for client agents")]
    [InlineData("\"dc1\"", "\"dc2\"", "enabled requires acl.enable_token_replication outside the primary datacenter")]
    [InlineData("cert_file", "ca_file", "enabled cannot be set without providing a TLS certificate for the server")]
    [InlineData("jwt_validation_pub_keys", "bound_audiences", "static has invalid configuration: exactly one of")]
    [InlineData("== x", "==", "static.claim_assertion \"value.node ==\" is invalid: ")]
    [InlineData("== x", "!= `${nod}`", "static.claim_assertion \"value.node != `${nod}`\" is invalid: the variables are")]
    public void A_server_does_not_start_with_a_wrong_authorization(string good, string bad, string error) => Assert.StartsWith($"auto_config.authorization.{error}", ConfigHarness.Error($$"""
        {"server": true, "primary_datacenter": "dc1", "acl": {"enabled": true}, "tls": {"internal_rpc": {"cert_file": "c"} },
         "auto_config": {"authorization": {"enabled": true, "static": {"jwt_validation_pub_keys": [{{JsonSerializer.Serialize(TestTokens.PublicPem)}}], "claim_assertions": ["value.node == x"]} } } }
        """.Replace(good, bad, StringComparison.Ordinal)), StringComparison.Ordinal);

    [Theory]
    [InlineData("verify_outgoing", "verify_incoming", "auto_config.enabled cannot be set without configuring TLS")]
    [InlineData("\"server\": false", "\"server\": true", "auto_config.enabled cannot be set to true for server agents.")]
    [InlineData("jwt", "", "One of auto_config.intro_token, ")]
    [InlineData("server_addresses", "dns_sans", "auto_config.enabled is set without providing a list of addresses")]
    [InlineData("\"server\": false", "\"auto_encrypt\": {\"tls\": true}", "both auto_encrypt.tls and auto_config.enabled cannot be set to true.")]
    public void A_client_agent_does_not_start_with_a_wrong_auto_config(string good, string bad, string error) => Assert.StartsWith(error, ConfigHarness.Error("""
        {"server": false, "tls": {"defaults": {"verify_outgoing": true}}, "auto_config": {"enabled": true, "intro_token": "jwt", "server_addresses": ["s"]}}
        """.Replace(good, bad, StringComparison.Ordinal)), StringComparison.Ordinal);
}
