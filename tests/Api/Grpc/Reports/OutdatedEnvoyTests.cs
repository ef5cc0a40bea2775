using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Grpc.Reports;

/// <summary>From an Envoy that is not up to date to doctor, health and explain, asked at a client agent with ACLs (mesh 14).</summary>
[Slow]
public sealed class OutdatedEnvoyTests(EnvoyMesh mesh) : IClassFixture<EnvoyMesh>
{
    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task An_Envoy_that_refuses_a_deny_is_a_finding_until_it_takes_one(Place place)
    {
        (MeshedProxy web, MeshedProxy db) = await PairAsync(place);
        await IntendAsync(web, db, "allow");
        await using ScriptedEnvoy envoy = await db.StartAsync();
        await envoy.UntilAsync(() => envoy.Text(XdsType.Listener).Contains(web.Service, StringComparison.Ordinal));
        envoy.Refuse = static response => response.TypeUrl == XdsType.Listener.Url() ? "bad script" : null;

        await IntendAsync(web, db, "deny");
        await envoy.UntilAsync(() => envoy.Requests.Exists(static each => each.ErrorDetail is not null));

        await UntilNamedAsync(db, "has refused a part of its configuration");
        await AssertOldIntentionsAsync(web, db);
        envoy.Refuse = static _ => null;
        await db.RegisterAsync(port: 21001);
        await envoy.UntilAsync(() => envoy.Names(XdsType.Listener) is [var only] && only.EndsWith("21001", StringComparison.Ordinal));
        await UntilUnnamedAsync(db);
        await MeshSteps.UntilTextAsync(async () => (await ExplainAsync(web, db)).Output, $"{web.Service} does not reach");
    }

    [Theory]
    [InlineData(Place.Client)]
    [InlineData(Place.Catalog)]
    public async Task An_Envoy_that_is_too_old_is_a_finding_until_its_proxy_is_deregistered(Place place)
    {
        (MeshedProxy web, MeshedProxy db) = await PairAsync(place);

        await ConnectOldAsync(db, db.Token);

        await UntilNamedAsync(db, "is not connected, so it learns of no change: its version 1.28.2 is too old");
        await AssertOldIntentionsAsync(web, db);
        await db.DeregisterAsync();
        await UntilUnnamedAsync(db);
    }

    [Fact]
    public async Task An_Envoy_that_passes_calls_without_its_authorizer_is_a_critical_finding_until_that_is_removed()
    {
        (_, MeshedProxy db) = await PairAsync(Place.Client);
        await using ScriptedEnvoy envoy = await db.StartAsync();

        await mesh.Server.EntryAsync("service-defaults", db.Service, EnvoyRefusalTests.AuthorizerWithoutUpstream);

        await MeshSteps.UntilTextAsync(
            async () => (await mesh.Client.RunAsync("health")).Output, $"/{db.Id} passes calls without its external authorizer");
        string findings = (await mesh.Client.RunAsync("doctor")).Output;
        Assert.Matches($"CRITICAL mesh.*\\n?.*ext-authz extension is left out: .{db.Id}. passes calls without", findings);
        await mesh.Server.EntryAsync("service-defaults", db.Service, "'Protocol':'tcp'");
        await UntilUnnamedAsync(db);
    }

    [Fact]
    public async Task A_listener_that_is_closed_for_a_broken_guard_is_named_as_a_closed_port()
    {
        (_, MeshedProxy db) = await PairAsync(Place.Catalog);
        await mesh.Server.EntryAsync("service-defaults", db.Service, EnvoyRefusalTests.AuthorizerWithoutUpstream);

        await using ScriptedEnvoy envoy = await db.StartAsync();

        await MeshSteps.UntilTextAsync(
            async () => (await mesh.Client.RunAsync("health")).Output, $"/{db.Id} cannot open the listener public_listener");
        Assert.Matches($"CRITICAL mesh.*\\n?.*is left closed, and takes no call: .{db.Id}", (await mesh.Client.RunAsync("doctor")).Output);
        await db.DeregisterAsync();
    }

    [Fact]
    public async Task An_extension_with_nothing_to_do_is_logged_as_a_remark()
    {
        (_, MeshedProxy db) = await PairAsync(Place.Catalog);
        await mesh.Server.EntryAsync("service-defaults", db.Service, "'Protocol':'http','EnvoyExtensions':[{'Name':'builtin/lua',"
            + "'Arguments':{'ProxyType':'connect-proxy','Listener':'outbound','Script':'function envoy_on_request(handle) end'}}]");

        await using ScriptedEnvoy envoy = await db.StartAsync();

        Assert.Contains("[INFO]", Assert.Single(await mesh.LinesAsync(db.Id, "changes nothing")), StringComparison.Ordinal);
        await db.DeregisterAsync();
    }

