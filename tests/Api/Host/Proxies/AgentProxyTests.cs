using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Praetor.Tests.Host.Mesh;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Proxies;

/// <summary>Sidecars and gateways inside servers and client agents, with real connections (mesh 14).</summary>
[Collection(nameof(ProxyDatacenters))]
public sealed class AgentProxyTests(ProxyDatacenters mesh) : IDisposable
{
    private readonly NamedApp _app = new("app");

    public void Dispose() => _app.Dispose();

    [Feature("service mesh")]
    [Fact]
    public async Task Registered_sidecars_carry_calls_until_an_intention_denies_them()
    {
        int port = await ReachAsync("denied");
        await mesh.Server.EntryAsync("service-intentions", "denied", "'Sources':[{'Name':'*','Action':'deny'}]");
        await mesh.Client.UntilAnswerAsync(port, "closed");
    }

    [Theory]
    [InlineData("Orders", "orders", "")]
    [InlineData("bills", "BILLS", "")]
    [InlineData("Remote", "rEMOTE", "'Datacenter':'dc2',")]
    public async Task An_upstream_reaches_its_service_in_another_case(string registered, string called, string upstream)
    {
        await (upstream.Length > 0 ? mesh.Far : mesh.Server).SidecarAsync(registered, _app.Port);
        await mesh.Client.UntilAnswerAsync(await mesh.Client.CallerAsync(called, upstream), "app");
    }

    [Fact]
    public async Task A_terminating_gateway_leads_to_a_service_that_all_spell_differently()
    {
        await mesh.Server.RegisterAsync("Ledger", $"'Address':'127.0.0.1','Port':{_app.Port}");
        await mesh.Server.EntryAsync("terminating-gateway", "cased-exit", "'Services':[{'Name':'LEDGER'}]");
        await mesh.Server.GatewayAsync("terminating", "Cased-Exit");
        await mesh.Client.UntilAnswerAsync(await mesh.Client.CallerAsync("ledger"), "app");
    }

    [Fact]
    public async Task An_intention_covers_each_spelling_of_its_destination_and_only_one_of_its_source()
    {
        int port = await ReachAsync("spelled");
        const string Rest = "{'Name':'*','Action':'deny'}";
        await mesh.Server.EntryAsync("service-intentions", "SPELLED", $"'Sources':[{{'Name':'TO-spelled','Action':'allow'}},{Rest}]");
        await mesh.Client.UntilAnswerAsync(port, "closed");
        await mesh.Server.EntryAsync("service-intentions", "SPELLED", $"'Sources':[{{'Name':'to-spelled','Action':'allow'}},{Rest}]");
        await mesh.Client.UntilAnswerAsync(port, "app");
    }

    [Fact]
    public async Task A_required_extension_closes_a_running_sidecar_until_it_is_optional()
    {
        const string Lua = "'Name':'builtin/lua','Arguments':{'Listener':'inbound','Script':'a'}";
        int port = await ReachAsync("extended");
        await mesh.Server.EntryAsync("service-defaults", "to-extended", $"'EnvoyExtensions':[{{{Lua},'Required':true}}]");
        await mesh.Client.UntilAnswerAsync(port, "no listener");
        await mesh.Server.EntryAsync("service-defaults", "to-extended", $"'EnvoyExtensions':[{{{Lua}}}]");
        await mesh.Client.UntilAnswerAsync(port, "app");
    }

    [Fact]
    public async Task A_deregistered_sidecar_closes_its_ports_and_leaves_no_key()
    {
        bool IsKept() => Directory.GetFiles(Path.Combine(mesh.Near.DataOf("c1"), "proxies"), "*.json").Any(static file => File.ReadAllText(file).Contains("to-ended", StringComparison.Ordinal));
        int port = await ReachAsync("ended");
        await mesh.Client.UntilAsync(() => Task.FromResult(IsKept()), "kept setup");
        await mesh.Client.WriteAsync("/v1/agent/service/deregister/to-ended");
        await mesh.Client.UntilAnswerAsync(port, "no listener");
        Assert.False(IsKept());
    }

    [Fact]
    public async Task A_caller_learns_that_the_last_instance_is_gone()
    {
        await mesh.Server.EntryAsync("service-defaults", "last", "'Protocol':'http'");
        int port = await ReachAsync("last");
        await mesh.Server.WriteAsync("/v1/agent/service/deregister/last");
        await mesh.Client.UntilAnswerAsync(port, "no healthy upstream");
    }

    [Fact]
    public async Task A_prepared_query_upstream_reaches_the_datacenter_that_the_query_fails_over_to()
    {
        await mesh.Far.SidecarAsync("queried", _app.Port);
        await mesh.Server.WriteAsync("/v1/query", "{'Name':'nearest','Service':{'Service':'queried','Failover':{'Datacenters':['dc2']}}}", method: "POST");
        await mesh.Client.UntilAnswerAsync(await mesh.Client.CallerAsync("nearest", "'DestinationType':'prepared_query',"), "app");
    }

