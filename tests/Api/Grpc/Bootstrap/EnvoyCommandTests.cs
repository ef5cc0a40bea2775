using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Cli.Commands.Connect.Envoy;
using Praetor.Api.Client;
using Praetor.Api.Grpc.Bootstrap;
using Praetor.Api.Http.Agent;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Agent;
using Praetor.Tests.Cli;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using static Praetor.Tests.Grpc.Bootstrap.Bootstraps;

namespace Praetor.Tests.Grpc.Bootstrap;

/// <summary><c>connect envoy</c> at a client agent with access control (mesh 7.2).</summary>
[Slow]
public sealed class EnvoyCommandTests(EnvoyCommandTests.Agents agents) : IClassFixture<EnvoyCommandTests.Agents>
{
    private const string Root = "root", Cart = "c0ffee00-0000-4000-8000-000000000001";
    private const string Sidecar = "-proxy-id=cart-sidecar-proxy";

    private HostedAgent Agent => agents.Cluster.Agents[1];

    private string Grpc => $"-grpc-addr={Agent.Address}:8502";

    /// <summary>Row 18 of the checklist (dataplane 14), with Envoy's schema in the place of Envoy.</summary>
    [Fact]
    public async Task The_bootstrap_is_valid_and_nothing_else_is_printed()
    {
        (int code, string output, string error) = await RunAsync($"-sidecar-for=cart -bootstrap -token={Root}");

        Assert.Equal((0, ""), (code, error));
        Assert.Equal("cart", (string?)Checked(output)["node"]!["cluster"]);
        var file = BootstrapFile.Parse(output);
        Assert.Equal(("cart-sidecar-proxy", Root, $"http://{Agent.Address}:8502"), (file.ProxyId, file.Token, file.AgentAddress));
    }

    [Fact]
    public async Task Nomads_call_needs_only_the_token_of_the_service()
    {
        BootstrapFile file = await FileAsync("-grpc-addr unix://alloc/tmp/consul_grpc.sock -admin-bind 127.0.0.2:19001 "
            + $"-address 127.0.0.1:19101 {Sidecar} -token {Cart} -ca-file {agents.CaFile}");

        Assert.Equal(("unix://alloc/tmp/consul_grpc.sock", false, "127.0.0.2:19001"), (file.AgentAddress, file.UsesTls, $"{file.Admin}"));
    }

    [Fact]
    public async Task The_registration_is_merged_with_proxy_defaults()
    {
        JsonNode made = Checked((await RunAsync($"{Sidecar} {Grpc} -bootstrap -token={Cart}")).Output);

        Assert.Equal(("7s", "team"), ((string?)made["stats_flush_interval"], (string?)Below(made, "tag_name").First()));
        Assert.Equal("%START_TIME%\n", (string?)Below(made["admin"], "inlineString").Single());
    }

    [Fact]
    public async Task No_central_config_leaves_the_keys_out() => Assert.Null(
        Checked((await RunAsync($"{Sidecar} {Grpc} -bootstrap -token={Cart} -no-central-config")).Output)["stats_flush_interval"]);

    [Fact]
    public async Task A_proxy_of_the_catalog_is_found_by_its_node()
    {
        (_, string output, _) = await RunAsync($"-proxy-id=door -node-name=far {Grpc} -bootstrap -token={Root}");

        Assert.Equal("7s", (string?)Checked(output)["stats_flush_interval"]);
        var file = BootstrapFile.Parse(output);
        Assert.Equal(("far", "127.0.0.1:8443"), (file.NodeName, $"{Assert.Single(file.Listeners).Address}"));
    }

    [Fact]
    public async Task The_environment_stands_in_for_flags()
    {
        BootstrapFile file = await FileAsync("", ("CONNECT_SIDECAR_FOR", "cart"), ("CONSUL_HTTP_TOKEN", Cart),
            ("CONSUL_GRPC_ADDR", "https://localhost:9999"), ("CONSUL_GRPC_CACERT", agents.CaFile));

        Assert.Equal((Cart, "https://127.0.0.1:9999", agents.CaPem), (file.Token, file.AgentAddress, file.CaPem));
    }