    [Fact]
    public async Task An_Envoy_that_has_lost_its_stream_is_a_finding_until_it_has_another()
    {
        (MeshedProxy web, MeshedProxy db) = await PairAsync(Place.Server);

        await (await db.StartAsync()).DisposeAsync();

        await UntilNamedAsync(db, "is not connected");
        await AssertOldIntentionsAsync(web, db);
        await using ScriptedEnvoy again = await db.StartAsync();
        await UntilUnnamedAsync(db);
    }

    [Fact]
    public async Task An_Envoy_whose_token_is_deleted_is_a_finding()
    {
        (MeshedProxy web, MeshedProxy db) = await PairAsync(Place.Catalog);
        await using ScriptedEnvoy envoy = await db.StartAsync();
        await mesh.Client.UntilReportedAsync(db.Service, "\"Connected\":true");

        await mesh.Server.WriteAsync($"/v1/acl/token/{db.Accessor}", method: "DELETE");

        await UntilRefusedAsync(db);
        // It has had the default deny from its start.
        await MeshSteps.UntilTextAsync(async () => (await ExplainAsync(web, db)).Output, $"{web.Service} does not reach");
    }

    [Fact]
    public async Task The_token_of_the_registration_reports_an_Envoy_whose_own_has_lost_its_right()
    {
        MeshedProxy db = await mesh.ProxyAsync(Place.Server) with { RegistrationToken = "root" };
        await db.RegisterAsync();
        await using ScriptedEnvoy envoy = await db.StartAsync();

        await mesh.Server.WriteAsync($"/v1/acl/token/{db.Accessor}", "{'ServiceIdentities':[{'ServiceName':'other'}]}");
        await db.RegisterAsync(port: 21001);
        await envoy.EndAsync();

        await UntilRefusedAsync(db);
    }

    [Fact]
    public async Task A_refusal_that_another_token_reports_lacks_the_token_of_the_stream()
    {
        MeshedProxy db = await mesh.ProxyAsync(Place.Server) with { RegistrationToken = "root" };
        await db.RegisterAsync();
        await using ScriptedEnvoy envoy = db.Connect();
        envoy.Refuse = response => response.TypeUrl == XdsType.Listener.Url() ? $"bad metadata {db.Token.ToUpperInvariant()}" : null;
        await envoy.UntilAsync(() => envoy.Requests.Exists(static each => each.ErrorDetail is not null));
        await mesh.Client.UntilReportedAsync(db.Service, "bad metadata");

        await mesh.Server.WriteAsync($"/v1/acl/token/{db.Accessor}", "{'ServiceIdentities':[{'ServiceName':'other'}]}");
        await db.RegisterAsync(MeshedProxy.Upstreams("pay"));
        await envoy.EndAsync();

        await mesh.Client.UntilReportedAsync(db.Service, "\"Connected\":false");
        string live = (await mesh.Client.GetAsync($"/v1/internal/mesh/live/{db.Service}")).Body;
        Assert.Contains("bad metadata", live, StringComparison.Ordinal);
        Assert.DoesNotContain(db.Token, live, StringComparison.OrdinalIgnoreCase);
        await db.DeregisterAsync();
    }

