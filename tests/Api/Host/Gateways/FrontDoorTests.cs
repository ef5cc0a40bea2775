using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Praetor.Tests.Transport;
using static Praetor.Tests.Host.Gateways.GatewaySteps;

namespace Praetor.Tests.Host.Gateways;

/// <summary>One agent that runs proxies, with the HTTP service shop in its mesh. Each test adds a gateway of its own.</summary>
public sealed class SmallCompany : IAsyncLifetime
{
    private readonly NamedApp _shop = NamedApp.Echoing("shop");
    private AgentCluster? _cluster;

    internal Certificates Authority { get; } = new();

    internal HostedAgent Agent => _cluster!.Agents[0];

    public async ValueTask InitializeAsync()
    {
        _cluster = await AgentCluster.StartAsync(servers: 1, settings: Quoted($"{{'connect':{{'proxy':'built-in','drain_time':'0s','proxy_paths':['{Authority.Folder}']}}}}"));
        await Agent.WriteAsync("{'Kind':'service-defaults','Name':'shop','Protocol':'http'}");
        await Agent.SidecarAsync("shop", 21000, _shop.Port);
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _shop.Dispose();
        Authority.Dispose();
    }
}

/// <summary>Ingress, API and terminating gateways with real connections (dataplane 7).</summary>
public sealed class FrontDoorTests(SmallCompany company) : IClassFixture<SmallCompany>
{
    private HostedAgent Agent => company.Agent;

    [Fact]
    public async Task An_ingress_gateway_answers_404_for_a_host_that_is_not_listed_61()
    {
        await Agent.WriteAsync("{'Kind':'ingress-gateway','Name':'in','TLS':{'Enabled':true},'Listeners':[{'Port':8061,'Protocol':'http','Services':[{'Name':'shop','Hosts':['shop.example']}]}]}");
        await Agent.RegisterAsync("in", 1, "'Kind':'ingress-gateway'");
        var tls = Tls("shop.example", static certificate => Assert.True(certificate.MatchesHostname("shop.example")));

        await UntilAsync("200 shop /", () => Agent.CallAsync(8061, host: "shop.example:8061", secure: tls));
        Assert.Equal("404", await Agent.CallAsync(8061, host: "other.example", secure: tls));
    }

    [Fact]
    public async Task An_api_gateway_shows_each_host_its_certificate_and_others_its_leaf_62()
    {
        (string first, string firstKey) = company.Authority.Issue("a.example", "a");
        (string second, string secondKey) = company.Authority.Issue("*.b.example", "b");
        await Agent.WriteAsync(
            JsonSerializer.Serialize(new { Kind = "inline-certificate", Name = "a", Certificate = await File.ReadAllTextAsync(first), PrivateKey = await File.ReadAllTextAsync(firstKey) }),
            $"{{'Kind':'file-system-certificate','Name':'b','Certificate':'{second}','PrivateKey':'{secondKey}'}}");
        await ApiGatewayAsync(8062, ",'TLS':{'Certificates':[{'Name':'a'},{'Kind':'file-system-certificate','Name':'b'}]}", "{'Services':[{'Name':'shop'}]}");
        async Task<string> CallAsync(string host)
        {
            string shown = "";
            return await Agent.CallAsync(8062, secure: Tls(host, certificate => shown = certificate.Issuer == "CN=Test CA" ? certificate.Subject : "leaf")) + " " + shown;
        }

        await UntilAsync("200 shop / CN=a.example", () => CallAsync("a.example"));
        await UntilAsync("200 shop / CN=*.b.example", () => CallAsync("www.b.example"));
        await UntilAsync("200 shop / leaf", () => CallAsync("c.example"));
    }

    [Feature("gateways")]
    [Fact]
    public async Task An_api_gateway_applies_filters_and_those_of_the_service_win()
    {
        await ApiGatewayAsync(8070, "", """
            {'Matches':[{'Path':{'Match':'prefix','Value':'/old/'}}],'Filters':{'URLRewrite':{'Path':'/new/'},'Headers':[{'Set':{'x-show':'rule'},'Add':{'x-show-to':'%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'},'Remove':['x-show-not']}]},
             'Services':[{'Name':'shop','Filters':{'Headers':[{'Set':{'x-show':'service'}}]}}]}
            """);

        await UntilAsync("200 shop /new/a?b 127.0.0.1 service", () => Agent.CallAsync(8070, "/old/a?b", "x-show-not: secret"));
        Assert.Equal("404", await Agent.CallAsync(8070, "/other"));
    }