    [Fact]
    public async Task Of_a_directory_only_the_certificates_get_into_the_bootstrap()
    {
        BootstrapFile file = await FileAsync($"{Sidecar} -token={Cart} -grpc-addr=unix:///s", ("CONSUL_GRPC_CAPATH", agents.Files.Path));
        Assert.Equal((true, agents.CaPem), (file.UsesTls, file.CaPem));
    }

    [Theory]
    [InlineData(8502, 8503, true, "https://127.0.0.1:8503")]
    [InlineData(8502, 8503, false, "http://127.0.0.1:8502")]
    [InlineData(-1, 8503, false, "The agent's gRPC port has TLS, and Envoy needs its authority")]
    [InlineData(-1, -1, true, "Error looking up xDS port: agent has grpc disabled")]
    public async Task The_port_with_tls_is_preferred_if_its_authority_is_known(int plain, int tls, bool hasCa, string found)
    {
        await using FakeAgent agent = new FakeAgent()
            .Answer("GET /v1/agent/self", $$"""{"xDS":{"Ports":{"Plaintext":{{plain}},"TLS":{{tls}} } } }""")
            .Answer("GET /v1/agent/service/g", """{"Kind":"mesh-gateway","Service":"g","Datacenter":"dc1"}""");

        (int code, string output, string error) =
            await RunAsync($"-http-addr={agent.Address} -proxy-id=g -bootstrap", ("CONSUL_CACERT", hasCa ? agents.CaFile : ""));

        Assert.StartsWith(found, code == 0 ? BootstrapFile.Parse($"{Checked(output)}").AgentAddress : error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_agent_tells_its_ports_and_a_release_of_each_supported_Envoy()
    {
        JsonElement xds = (await ReadAsync("/v1/agent/self")).GetProperty("xDS");

        Assert.Equal((8502, """{"Plaintext":8502,"TLS":-1}"""),
            (xds.GetProperty("Port").GetInt32(), xds.GetProperty("Ports").GetRawText()));
        Assert.Equal(EnvoyVersions.Supported, xds.GetProperty("SupportedProxies").GetProperty("envoy").Deserialize<string[]>());
        Assert.Equal(Enumerable.Sequence(XdsNode.NewestEnvoy.Minor, XdsNode.OldestEnvoy.Minor, -1),
            EnvoyVersions.Supported.Select(static version => Version.Parse(version).Minor));
    }

    [Fact]
    public async Task An_ingress_gateway_is_registered_with_a_check_that_finds_its_ready_listener()
    {
        BootstrapFile file = await FileAsync($"-gateway=ingress -register -service=front -address={Agent.Address}:8444 -token={Root}");

        Assert.Equal(("front", $"{Agent.Address}:8444/ready"),
            (file.ProxyId, $"{file.Listeners.Single().Address}{file.Listeners[0].Path}"));
        JsonElement check = (await ReadAsync("/v1/agent/checks")).GetProperty("service:front");
        Assert.Equal(("ingress-gateway listening", "tcp"), (check.GetProperty("Name").GetString(), check.GetProperty("Type").GetString()));
    }

    [Theory]
    [InlineData("m1", "-mesh-gateway -expose-servers -address=OWN:8445 -wan-address=OWN:8446", "bind_tagged_addresses\":true")]
    [InlineData("m2", "-gateway=mesh -expose-servers -address=OWN:8447", "\"consul-wan-federation\":\"1\"")]
    [InlineData("m3", "-gateway=terminating -address=OWN:8448 -bind-address=all=0.0.0.0:1", "\"all\":{\"Address\":\"0.0.0.0\",\"Port\":1}")]
    public async Task A_gateway_is_registered_as_its_flags_say(string id, string flags, string part)
    {
        await FileAsync($"{flags.Replace("OWN", Agent.Address, StringComparison.Ordinal)} -register -proxy-id={id} -token={Root}");
        Assert.Contains(part, (await ReadAsync($"/v1/agent/service/{id}")).GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_api_gateway_gets_no_check_and_is_found_again_by_its_kind()
    {
        await FileAsync($"-gateway=api -register -service=edge -token={Root}");

        Assert.False((await ReadAsync("/v1/agent/checks")).TryGetProperty("service:edge", out _));
        Assert.Equal("edge", (await FileAsync($"-gateway=api -token={Root}")).ProxyId);
    }

    [Theory]
    [InlineData("", "No proxy ID specified. One of -proxy-id, -sidecar-for, or -gateway is required")]
    [InlineData("-sidecar-for=none", "No sidecar proxy registered for none")]
    [InlineData("-proxy-id=cart", "service is not a Connect proxy or gateway")]
    [InlineData("-proxy-id=none", "failed fetch proxy config from local agent: Unexpected response code: 404")]
    [InlineData("-proxy-id=none -node-name=far", "Proxy service with ID \"none\" not found")]
    [InlineData("-proxy-id=door -node-name=none", "Proxy service with ID \"door\" not found")]
    [InlineData("-node-name=far", "'-node-name' requires '-proxy-id'")]
    [InlineData("-register", "Auto-Registration can only be used for gateways")]
    [InlineData("-gateway=side", "Gateway must be one of: api, terminating, mesh, or ingress")]
    [InlineData("-gateway=api -mesh-gateway", "-mesh-gateway is the old form")]
    [InlineData("-gateway=mesh -register -address=gateway.test:1", "The LAN address \"gateway.test\" is not an IP address of this host")]
    [InlineData(Sidecar + " -grpc-addr=8502", "Invalid gRPC address \"8502\"")]
    [InlineData(Sidecar + " -grpc-addr=https://127.0.0.1:1 -grpc-ca-file=/none", "Error loading CA: /none")]
    [InlineData(Sidecar + " -admin-bind=:19000", "Invalid -admin-bind")]
    [InlineData(Sidecar + " -envoy-ready-bind-address=::1 -envoy-ready-bind-port=70000", "invalid envoy_ready bind address")]
    [InlineData(Sidecar + " -prometheus-cert-file=c", "Must provide a CA (-prometheus-ca-file or -prometheus-ca-path)")]
    [InlineData(Sidecar + " -prometheus-backend-port=x", "-prometheus-backend-port must be a number")]
    [InlineData(Sidecar + " -prometheus-scrape-path=metrics", "-prometheus-scrape-path must begin with /")]
    [InlineData(Sidecar + " -bootstrap=false -envoy-binary=/none", "Couldn't find envoy binary")]
    public async Task Wrong_flags_are_an_error_and_nothing_is_printed(string flags, string error)
    {
        string bootstrap = flags.Contains("-bootstrap", StringComparison.Ordinal) ? "" : "-bootstrap";
        (int code, string output, string said) = await RunAsync($"{bootstrap} -token={Root} {flags}");

        Assert.Equal((1, ""), (code, output));
        Assert.StartsWith(error, said, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-envoy-version=1.20.0", "-envoy-version has no effect")]
    [InlineData("-envoy-binary=e", "-envoy-binary has no effect with -bootstrap")]
    [InlineData("-wan-address=10.0.0.1:1", "-wan-address has no effect without -register")]
    [InlineData("-address=10.0.0.1:1", "-address has no effect here")]
    [InlineData("-gateway=mesh", "-gateway does not change what")]
    [InlineData("-envoy-ready-bind-port=1", "-envoy-ready-bind-port has no effect without -envoy-ready-bind-address")]
    [InlineData("-prometheus-backend-port=1", "the -prometheus flags have no effect")]
    [InlineData("-grpc-ca-file=ca.pem", "the gRPC authority has no effect")]
    [InlineData("-- -l debug", "arguments for Envoy have no effect with -bootstrap")]
    [InlineData("-token=" + Cart, "without agent:read, the gRPC port cannot be looked up")]
    public async Task What_cannot_have_its_effect_gets_a_warning(string flags, string warning)
    {
        (int code, string output, string error) = await RunAsync($"{Sidecar} -bootstrap -token={Root} {flags}");

        Assert.Equal(0, code);
        Assert.StartsWith($"Warning: {warning}", Assert.Single(error.TrimEnd().Split('\n')), StringComparison.Ordinal);
        Checked(output);
    }

    [Fact]
    public async Task Without_a_token_there_is_a_warning_and_no_bootstrap()
    {
        (int code, string output, string error) = await RunAsync($"{Sidecar} {Grpc} -bootstrap");

        Assert.Equal((1, ""), (code, output));
        Assert.StartsWith("Warning: Envoy gets no token", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\nenvoy  version: 0a1b/1.33.0/Clean/RELEASE/BoringSSL\n\n", null)]
    [InlineData("/opt/e  version: 0a1b/1.40.12-dev/Modified/DEBUG/BoringSSL", null)]
    [InlineData("Praetor v1", null)]
    [InlineData("envoy  version: 0a1b/1.32.9/Clean/RELEASE/BoringSSL", "Envoy version 1.32.9 is not supported, only 1.33 to 1.40")]
    [InlineData("envoy  version: 0a1b/2.35.0/Clean/RELEASE/BoringSSL", "Envoy version 2.35.0 is not supported, only 1.33 to 1.40")]
    [InlineData("unknown option", "Couldn't get envoy version: --version has printed none")]
    public void Only_supported_versions_are_run(string printed, string? refusal) => Assert.Equal(refusal, EnvoyProcess.Refusal(printed));

    [Fact]
    public async Task Without_a_server_the_start_waits_three_seconds_for_proxy_defaults_and_warns()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        Assert.Null(ConsulClient.Create(new ClientSettings { Address = $"{silent.LocalEndpoint}" }, out ConsulClient made));
        using ConsulClient client = made;
        (ManualTime time, List<string> warnings) = (new(), []);

        var logs = RegisteredProxy.AccessLogsAsync(client, warnings.Add, time, TestContext.Current.CancellationToken);
        time.Advance(TimeSpan.FromSeconds(1));
        await AgentHarness.UntilAsync(() => time.TimesLeft.Contains(TimeSpan.FromSeconds(2)), "no stale read follows");
        time.Advance(TimeSpan.FromSeconds(2));

        Assert.Null(await logs);
        Assert.EndsWith("no server answers", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--restart-epoch=1")]
    [InlineData("--disable-hot-restart")]
    public void No_flag_for_hot_restart_is_added_beside_one_of_the_user(string own) =>
        Assert.Equal(["e", "--config-path", "p", "--drain-strategy", "immediate", own], EnvoyProcess.Arguments("e", "p", [own]));

    [Theory]
    [InlineData("--drain-time-s", "5")]
    [InlineData("--drain-time-s=5")]
    public void A_drain_time_leaves_hot_restart_off_so_that_a_second_envoy_can_start(params string[] own) =>
        Assert.Contains("--disable-hot-restart", EnvoyProcess.Arguments("e", "p", own));

    [Theory]
    [InlineData("--drain-strategy|gradual")]
    [InlineData("--drain-strategy gradual")]
    [InlineData("--drain-strategy=gradual")]
    public void The_users_strategy_of_draining_is_the_only_one(string own) => Assert.Equal(
        $"e|--config-path|p|--disable-hot-restart|{own}", string.Join('|', EnvoyProcess.Arguments("e", "p", own.Split('|'))));

    [Fact]
    public async Task Envoy_takes_the_place_of_the_command_and_reads_its_bootstrap_once_from_a_pipe()
    {
        using var folder = new TemporaryDirectory();
        string envoy = Path.Combine(folder.Path, "envoy");
        await File.WriteAllTextAsync(envoy, """
            #!/bin/sh
            [ -z "$CONSUL_HTTP_TOKEN$CONSUL_HTTP_AUTH$VAULT_TOKEN" ] || exit 1
            [ "$1" = --version ] && { echo 'envoy  version: 0a1b/1.36.2/Clean/RELEASE/BoringSSL'; exit; }
            [ "$COPY,$AWS_SESSION_TOKEN" = ,aws ] || exit 2
            [ -p "$2" ] && echo "$$ $1 $3 $4 $5 $6 $7" >&2
            cat "$2" "$2"
            exit 7
            """, TestContext.Current.CancellationToken);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(envoy, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var start = new ProcessStartInfo(Repository.Program,
            ["connect", "envoy", $"-http-addr={Agent.Address}:8500", Grpc, Sidecar, $"-token={Cart}", "--", "-l", "debug"])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{folder.Path}:{start.Environment["PATH"]}";
        foreach (string name in (string[])["CONSUL_HTTP_TOKEN", "CONSUL_HTTP_AUTH", "VAULT_TOKEN"])
            start.Environment[name] = "secret";
        (start.Environment["COPY"], start.Environment["AWS_SESSION_TOKEN"]) = ($"-token={Cart}", "aws");

        using Process process = Process.Start(start)!;
        string output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        string error = await process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.Equal(
            (7, $"{process.Id} --config-path --disable-hot-restart --drain-strategy immediate -l debug\n"), (process.ExitCode, error));
        Assert.Equal(Cart, BootstrapFile.Parse(output).Token);
        Checked(output);
    }

    private async Task<JsonElement> ReadAsync(string path) =>
        JsonDocument.Parse((await Agent.SendAsync("GET", path, header: $"X-Consul-Token: {Root}")).Body).RootElement;

    private async Task<BootstrapFile> FileAsync(string flags, params (string, string)[] environment)
    {
        (int code, string output, string error) = await RunAsync($"-bootstrap {flags}", environment);
        Assert.True(code == 0, error);
        Checked(output);
        return BootstrapFile.Parse(output);
    }

    private async Task<(int Code, string Output, string Error)> RunAsync(string flags, params (string, string)[] environment)
    {
        var console = new TestConsole([("CONSUL_HTTP_ADDR", $"{Agent.Address}:8500"), .. environment]);
        int code = await console.RunAsync(["connect", "envoy", .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
        return (code, console.Output, console.Error);
    }

    /// <summary>A server and a client agent with the service cart, and a gateway that is only in the catalog.</summary>
    public sealed class Agents : IAsyncLifetime
    {
        internal AgentCluster Cluster { get; } = AgentCluster.Empty();

        /// <summary>Holds an authority and its key.</summary>
        internal TemporaryDirectory Files { get; } = new();

        internal string CaFile => Path.Combine(Files.Path, "consul-agent-ca.pem");

        internal string CaPem => File.ReadAllText(CaFile);

        public async ValueTask InitializeAsync()
        {
            const string Settings = """
                {"ports":{"grpc":8502},"acl":{"enabled":true,"default_policy":"deny","tokens":{"initial_management":"root","agent":"root"}}}
                """;
            Assert.Equal(0, await new TestConsole { Directory = Files.Path }.RunAsync("tls", "ca", "create"));
            await Cluster.AddAsync(isServer: true, expect: 1, Settings);
            HostedAgent agent = await Cluster.AddAsync(isServer: false, settings: Settings);
            await agent.UntilAsync(
                async () => (await agent.SendAsync("GET", "/v1/acl/token/self", header: $"X-Consul-Token: {Root}")).Status == 200, "ACLs");
            await agent.WriteAsync("/v1/acl/token", $"{{'SecretID':'{Cart}','ServiceIdentities':[{{'ServiceName':'cart'}}]}}", Root);
            await agent.WriteAsync("/v1/config", "{'Kind':'proxy-defaults','Name':'global','Config':{'envoy_stats_flush_interval':'7s'},"
                + "'AccessLogs':{'Enabled':true,'TextFormat':'%START_TIME%'}}", Root);
            await agent.SidecarAsync("cart", 8080, "'Config':{'envoy_stats_tags':['team=shop']}", token: Root);
            await agent.WriteAsync("/v1/catalog/register",
                "{'Node':'far','Address':'127.0.0.1','Service':{'Kind':'ingress-gateway','ID':'door','Service':'door'}}", Root);
        }

        public async ValueTask DisposeAsync()
        {
            await Cluster.DisposeAsync();
            Files.Dispose();
        }
    }
}
