using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Praetor.Api.Dns.Preview;
using Praetor.Api.Grpc.Protos;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host;

namespace Praetor.Tests.Grpc.Dataplane;

/// <summary>The services besides ADS, at a follower and at a client agent (dataplane 1.1).</summary>
[Collection(nameof(DataplaneCluster))]
public sealed class DataplaneServiceTests(DataplaneCluster cluster)
{
    private const string TokenNeeded = "An ACL token must be provided (via the `x-consul-token` metadata field) to call this endpoint";

    [Theory]
    [InlineData(Methods.WatchServers)]
    [InlineData(Methods.WatchRoots)]
    [InlineData(Methods.Features)]
    public async Task Row_16_A_call_without_a_valid_token_is_unauthenticated(string method)
    {
        AssertEnd(StatusCode.Unauthenticated, TokenNeeded, await cluster.CallAsync(method, new Empty()));
        AssertEnd(StatusCode.Unauthenticated, TokenNeeded, await cluster.CallAsync(method, new Empty(), "anonymous"));
        AssertEnd(StatusCode.Unauthenticated, "ACL not found", await cluster.CallAsync(method, new Empty(), "unknown"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_follower_lists_all_servers_without_ports(bool isWan)
    {
        await using GrpcCall call =
            await cluster.WatchAsync(Methods.WatchServers, new WatchServersRequest { Wan = isWan }, await cluster.TokenAsync());
        string[] expected = [.. cluster.Servers.Select(server => isWan ? "192.0.2.1" : server.Address)];

        // On a busy machine a server may be unhealthy for a moment.
        WatchServersResponse list = await call.NextAsync(WatchServersResponse.Parser);
        while (!list.Servers.Select(static server => server.Address).Order().SequenceEqual(expected))
            list = await call.NextAsync(WatchServersResponse.Parser);

        JsonElement own = (await cluster.Follower.JsonAsync("/v1/agent/self")).GetProperty("Config");
        ListedServer follower = Assert.Single(list.Servers, server => server.Id == own.GetProperty("NodeID").GetString());
        Assert.Equal(own.GetProperty("Version").GetString(), follower.Version);
    }

    [Theory]
    [InlineData(Methods.WatchServers)]
    [InlineData(Methods.WatchRoots)]
    public async Task A_stream_ends_when_its_token_is_deleted(string method)
    {
        string token = await cluster.TokenAsync();
        await using GrpcCall call = await cluster.WatchAsync(method, new Empty(), token);
        Assert.NotNull(await call.ReceiveAsync());

        await cluster.DeleteAsync(token);

        AssertEnd(StatusCode.Unauthenticated, "ACL not found", await call.EndAsync());
    }

    [Fact]
    public async Task All_features_but_FIPS_are_supported()
    {
        GrpcReply reply = await cluster.CallAsync(Methods.Features, new Empty(), await cluster.TokenAsync());

        Assert.Equal(
            [(1, true), (2, true), (3, true), (4, false)],
            reply.As(FeaturesResponse.Parser).SupportedDataplaneFeatures.Select(static each => ((int)each.FeatureName, each.Supported)));
    }

    [Fact]
    public async Task Row_17_A_sidecar_gets_its_destination_and_the_merged_settings()
    {
        var request = new BootstrapParamsRequest { NodeName = "n1", ProxyId = "web-1-proxy", Namespace = "default" };
        string token = await cluster.TokenAsync("""service "web-proxy" { policy = "read" }""");

        BootstrapParamsResponse found = (await cluster.CallAsync(Methods.Bootstrap, request, token)).As(BootstrapParamsResponse.Parser);

        Assert.Equal(
            ("web", "web", "n1", "dc1", "default", "default"),
            (found.Service, found.Identity, found.NodeName, found.Datacenter, found.Namespace, found.Partition));
        Assert.Equal(Struct.Parser.ParseJson("""{"both":"own","central":[1,{"a":true}],"protocol":"http"}"""), found.Config);
        Assert.Contains("access_loggers.stream.v3.StdoutAccessLog", Assert.Single(found.AccessLogs), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_gateway_is_found_by_node_id_and_the_older_field_and_gets_its_own_name()
    {
        var request = new BootstrapParamsRequest { NodeId = DataplaneCluster.NodeId, ServiceId = "in-1" };

        BootstrapParamsResponse found = (await cluster.CallAsync(Methods.Bootstrap, request, "root")).As(BootstrapParamsResponse.Parser);

        Assert.Equal(("in", "n1"), (found.Identity, found.NodeName));
    }

    [Theory]
    [InlineData("", "web-1-proxy", "", StatusCode.InvalidArgument, "Node ID or name required")]
    [InlineData("n2", "web-1-proxy", "", StatusCode.NotFound, "node not found")]
    [InlineData("n1", "none", "", StatusCode.NotFound, "Service not found")]
    [InlineData("n1", "web-1-proxy", "team", StatusCode.InvalidArgument, "Namespaces are a Consul Enterprise feature")]
    [InlineData("n1", "web-1-proxy", "", StatusCode.PermissionDenied, "anonymous token lacks permission 'service:read' on \"web-proxy\"")]
    public async Task Bootstrap_parameters_are_refused(string node, string proxy, string scope, StatusCode code, string text) => AssertEnd(
        code, text,
        await cluster.CallAsync(Methods.Bootstrap, new BootstrapParamsRequest { NodeName = node, ProxyId = proxy, Namespace = scope }));

    [Fact]
    public async Task The_token_of_a_login_works_at_once_and_until_its_logout()
    {
        var login = new LoginRequest { AuthMethod = "j", BearerToken = DataplaneCluster.Bearer("web"), Datacenter = "dc1" };
        login.Meta.Add(new LoginMeta { Key = "pod", Value = "p1" });
        LoginToken token = (await cluster.CallAsync(Methods.Login, login)).As(LoginResponse.Parser).Token;

        Assert.Equal(StatusCode.OK, (await cluster.CallAsync(Methods.Features, new Empty(), token.SecretId)).Code);
        JsonElement stored = await cluster.Follower.JsonAsync($"/v1/acl/token/{token.AccessorId}");
        Assert.Equal("""token created via login: {"pod":"p1"}""", stored.GetProperty("Description").GetString());
        Assert.Equal(StatusCode.OK, (await cluster.CallAsync(Methods.Logout, new LogoutRequest { Token = token.SecretId })).Code);
        Assert.Equal(StatusCode.OK, (await cluster.CallAsync(Methods.Logout, new LogoutRequest { Token = token.SecretId })).Code);
        AssertEnd(StatusCode.Unauthenticated, "ACL not found", await cluster.CallAsync(Methods.Features, new Empty(), token.SecretId));
    }

    [Theory]
    [InlineData("x", "web", "", StatusCode.InvalidArgument, "auth method \"x\" not found")]
    [InlineData("j", "", "", StatusCode.Unauthenticated, "missing jwt")]
    [InlineData("j", "other", "", StatusCode.PermissionDenied, "Permission denied")]
    [InlineData("j", "web", "dc&9", StatusCode.Unavailable, "No path to datacenter")]
    public async Task A_login_is_refused(string method, string team, string datacenter, StatusCode code, string text)
    {
        string bearer = team.Length > 0 ? DataplaneCluster.Bearer(team) : "";
        GrpcReply reply =
            await cluster.CallAsync(Methods.Login, new LoginRequest { AuthMethod = method, BearerToken = bearer, Datacenter = datacenter });

        Assert.Equal((code, text), (reply.Code, reply.Text));
    }

    [Theory]
    [InlineData("", StatusCode.InvalidArgument, "token is required")]
    [InlineData("root", StatusCode.PermissionDenied, "token wasn't created via login")]
    public async Task A_logout_is_refused(string token, StatusCode code, string text) =>
        AssertEnd(code, text, await cluster.CallAsync(Methods.Logout, new LogoutRequest { Token = token }));

    [Fact]
    public async Task Roots_are_sent_at_once_and_after_a_rotation()
    {
        await using GrpcCall call = await cluster.WatchAsync(Methods.WatchRoots, new Empty(), await cluster.TokenAsync());
        WatchRootsResponse first = await call.NextAsync(WatchRootsResponse.Parser);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        await cluster.PutAsync(
            "connect/ca/configuration",
            JsonSerializer.Serialize(new { Provider = "consul", Config = new { PrivateKey = key.ExportECPrivateKeyPem() } }));

        WatchRootsResponse second = await call.NextAsync(WatchRootsResponse.Parser);
        JsonElement shown = await cluster.Follower.JsonAsync("/v1/connect/ca/roots");
        Assert.Equal((shown.GetProperty("ActiveRootID").GetString(), first.TrustDomain), (second.ActiveRootId, second.TrustDomain));
        Assert.Equal(
            [(first.ActiveRootId, false), (second.ActiveRootId, true)], second.Roots.Select(static root => (root.Id, root.Active)));
        Assert.Equal(shown.GetProperty("Roots")[1].GetProperty("RootCert").GetString(), second.Roots[1].RootCert);
        Assert.NotEmpty(second.Roots[1].IntermediateCerts);
    }

    [Fact]
    public async Task A_request_is_signed_for_a_token_that_may_write_the_service()
    {
        string token = await cluster.TokenAsync("""service "web" { policy = "write" }""");
        async Task<GrpcReply> SignAsync(string path, string by) =>
            await cluster.CallAsync(Methods.Sign, new SignRequest { Csr = await CsrAsync(cluster.Follower, path) }, by);

        using var leaf = X509Certificate2.CreateFromPem((await SignAsync("dc1/svc/web", token)).As(SignResponse.Parser).CertPem);

        Assert.Contains(
            "/dc/dc1/svc/web", System.Text.Encoding.ASCII.GetString(leaf.Extensions["2.5.29.17"]!.RawData), StringComparison.Ordinal);
        AssertEnd(StatusCode.PermissionDenied, "'service:write' on \"db\"", await SignAsync("dc1/svc/db", token));
        AssertEnd(StatusCode.PermissionDenied, "anonymous token", await SignAsync("dc1/svc/web", ""));
        AssertEnd(StatusCode.InvalidArgument, "from a different datacenter", await SignAsync("dc2/svc/web", token));
    }

    [Theory]
    [InlineData("", "CSR is required")]
    [InlineData("text", "CSR is not a certificate request in PEM form")]
    public async Task A_malformed_request_is_not_signed(string csr, string text) =>
        AssertEnd(StatusCode.InvalidArgument, text, await cluster.CallAsync(Methods.Sign, new SignRequest { Csr = csr }, "root"));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task DNS_answers_with_the_token_of_the_call_and_never_with_that_of_the_agent(bool isServer)
    {
        string ofDb = await cluster.TokenAsync("""node_prefix "" { policy = "read" } service "db" { policy = "read" }""");
        (string ofWeb, HostedAgent agent) = (DataplaneCluster.DnsToken, isServer ? cluster.Follower : cluster.Client);
        AssertEnd(StatusCode.Unauthenticated, TokenNeeded, await cluster.CallAsync(Methods.Query, Question("web"), "", agent));
        async Task<string> CodeAsync(string service, string token)
        {
            GrpcReply reply = await cluster.CallAsync(Methods.Query, Question(service), token, agent);
            return AnswerPreview.Of(reply.As(DnsQueryResponse.Parser).Msg.Span, [], null).Code;
        }

        // A client agent answers repeated questions from what it has kept.
        for (int i = 0; i < 3; i++)
        {
            string[] codes =
                [await CodeAsync("web", ofWeb), await CodeAsync("db", ofWeb), await CodeAsync("web", ofDb), await CodeAsync("db", ofDb)];
            Assert.Equal(["NOERROR", "NXDOMAIN", "NXDOMAIN", "NOERROR"], codes);
        }
    }

    [Fact]
    public async Task A_bad_DNS_query_is_refused()
    {
        var junk = new DnsQueryRequest { Protocol = DnsProtocol.Tcp, Msg = ByteString.CopyFrom(1, 2, 3) };

        AssertEnd(StatusCode.InvalidArgument, "error protocol type not set: ", await cluster.CallAsync(Methods.Query, new Empty()));
        AssertEnd(StatusCode.InvalidArgument, "failure decoding dns request", await cluster.CallAsync(Methods.Query, junk, "root"));
        AssertEnd(StatusCode.Unauthenticated, "ACL not found", await cluster.CallAsync(Methods.Query, Question("web"), "unknown"));
    }

    [Theory]
    [InlineData(Methods.WatchServers)]
    [InlineData(Methods.Bootstrap)]
    [InlineData(Methods.Login)]
    [InlineData(Methods.Sign)]
    public async Task A_client_agent_has_no_services_of_servers(string method) =>
        Assert.Equal(StatusCode.Unimplemented, (await cluster.CallAsync(method, new Empty(), "root", cluster.Client)).Code);

    internal static DnsQueryRequest Question(string service, DnsProtocol protocol = DnsProtocol.Udp) =>
        new() { Protocol = protocol, Msg = ByteString.CopyFrom(AnswerPreview.Ask($"{service}.service.consul", "A")) };

    internal static async Task<string> CsrAsync(HostedAgent agent, string path)
    {
        JsonElement roots = await agent.JsonAsync("/v1/connect/ca/roots");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=any", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new Uri($"spiffe://{roots.GetProperty("TrustDomain")}/ns/default/dc/{path}"));
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSigningRequestPem();
    }

    internal static void AssertEnd(StatusCode code, string text, GrpcReply reply) =>
        Assert.True(reply.Code == code && reply.Text.Contains(text, StringComparison.Ordinal), $"{reply.Code}: {reply.Text}");
}