    [Fact]
    public async Task A_route_of_an_api_gateway_admits_only_tokens_with_its_claims()
    {
        using var key = RSA.Create(2048);
        string keys = Quoted($"{{'keys':[{{'kty':'RSA','e':'AQAB','n':'{Base64Url.EncodeToString(key.ExportParameters(false).Modulus)}'}}]}}");
        await Agent.WriteAsync($"{{'Kind':'jwt-provider','Name':'idp','Issuer':'me','JSONWebKeySet':{{'Local':{{'JWKS':'{Convert.ToBase64String(Encoding.UTF8.GetBytes(keys))}'}}}}}}");
        await ApiGatewayAsync(8071, "", """
            {'Services':[{'Name':'shop'}]},
            {'Matches':[{'Path':{'Match':'prefix','Value':'/admin'}}],'Filters':{'JWT':{'Providers':[{'Name':'idp','VerifyClaims':[{'Path':['role'],'Value':'ops'}]}]}},'Services':[{'Name':'shop'}]},
            {'Matches':[{'Path':{'Match':'prefix','Value':'/typo'}}],'Filters':{'JWT':{'Providers':[{'Name':'unknown'}]}},'Services':[{'Name':'shop'}]}
            """);
        string Bearer(string role)
        {
            string signed = string.Join('.', new[] { "{'alg':'RS256'}", $"{{'iss':'me','exp':4000000000,'role':'{role}'}}" }.Select(static part => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(Quoted(part)))));
            return $"Authorization: Bearer {signed}.{Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1))}";
        }

        await UntilAsync("200 shop /admin", () => Agent.CallAsync(8071, "/admin", Bearer("ops")));
        Assert.Equal("200 shop /open", await Agent.CallAsync(8071, "/open"));
        foreach (string path in new[] { "/open/..;/admin", "/open/..%2Fadmin", "//admin" })
            Assert.Equal("403 RBAC: access denied", await Agent.CallAsync(8071, path));
        foreach ((string path, string header) in new[] { ("/admin", Bearer("guest")), ("/admin", ""), ("/open/../admin", ""), ("/%61dmin", ""), ("/typo", Bearer("ops")) })
            Assert.Equal("403 RBAC: access denied", await Agent.CallAsync(8071, path, header));
    }

    [Fact]
    public async Task A_terminating_gateway_verifies_the_service_with_its_ca_file_63()
    {
        using var wrong = new Certificates("Other CA");
        string wrongFile = Path.Combine(company.Authority.Folder, "wrong.pem");
        File.Copy(wrong.CaFile, wrongFile);
        (string certificate, string key) = company.Authority.Issue("bank.example", "bank");
        using var app = NamedApp.Echoing("bank", X509Certificate2.CreateFromPemFile(certificate, key));
        await OutsideAsync("bank", app, 9063);
        async Task UntilLinkGivesAsync(string roots, string name, string answer)
        {
            await Agent.WriteAsync($"{{'Kind':'terminating-gateway','Name':'bank-gate','Services':[{{'Name':'bank','CAFile':'{roots}','SNI':'{name}'}}]}}");
            await UntilAsync(answer, () => Agent.CallAsync(9063));
        }

        await UntilLinkGivesAsync(company.Authority.CaFile, "bank.example", "200 bank /");
        await UntilLinkGivesAsync(wrongFile, "bank.example", Closed);
        await UntilLinkGivesAsync(company.Authority.CaFile, "", "200 bank /");
        await UntilLinkGivesAsync(company.Authority.CaFile, "other.example", Closed);
    }

    [Fact]
    public async Task A_terminating_gateway_refuses_a_denied_caller_before_it_connects_64()
    {
        using var app = NamedApp.Echoing("mail");
        await Agent.WriteAsync("{'Kind':'service-intentions','Name':'mail','Sources':[{'Name':'spam','Action':'deny'}]}", "{'Kind':'terminating-gateway','Name':'mail-gate','Services':[{'Name':'mail'}]}");
        await OutsideAsync("mail", app, 9064);
        await UntilAsync("200 mail /", () => Agent.CallAsync(9064));
        (int before, string name) = (app.Connections, $"mail.default.dc1.internal.{await Agent.TrustDomainAsync()}");

        Assert.Equal(Closed, await Agent.CallAsync(9164, secure: await Agent.TlsAsAsync("spam", name)));
        Assert.Equal("200 mail /", await Agent.CallAsync(9164, secure: await Agent.TlsAsAsync("news", name)));
        Assert.Equal(before + 1, app.Connections);
    }

    private async Task ApiGatewayAsync(int port, string listener, string rules)
    {
        await Agent.WriteAsync(
            $"{{'Kind':'api-gateway','Name':'api{port}','Listeners':[{{'Name':'web','Protocol':'http','Port':{port}{listener}}}]}}",
            $"{{'Kind':'http-route','Name':'api{port}','Parents':[{{'Name':'api{port}'}}],'Rules':[{rules}]}}");
        await Agent.RegisterAsync($"api{port}", 1, "'Kind':'api-gateway'");
    }

    /// <summary>Registers a service outside the mesh, a caller with an upstream at the port, and a gateway 100 ports above.</summary>
    private async Task OutsideAsync(string service, NamedApp app, int port)
    {
        await Agent.SendAsync("PUT", "/v1/catalog/register", Quoted($"{{'Node':'outside','Address':'localhost','Service':{{'Service':'{service}','Port':{app.Port}}}}}"));
        await Agent.RegisterAsync($"{service}-gate", port + 100, "'Kind':'terminating-gateway'");
        await Agent.SidecarAsync($"{service}-user", port + 200, 1, $"'DestinationName':'{service}','LocalBindPort':{port}");
    }
}