    [Fact]
    public async Task Calls_fail_over_to_another_datacenter_and_come_back_45()
    {
        using var far = new NamedApp("far");
        await mesh.Far.SidecarAsync("stock", far.Port);
        await mesh.Server.EntryAsync("service-resolver", "stock", "'Failover':{'*':{'Datacenters':['dc2']}}");
        int port = await ReachAsync("stock");
        await mesh.Server.WriteAsync("/v1/agent/check/fail/service:stock-sidecar-proxy");
        await mesh.Client.UntilAnswerAsync(port, "far");
        await mesh.Server.WriteAsync("/v1/agent/check/pass/service:stock-sidecar-proxy");
        await mesh.Client.UntilAnswerAsync(port, "app");
    }

    [Fact]
    public async Task A_subset_selects_among_the_instances_of_another_datacenter()
    {
        await mesh.Far.SidecarAsync("versions.1", 1);
        await mesh.Far.SidecarAsync("versions.2", _app.Port, sidecar: Passing + ",'Meta':{'v':'two'}");
        await mesh.Server.EntryAsync("service-resolver", "versions", "'DefaultSubset':'two','Subsets':{'two':{'Filter':'Service.Meta.v == two'}}");
        int port = await mesh.Client.CallerAsync("versions", "'Datacenter':'dc2',");
        await mesh.Client.UntilAnswerAsync(port, "app");
        Assert.Equal(("app", "app"), (await mesh.Client.CallAsync(port), await mesh.Client.CallAsync(port)));
    }

    [Fact]
    public async Task In_mode_remote_calls_pass_the_gateway_of_the_other_datacenter()
    {
        // Nothing listens at the address that other datacenters have for the sidecar.
        await mesh.Far.SidecarAsync("inner", _app.Port, sidecar: Passing + ",'TaggedAddresses':{'wan':{'Address':'127.0.0.1','Port':1}}");
        await mesh.Far.GatewayAsync("mesh", "border");
        await mesh.Client.UntilAnswerAsync(await mesh.Client.CallerAsync("inner", "'Datacenter':'dc2','MeshGateway':{'Mode':'remote'},"), "app");
    }

    [Fact]
    public async Task An_exposed_check_passes_through_the_proxy()
    {
        await mesh.Client.SidecarAsync("checked", 1, "'Expose':{'Checks':true}");
        await mesh.Client.WriteAsync("/v1/agent/check/register", $"{{'Name':'exposed','ServiceID':'checked','HTTP':'http://127.0.0.1:{_app.Port}/health','Interval':'1s'}}");
        await UntilTextAsync(async () => (await mesh.Client.GetAsync("/v1/agent/checks")).Body, "200 OK Output: app");
        Assert.Equal(("app", ""), (await mesh.Client.CallAsync(21500, "/health"), await mesh.Client.CallAsync(21500, "/other")));
    }

    [Fact]
    public async Task The_certificate_of_an_ingress_gateway_names_its_hosts()
    {
        int port = NextPort();
        await mesh.Server.EntryAsync("service-defaults", "shop", "'Protocol':'http'");
        await mesh.Server.EntryAsync("ingress-gateway", "door", $"'TLS':{{'Enabled':true}},'Listeners':[{{'Port':{port},'Protocol':'http','Services':[{{'Name':'shop','Hosts':['shop.example']}}]}}]");
        await mesh.Client.GatewayAsync("ingress", "door");
        await UntilTextAsync(() => mesh.Client.ShownCertificateAsync(port), "DNS:*.ingress.consul, DNS:*.ingress.dc1.consul, DNS:shop.example, URI:");
    }

    [Theory]
    [InlineData("inline")]
    [InlineData("file-system")]
    public async Task An_api_gateway_follows_its_certificate(string kind)
    {
        string first = await WriteCertificateAsync(kind, kind, mesh.Files);
        int port = await ApiGatewayAsync(kind, kind);
        await UntilTextAsync(() => mesh.Client.ShownCertificateAsync(port), first);
        await UntilTextAsync(() => mesh.Client.ShownCertificateAsync(port), await WriteCertificateAsync(kind, kind, mesh.Files));
    }

    [Fact]
    public async Task A_config_entry_cannot_make_the_agent_serve_a_key_outside_its_proxy_paths()
    {
        await WriteCertificateAsync("file-system", "thief", mesh.Near.DataOf("c1"));
        int port = await ApiGatewayAsync("file-system", "thief");
        await mesh.Client.UntilReportedAsync("thief", "is not below a directory of connect.proxy_paths");
        Assert.Equal("", await mesh.Client.ShownCertificateAsync(port));
    }

    [Fact]
    public async Task A_registration_gets_sockets_only_below_the_proxy_paths()
    {
        (string allowed, string other) = (Path.Combine(mesh.Files, "a.sock"), Path.Combine(mesh.Near.DataOf("c1"), "b.sock"));
        await mesh.Client.SidecarAsync("sockets", 1, $"'Upstreams':[{{'DestinationName':'a','LocalBindSocketPath':'{allowed}'}},{{'DestinationName':'b','LocalBindSocketPath':'{other}'}}]");
        await mesh.Client.UntilReportedAsync("sockets", "connect.proxy_paths");
        Assert.Equal((true, false), (File.Exists(allowed), File.Exists(other)));
    }

