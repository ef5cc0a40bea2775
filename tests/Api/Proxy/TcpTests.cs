using System.Net;
using System.Net.Sockets;
using Praetor.Api.Proxy;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Proxy;

/// <summary>Connections without requests, and the life of listeners (dataplane 11).</summary>
public sealed class TcpTests : ProxyTest
{
    private async Task<(Wire Client, Wire Served)> SessionAsync(string? address = null)
    {
        Wire client = await ConnectAsync(address ?? Web.Db);
        Wire served = await App.AcceptAsync();
        await served.TalkToAsync(client);
        return (client, served);
    }

    private async Task AssertRefusedAsync(Task<Wire> connecting)
    {
        Assert.Equal("", await (await connecting).ReadToEndAsync());
        Assert.False(App.HasCaller);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_direction_ends_by_itself(bool useLoops)
    {
        Options = new ProxyOptions(TimeSpan.Zero) { UseEventLoops = useLoops };
        await StartAsync("tcp");
        (Wire client, Wire served) = await SessionAsync();
        string much = Random.Shared.GetHexString(1_000_000);
        Task<string> received = served.ReadToEndAsync();
        await client.SendAsync(much);
        client.EndSending();
        Assert.Equal(much, await received);
        await served.SendAsync("thanks");
        served.Dispose();
        Assert.Equal("thanks", await client.ReadToEndAsync());
        await UntilAsync(() => Web.Connections + Db.Connections == 0);
    }

    [Fact]
    public async Task A_client_without_a_certificate_is_refused_20()
    {
        await StartAsync("tcp");
        await AssertRefusedAsync(ConnectAsAsync(null));
    }

    [Fact]
    public async Task A_foreign_or_expired_certificate_is_refused_21()
    {
        await StartAsync("tcp");
        await AssertRefusedAsync(ConnectAsAsync(TestRoot.Other.LeafOf("web")));
        await AssertRefusedAsync(ConnectAsAsync(TestRoot.Local.Issue(TestRoot.IdOf("web"), hours: -1)));
        await AssertRefusedAsync(ConnectAsAsync(TestRoot.Local.Issue(TestRoot.IdOf("web", "other.consul"))));
    }

    [Theory]
    [InlineData("{'Name':'api','Action':'allow'}")]
    [InlineData("{'Name':'web','Permissions':[{'Action':'allow','HTTP':{'PathPrefix':'/'}}]}")]
    public async Task Default_deny_closes_before_the_service_is_dialed_23(string sources)
    {
        AllowsByDefault = false;
        await StartAsync("tcp");
        await IntendAsync(sources);
        await AssertRefusedAsync(ConnectAsync(Web.Db));
        Assert.True(Log.Contains($"caller={TestRoot.IdOf("web")}"));
    }

    [Fact]
    public async Task A_wildcard_allows_all_services_but_the_denied_one_25()
    {
        AllowsByDefault = false;
        await StartAsync("tcp");
        await IntendAsync("{'Name':'web','Action':'deny','Precedence':9},{'Name':'*','Action':'allow','Precedence':8}");
        await AssertRefusedAsync(ConnectAsync(Web.Db));
        await AssertRefusedAsync(ConnectAsAsync(TestRoot.Local.Issue("spiffe://td.consul/agent/client/dc/dc1/id/api")));
        await (await ConnectAsAsync(TestRoot.Local.LeafOf("api"))).TalkToAsync(await App.AcceptAsync());
    }

    [Fact]
    public async Task A_session_outlives_its_intention_30()
    {
        await StartAsync("tcp");
        (Wire client, Wire served) = await SessionAsync();
        await IntendAsync("{'Name':'web','Action':'deny'}");
        await AssertRefusedAsync(ConnectAsync(Web.Db));
        await client.TalkToAsync(served);
    }

    [Fact]
    public async Task A_removed_root_also_ends_the_resumption_of_sessions()
    {
        await StartAsync("tcp");
        await SessionAsync();
        await SessionAsync();
        Db.Change = static setup => setup with { Roots = [TestRoot.Other.Pem] };
        await ApplyAsync();
        await AssertRefusedAsync(ConnectAsync(Web.Db));
    }

    [Theory]
    [InlineData("'max_inbound_connections':2", "")]
    [InlineData("", "'limits':{'max_connections':2}")]
    public async Task A_connection_above_the_limit_is_closed_54(string config, string upstreamConfig)
    {
        await StartAsync("tcp", config: config, upstreamConfig: upstreamConfig);
        await SessionAsync();
        (Wire client, Wire served) = await SessionAsync();
        await AssertRefusedAsync(ConnectAsync(Web.Db));
        client.Dispose();
        served.Dispose();
        await UntilAsync(() => Web.Connections + Db.Connections == 2);
        await SessionAsync();
    }

    [Fact]
    public async Task Without_an_idle_limit_a_silent_session_lasts()
    {
        Options = new ProxyOptions(TimeSpan.Zero);
        await StartAsync("tcp");
        (Wire client, Wire served) = await SessionAsync();
        Time.Advance(TimeSpan.FromHours(2));
        await client.TalkToAsync(served);
    }

    [Fact]
    public async Task A_silent_session_ends_at_the_idle_limit_that_is_set()
    {
        Options = new ProxyOptions(TimeSpan.FromMinutes(1));
        await StartAsync("tcp");
        await SessionAsync();
        Time.Advance(TimeSpan.FromMinutes(2));
        await UntilAsync(() => Web.Connections + Db.Connections == 0);
    }

    [Fact]
    public async Task The_idle_limit_of_a_proxy_goes_before_that_of_its_agent()
    {
        Options = new ProxyOptions(TimeSpan.FromMinutes(1));
        await StartAsync("tcp");
        await WriteAsync("'Kind':'proxy-defaults','Name':'global','Config':{'idle_timeout_ms':7200000}");
        (Wire client, Wire served) = await SessionAsync();
        Time.Advance(TimeSpan.FromMinutes(119));
        await client.TalkToAsync(served);
        Time.Advance(TimeSpan.FromHours(3));
        await UntilAsync(() => Web.Connections + Db.Connections == 0);
        Assert.Contains(Log.Lines, static line => line.Text.Contains("2h0m0s, as set by idle_timeout_ms", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_half_open_session_ends_after_an_hour_without_bytes()
    {
        await StartAsync("tcp");
        (Wire client, Wire served) = await SessionAsync();
        for (int round = 0; round < 2; round++)
        {
            Time.Advance(TimeSpan.FromMinutes(59));
            await client.TalkToAsync(served);
        }

        client.EndSending();
        Time.Advance(TimeSpan.FromHours(1));
        await UntilAsync(() => Web.Connections + Db.Connections == 0);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\u0016\u0003\u0001\u0002")]
    [InlineData("\u0016\u0003\u0001\0\u0004\u0001\0\0\0")]
    [InlineData(Get)]
    public async Task A_stalled_or_hostile_handshake_ends(string bytes)
    {
        await StartAsync("tcp");
        await AsTimePassesAsync((await ConnectAsync(Db.Public, bytes)).ReadToEndAsync());
        await UntilAsync(() => Db.Connections == 0);
        Assert.False(App.HasCaller);
    }

    [Fact]
    public async Task A_new_leaf_serves_new_connections_and_old_ones_go_on()
    {
        await StartAsync("tcp");
        (Wire client, Wire served) = await SessionAsync();
        await ChangeAsync(Db, static plan => plan, ("leaf/db", TestRoot.Local.Issue(TestRoot.IdOf("db"), ["renewed"], hours: 5)));
        Wire next = await ConnectAsAsync(TestRoot.Local.LeafOf("web"));
        Assert.True(next.ServerCertificate.MatchesHostname("renewed"));
        Assert.Equal([new CertificateStatus("leaf/db", next.ServerCertificate.NotAfter)], Db.Proxy.Status.Certificates);
        await client.TalkToAsync(served);
    }

    [Fact]
    public async Task The_sessions_of_a_removed_listener_get_ten_minutes()
    {
        await StartAsync("tcp");
        (Wire client, Wire served) = await SessionAsync();
        await ChangeAsync(Web, static plan => plan with { Listeners = [], Clusters = [] });
        Time.Advance(TimeSpan.FromMinutes(9));
        await client.TalkToAsync(served);
        Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("", await client.ReadToEndAsync());
    }

    [Fact]
    public async Task A_drain_waits_for_sessions_until_its_limit()
    {
        await StartAsync("tcp");
        (Wire client, Wire served) = await SessionAsync();
        Task drained = Db.Proxy.DrainAsync(TimeSpan.FromSeconds(10));
        Time.Advance(TimeSpan.FromSeconds(9));
        await client.TalkToAsync(served);
        Assert.False(drained.IsCompleted);
        Time.Advance(TimeSpan.FromSeconds(1));
        await drained.WaitAsync(Wire.Patience);
        Assert.Equal("", await client.ReadToEndAsync());
    }

    [Fact]
    public async Task A_port_in_use_is_reported()
    {
        await StartAsync("tcp");
        await ChangeAsync(Db, plan => plan with { Listeners = [plan.Listeners[0] with { Port = App.Port }] });
        Assert.Equal([new ListenerStatus($"public_listener:127.0.0.1:{App.Port}", $"127.0.0.1:{App.Port}", 0, "Address already in use")], Db.Proxy.Status.Listeners);
        // The writer of the log adds the quotes.
        Assert.True(Log.Contains($"listener=public_listener:127.0.0.1:{App.Port} error=Address already in use"));
    }

    [Fact]
    public async Task A_unix_socket_replaces_an_abandoned_one_but_no_other_file()
    {
        string path = Path.Combine(Folder, "up");
        File.WriteAllText(path, "precious");
        WireApp app = Own(new WireApp(Path.Combine(Folder, "app")));
        await AddAsync("db", 0, new ServiceProxy { LocalServiceSocketPath = Path.Combine(Folder, "app") });
        await AddAsync("web", 1, new ServiceProxy { Upstreams = [new ServiceUpstream { DestinationName = "db", LocalBindSocketPath = path, LocalBindSocketMode = "0600" }] });
        Assert.Equal("precious", File.ReadAllText(path));
        File.Delete(path);
        Own(new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)).Bind(Wire.EndPointOf(path));
        Time.Advance(TimeSpan.FromSeconds(1));
        await (await ConnectAsync(path)).TalkToAsync(await app.AcceptAsync());
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, new FileInfo(path).UnixFileMode);
    }

    [Fact]
    public async Task A_connection_that_was_not_redirected_is_not_passed_on_in_a_loop()
    {
        await StartAsync("tcp");
        await ChangeAsync(Web, static plan => WithClusters(plan with { Listeners = [plan.Listeners[0] with { IsTransparent = true }] }, static cluster => new(cluster.Name) { IsOriginalDestination = true }));
        await AssertRefusedAsync(ConnectAsync(Web.Db));
        Assert.Contains(Web.Proxy.Status.Clusters, static cluster => cluster.LastError == "no healthy upstream");
    }

    [Fact]
    public async Task A_gateway_passes_tls_on_by_its_server_name()
    {
        await StartAsync("tcp");
        await ChangeAsync(Web, static plan => WithClusters(WithEntrances(plan, static _ => [new() { IsByServerName = true }]), static cluster => cluster with { Tls = null }));
        await Assert.ThrowsAnyAsync<IOException>(() => ConnectAsAsync(TestRoot.Local.LeafOf("api"), Web.Db, "unknown.consul"));
        await (await ConnectAsAsync(TestRoot.Local.LeafOf("api"), Web.Db, "db.default.dc1.internal.td.consul")).TalkToAsync(await App.AcceptAsync());
    }

    [Theory]
    [InlineData("a.example", "a.example")]
    [InlineData("b.example", "c.example")]
    [InlineData("other", "gateway")]
    public async Task The_server_name_selects_a_certificate(string asked, string presented)
    {
        await StartAsync("tcp");
        (string Name, ProxyCertificate)[] all = [.. new[] { ("file/any", "*.example"), ("file/a", "a.example"), ("leaf/db", "gateway") }.Select(static each => (each.Item1, TestRoot.Local.Issue(TestRoot.IdOf("db"), [each.Item2])))];
        await ChangeAsync(Db, plan => WithEntrances(plan, entrance => [.. all.Select(each => entrance with { Access = null, Tls = new(each.Name, false, null) })]), all);
        Wire client = await ConnectAsAsync(null, serverName: asked);
        Assert.True(client.ServerCertificate.MatchesHostname(presented, allowWildcards: asked != presented));
        await client.TalkToAsync(await App.AcceptAsync());
    }

    [Fact]
    public async Task The_CAs_in_the_chain_of_a_root_vouch_for_no_caller()
    {
        await StartAsync("tcp");
        Db.Change = static setup => setup with { Roots = [TestRoot.Other.Pem + TestRoot.Company.Pem] };
        await ApplyAsync();
        ProxyCertificate sibling = TestRoot.Sibling.LeafOf("web");

        await AssertRefusedAsync(ConnectAsAsync(sibling with { ChainPem = sibling.ChainPem + TestRoot.Sibling.Pem }));
        await AssertRefusedAsync(ConnectAsAsync(TestRoot.Company.LeafOf("web")));
        await (await ConnectAsAsync(TestRoot.Other.LeafOf("web"))).TalkToAsync(await App.AcceptAsync());
    }

    [Theory]
    [InlineData("db.corp", true, "")]
    [InlineData("", true, "")]
    [InlineData("other.corp", true, "not valid for other.corp")]
    [InlineData("db.corp", false, "not trusted")]
    public async Task A_server_outside_the_mesh_is_verified_by_files(string name, bool isRightRoot, string error)
    {
        await StartAsync("tcp");
        string[] files = [.. new[] { (isRightRoot ? TestRoot.Other : TestRoot.Local).Pem, TestRoot.Local.LeafOf("web").ChainPem, TestRoot.Local.LeafOf("web").KeyPem }.Select((text, at) =>
        {
            File.WriteAllText($"{Folder}/{at}", text);
            return $"{Folder}/{at}";
        })];
        await ChangeAsync(Db, static plan => plan, ("leaf/db", TestRoot.Other.Issue("https://db.corp/", ["db.corp"])));
        await ChangeAsync(Web, plan => WithClusters(plan, cluster => cluster with
        {
            Endpoints = [new("localhost", IPEndPoint.Parse(Db.Public).Port, true, 1)],
            Tls = new(name, "", []) { RootsFile = files[0], CertificateFile = files[1], KeyFile = files[2] },
        }));
        if (error.Length == 0)
            await SessionAsync();
        else
            Assert.Equal("", await (await ConnectAsync(Web.Db)).ReadToEndAsync());
        Assert.Contains(error, Web.Proxy.Status.Clusters[0].LastError);
    }
}