    [Fact]
    public async Task A_caller_without_the_right_to_a_proxy_makes_no_finding()
    {
        (MeshedProxy web, MeshedProxy db) = await PairAsync(Place.Client);
        foreach (string token in (string[])["", web.Token])
        {
            await ConnectOldAsync(db, token);
            await using ScriptedEnvoy refused = db.Connect(token);
            await refused.EndAsync();
        }

        await ConnectOldAsync(web, web.Token);

        await UntilNamedAsync(web, "is not connected");
        Assert.DoesNotContain(db.Id, (await mesh.Client.RunAsync("doctor")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_doctor_hides_the_proxy_from_a_token_that_may_not_read_it()
    {
        MeshedProxy db = await mesh.ProxyAsync(Place.Catalog);
        await db.RegisterAsync();
        await mesh.Client.WriteAsync($"/v1/internal/mesh/envoy/{db.Id}?node={db.Node}", "{'Connected':false}");
        string token = Guid.NewGuid().ToString();
        await mesh.Server.WriteAsync("/v1/acl/policy", $@"{{'Name':'{db.Service}','Rules':'operator = \'read\''}}");
        await mesh.Server.WriteAsync("/v1/acl/token", $"{{'SecretID':'{token}','Policies':[{{'Name':'{db.Service}'}}]}}");

        string found = (await mesh.Client.RunAsync("doctor", $"-token={token}")).Output;

        Assert.Contains("may enforce old intentions: service:read and node:read show which", found, StringComparison.Ordinal);
        Assert.DoesNotContain(db.Service, found, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_caller_whose_Envoy_cannot_open_the_port_of_an_upstream_does_not_reach_it()
    {
        (MeshedProxy web, MeshedProxy db) = await PairAsync(Place.Client);
        await IntendAsync(web, db, "allow");
        await using ScriptedEnvoy envoy = web.Connect();
        envoy.Refuse = response => response.Resources.Any(each => each.Name.StartsWith($"{db.Service}:", StringComparison.Ordinal))
            ? "cannot bind"
            : null;

        await envoy.UntilAsync(() => envoy.Names(XdsType.Listener).Length == 1
            && envoy.Requests.Count(static request => request.ErrorDetail is not null) >= 2);

        await MeshSteps.UntilTextAsync(async () => (await ExplainAsync(web, db)).Output, $"{web.Service} does not reach {db.Service}");
    }

    private static async Task ConnectOldAsync(MeshedProxy proxy, string token)
    {
        await using var old = new ScriptedEnvoy(GrpcCall.At(proxy.Agent), proxy.Id, token, proxy.Node, minor: 28);
        await old.SendAsync(new DeltaDiscoveryRequest { TypeUrl = XdsType.Cluster.Url() });
        Assert.Contains("is too old", (await old.EndAsync()).Text, StringComparison.Ordinal);
    }

    /// <summary>A caller and the service that it calls. Without an intention, the call is denied.</summary>
    private async Task<(MeshedProxy Web, MeshedProxy Db)> PairAsync(Place place)
    {
        (MeshedProxy web, MeshedProxy db) = (await mesh.ProxyAsync(place), await mesh.ProxyAsync(place));
        await web.RegisterAsync(MeshedProxy.Upstreams(db.Service));
        await db.RegisterAsync();
        await mesh.Client.UntilBodyAsync($"/v1/catalog/connect/{web.Service}", web.Id);
        await mesh.Client.UntilBodyAsync($"/v1/catalog/connect/{db.Service}", db.Id);
        return (web, db);
    }

    private Task IntendAsync(MeshedProxy web, MeshedProxy db, string action) =>
        mesh.Server.EntryAsync("service-intentions", db.Service, $"'Sources':[{{'Name':'{web.Service}','Action':'{action}'}}]");

    private Task<(int Code, string Output, string Error)> ExplainAsync(MeshedProxy web, MeshedProxy db) =>
        mesh.Client.RunAsync("connect", "explain", web.Service, db.Service);

    private async Task AssertOldIntentionsAsync(MeshedProxy web, MeshedProxy db)
    {
        string answer = (await mesh.Client.GetAsync($"/v1/internal/mesh/explain?source={web.Service}&destination={db.Service}")).Body;
        Assert.Contains("\"Verdict\":\"unknown\"", answer, StringComparison.Ordinal);
        Assert.Contains($"/{db.Id} is not up to date, so its old intentions may apply", answer, StringComparison.Ordinal);
    }

    private async Task UntilNamedAsync(MeshedProxy proxy, string fault)
    {
        await MeshSteps.UntilTextAsync(async () => (await mesh.Client.RunAsync("health")).Output, $"/{proxy.Id} {fault}");
        await MeshSteps.UntilTextAsync(
            async () => (await mesh.Client.RunAsync("doctor")).Output, $"may enforce old intentions: \"{proxy.Id}\" {fault}");
    }

    /// <summary>The doctor is critical only while something shows that the Envoy runs, and warns otherwise.</summary>
    private async Task UntilRefusedAsync(MeshedProxy proxy)
    {
        await MeshSteps.UntilTextAsync(async () => (await mesh.Client.RunAsync("health")).Output,
            $"/{proxy.Id} is not connected, so it learns of no change: its token is refused");
        await MeshSteps.UntilTextAsync(async () => (await mesh.Client.RunAsync("doctor")).Output, $": \"{proxy.Id}\" ");
    }

    private Task UntilUnnamedAsync(MeshedProxy proxy) => mesh.Client.UntilAsync(
        async () => !$"{await mesh.Client.RunAsync("health")}{await mesh.Client.RunAsync("doctor")}"
            .Contains(proxy.Id, StringComparison.Ordinal),
        "end of the finding");
}