    [Fact]
    public async Task A_native_service_calls_one_behind_a_sidecar()
    {
        int port = await mesh.Server.SidecarAsync("proxied", _app.Port);
        await UntilTextAsync(() => mesh.Server.ShownCertificateAsync(port), "/svc/proxied");
        using var agent = new HttpClient { BaseAddress = new Uri($"http://{mesh.Client.Address}:8500") };
        using var connection = new TcpClient(mesh.Server.Address, port);
        await using SslStream tls = await new MeshMember(agent, "native").ConnectAsync(connection.GetStream(), "proxied");
        await tls.WriteAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());
        Assert.Equal("HTTP/1.1 200 OK", await new StreamReader(tls).ReadLineAsync());
    }

    [Fact]
    public async Task Explain_shows_errors_ejections_and_certificates_of_a_proxy_on_another_node()
    {
        await mesh.Server.SidecarAsync("absent", 1, sidecar: Passing + ",'Meta':{'proxy':'external'}");
        int port = await mesh.Client.CallerAsync("absent", "'Config':{'passive_health_check':{'max_failures':1,'max_ejection_percent':100}},");
        await mesh.Client.UntilAnswerAsync(port, "closed");
        string text = await UntilTextAsync(async () => (await mesh.Server.RunAsync("connect", "explain", "to-absent", "absent")).Output, "is ejected until");
        Assert.Matches(@"Proxy c1/to-absent-sidecar-proxy\n +absent.default.dc1: 0 of 1 instances in use\n.*ejected.*\n +last error at .+\n +certificate leaf/to-absent expires at 2", text);
    }

    [Fact]
    public async Task Explain_says_that_a_call_does_not_arrive_if_the_port_of_the_upstream_is_taken()
    {
        await mesh.Server.SidecarAsync("taken", _app.Port);
        await mesh.Client.SidecarAsync("to-taken", 1, $"'Upstreams':[{{'DestinationName':'taken','LocalBindPort':{_app.Port} }}]");
        await UntilTextAsync(async () => (await mesh.Server.RunAsync("connect", "explain", "to-taken", "taken")).Output, "to-taken does not reach taken\nObstacles:\n   the caller's proxies report");
    }

    [Fact]
    public async Task The_metrics_of_the_agent_count_the_traffic_of_its_proxies()
    {
        await ReachAsync("counted");
        // Counters are published one by one, so another one of this service may appear first.
        const string Counted = "(?m)^consul_envoy_tcp_downstream_cx_total{.*consul_source_service=\"counted\".*} [1-9]";
        await mesh.Server.UntilAsync(
            async () => Regex.IsMatch((await mesh.Server.GetAsync("/v1/agent/metrics?format=prometheus")).Body, Counted), Counted);
    }

    [Fact]
    public async Task A_debug_archive_holds_plans_and_no_key()
    {
        await ReachAsync("debugged");
        string file = Path.Combine(mesh.Files, "debug", "proxies.json");
        using var stop = new CancellationTokenSource();
        Task running = mesh.Client.RunUntilAsync(stop.Token, "debug", "-capture=agent", "-archive=false", $"-output={Path.GetDirectoryName(file)}");
        await UntilTextAsync(async () => File.Exists(file) ? await File.ReadAllTextAsync(file) : "", "\"Certificate\": \"leaf/to-debugged\"");
        await stop.CancelAsync();
        await running;
        Assert.DoesNotContain("PRIVATE KEY", await File.ReadAllTextAsync(file), StringComparison.Ordinal);
    }

    /// <summary>The service runs at the server, and its caller at the client agent.</summary>
    private async Task<int> ReachAsync(string service)
    {
        await mesh.Server.SidecarAsync(service, _app.Port);
        int port = await mesh.Client.CallerAsync(service);
        await mesh.Client.UntilAnswerAsync(port, "app");
        return port;
    }

    private async Task<int> ApiGatewayAsync(string kind, string name)
    {
        int port = NextPort();
        await mesh.Server.EntryAsync("api-gateway", name, $"'Listeners':[{{'Name':'l','Port':{port},'Protocol':'tcp','TLS':{{'Certificates':[{{'Kind':'{kind}-certificate','Name':'{name}'}}]}} }}]");
        await mesh.Server.EntryAsync("tcp-route", name, $"'Parents':[{{'Kind':'api-gateway','Name':'{name}'}}],'Services':[{{'Name':'behind'}}]");
        await mesh.Client.GatewayAsync("api", name);
        return port;
    }

    private async Task<string> WriteCertificateAsync(string kind, string name, string directory)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=shop.example", key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        string Place(string suffix, string pem)
        {
            string file = Path.Combine(directory, name + suffix);
            File.WriteAllText(file, pem);
            return kind == "inline" ? pem.ReplaceLineEndings("\\n") : file;
        }

        await mesh.Server.EntryAsync($"{kind}-certificate", name, $"'Certificate':'{Place(".pem", certificate.ExportCertificatePem())}','PrivateKey':'{Place(".key", key.ExportPkcs8PrivateKeyPem())}'");
        return certificate.Thumbprint;
    }
}
