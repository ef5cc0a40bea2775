using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.AuthMethods;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Proxies;

/// <summary><c>connect proxy -pod</c>, whose login a JWT stands in for. .ci/kubernetes runs it in pods (kubernetes 6.3).</summary>
public sealed class PodSidecarTests : IAsyncLifetime
{
    private const string Id = "web--shop-sidecar-proxy.p1";

    private readonly NamedApp _db = new("db"), _other = new("other");
    private readonly TemporaryDirectory _directory = new();
    private readonly int _upstream = NextPort(), _status = NextPort(), _port = NextPort();
    private AgentCluster _cluster = null!;

    private HostedAgent Server => _cluster.Agents[0];

    private string BearerFile => Path.Join(_directory.Path, "token");

    private string LoginFlags => $"-pod=p1 -login-bearer-token-file={BearerFile}";

    private string Flags => $"{LoginFlags} -status-addr={Server.Address}:{_status}";

    public async ValueTask InitializeAsync()
    {
        _cluster = await AgentCluster.StartAsync(1, 0, Settings("'default_intention_policy':'allow',"
            + "'acl':{'enabled':true,'default_policy':'deny','tokens':{'initial_management':'root','default':'root'}},"));
        await Server.SidecarAsync("db", _db.Port);
        await Server.SidecarAsync("other", _other.Port);
        await AcceptLoginsAsync("first");
    }

    public async ValueTask DisposeAsync()
    {
        _db.Dispose();
        _other.Dispose();
        await _cluster.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task It_waits_for_its_entry_and_says_so_and_logs_out_at_its_end()
    {
        await using var proxy = new RunningProxy(Server, Flags);
        await UntilTextAsync(() => StatusAsync("/ready"), "503");

        await WriteEntryAsync("k8s-sync", "db");

        await UntilTextAsync(() => StatusAsync("/ready"), "200");
        await Server.UntilAnswerAsync(_upstream, "db");
        await Server.UntilReportedAsync("web--shop", Id);
        Assert.Contains($"the catalog sync has not written the entry {Id}", await proxy.StopAsync());
        Assert.Equal(0, (await Server.JsonAsync("/v1/acl/tokens?authmethod=kubernetes-mesh")).GetArrayLength());
    }

    [Fact]
    public async Task It_logs_in_again_with_the_bearer_token_of_that_moment()
    {
        await WriteEntryAsync("k8s-sync", "db");
        await using var proxy = new RunningProxy(Server, Flags);
        await Server.UntilAnswerAsync(_upstream, "db");

        await Server.WriteAsync("/v1/acl/auth-method/kubernetes-mesh", method: "DELETE");
        await AcceptLoginsAsync("second");
        await WriteEntryAsync("k8s-sync", "other");

        await Server.UntilAnswerAsync(_upstream, "other");
    }

    [Fact]
    public async Task If_it_cannot_log_in_again_it_closes_at_a_deny_until_it_can()
    {
        await Server.WriteAsync("/v1/agent/token/agent", "{'Token':'root'}");
        await WriteEntryAsync("k8s-sync", "db");
        await using var proxy = new RunningProxy(Server, Flags);
        await Server.UntilReportedAsync("web--shop", "leaf/web--shop");

        await Server.WriteAsync("/v1/acl/auth-method/kubernetes-mesh", method: "DELETE");
        await Server.UntilReportedAsync("web--shop", "Watched");
        await Server.EntryAsync("service-intentions", "web--shop", "'Sources':[{'Name':'cron','Action':'deny'}]");
        await Server.UntilAnswerAsync(_port, "no listener");

        await AcceptLoginsAsync("second");
        await Server.UntilAnswerAsync(_port, "closed");
    }

    [Fact]
    public async Task It_follows_its_entry_to_another_node()
    {
        await WriteEntryAsync("k8s-sync", "db");
        await using var proxy = new RunningProxy(Server, Flags);
        await Server.UntilAnswerAsync(_upstream, "db");

        await WriteEntryAsync("k8s-prod", "other");
        await Server.WriteAsync("/v1/catalog/deregister", "{'Node':'k8s-sync'}");

        await Server.UntilAnswerAsync(_upstream, "other");
    }

    [Fact]
    public async Task A_fault_in_its_entry_ends_it()
    {
        await WriteEntryAsync("k8s-sync", "db", "'external-k8s-fault':'a bad annotation'");

        var run = await Server.RunAsync(["connect", "proxy", .. Flags.Split(' ')]);

        Assert.Equal((1, "The pod cannot start: a bad annotation\n"), (run.Code, run.Error));
    }

    [Fact]
    public async Task It_runs_only_the_listed_probes_and_shows_only_their_result()
    {
        string[] listed = [$"http/{_db.Port}/a%20b?c=d", $"tcp/{_db.Port}/", "http/1/", "tcp/1/", "grpc/1/"];
        await using var proxy = new RunningProxy(Server, $"{Flags} -probe={string.Join(" -probe=", listed)}");
        await UntilTextAsync(() => StatusAsync("/probe/"), "404");

        string[] answers = await Task.WhenAll(listed.Append($"http/{_db.Port}/admin").Select(probe => StatusAsync($"/probe/{probe}")));

        Assert.Equal(["200", "200", "503", "503", "503", "404"], answers);
    }

    [Fact]
    public async Task A_named_probe_runs_at_the_address_of_the_pod_and_shows_its_status()
    {
        await using var app = new CannedServer(static _ => CannedServer.Answer("500 Oops", "secret"), at: IPAddress.Parse(Server.Address));
        await using var proxy = new RunningProxy(Server, $"{Flags} -pod-addr={Server.Address} -probe=app.liveness,30s=http/{app.Port}/");

        Assert.Equal("500", await UntilTextAsync(() => StatusAsync("/probe/app.liveness"), "500"));
    }

    [Fact]
    public async Task Its_status_port_takes_both_families()
    {
        Assert.SkipUnless(Socket.OSSupportsIPv6, "needs IPv6");
        int port = FreePort();
        await using var proxy = new RunningProxy(Server, $"{LoginFlags} -status-addr=0.0.0.0:{port}");

        await UntilTextAsync(() => StatusAtAsync($"http://127.0.0.1:{port}/probe/"), "404");

        Assert.Equal("404", await StatusAtAsync($"http://[::1]:{port}/probe/"));
    }

    [Fact]
    public async Task Without_its_entry_it_is_not_ready_and_says_why_until_that_returns()
    {
        await WriteEntryAsync("k8s-sync", "db");
        await using var proxy = new RunningProxy(Server, Flags);
        await UntilTextAsync(() => StatusAsync("/ready"), "200");

        await Server.WriteAsync("/v1/catalog/deregister", $"{{'Node':'k8s-sync','ServiceID':'{Id}'}}");

        await UntilTextAsync(() => StatusAsync("/ready"), "410the catalog no longer has the sidecar's entry");
        await WriteEntryAsync("k8s-sync", "db");
        await UntilTextAsync(() => StatusAsync("/ready"), "200");
        Assert.Contains("the pod is not ready", await proxy.StopAsync());
    }

    [Fact]
    public async Task A_pod_that_reports_without_an_entry_is_a_finding()
    {
        string bearer = (await File.ReadAllTextAsync(BearerFile)).Trim();
        Reply login = await Server.WriteAsync("/v1/acl/login",
            $"{{'AuthMethod':'kubernetes-mesh','BearerToken':'{bearer}','Meta':{{'pod':'shop/p1','pod-uid':'u1'}} }}", method: "POST");
        string token = JsonElement.Parse(login.Body).GetProperty("SecretID").GetString()!;

        await UntilTextAsync(async () =>
        {
            await Server.SendAsync("PUT", $"/v1/internal/mesh/report/{Id}?node=k8s-sync&token={token}", "{}");
            return (await Server.RunAsync("doctor")).Output;
        }, "shop/p1");
    }

    [Fact]
    public async Task It_logs_and_counts_a_plain_caller()
    {
        await WriteEntryAsync("k8s-sync", "db");
        await using var proxy = new RunningProxy(Server, Flags);

        await Server.UntilAnswerAsync(_port, "closed");

        await UntilTextAsync(() => StatusAsync("/metrics"), "(unverified)");
        Assert.Contains("a caller fails the mesh's TLS handshake", await proxy.StopAsync());
    }

    [Fact]
    public async Task It_logs_and_counts_a_caller_that_intentions_deny()
    {
        await Server.EntryAsync("service-intentions", "web--shop", "'Sources':[{'Name':'cron','Action':'deny'}]");
        await WriteEntryAsync("k8s-sync", "db");
        await using var proxy = new RunningProxy(Server, Flags);
        int port = NextPort();
        await using var caller = new RunningProxy(Server, $"-service=cron -upstream=web--shop:{Server.Address}:{port}");

        await UntilTextAsync(async () => await Server.CallAsync(port) + await StatusAsync("/metrics"), "=\"cron\"");

        Assert.Contains("intentions deny a call", await proxy.StopAsync());
    }

    [Theory]
    [InlineData("-pod=p1", "needs both -pod and -login-bearer-token-file")]
    [InlineData("-probe=tcp/1", "needs both -pod and -login-bearer-token-file")]
    [InlineData("-pod=p1 -token=t", "-token does not go with the flags of a pod")]
    [InlineData("-pod=p1 -service=web", "-service does not go with the flags of a pod")]
    [InlineData("-pod=p1 -login-bearer-token-file=t -probe=http/web/", "-probe \"http/web/\" does not begin with")]
    [InlineData("-pod=p1 -login-bearer-token-file=t -probe=http/80/\nA:1 -probe=http/80/\nA:2", "is given with different headers")]
    [InlineData("-pod=p1 -login-bearer-token-file=t -probe=a=tcp/80 -probe=a=tcp/81", "-probe \"a\" is given twice")]
    [InlineData("-pod=p1 -login-bearer-token-file=t -pod-addr=web", "-pod-addr \"web\" is no IP address")]
    [InlineData("-pod=p1 -login-bearer-token-file=t -status-addr=20100", "is not ip:port")]
    public async Task Bad_flags_are_refused(string flags, string error)
    {
        var run = await Server.RunAsync(["connect", "proxy", .. flags.Split(' ')]);

        Assert.Equal(1, run.Code);
        Assert.Contains(error, run.Error);
    }

    private Task<string> StatusAsync(string path) => StatusAtAsync($"http://{Server.Address}:{_status}{path}");

    /// <summary>Returns the status and the body.</summary>
    private static async Task<string> StatusAtAsync(string url)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        try
        {
            using HttpResponseMessage answer = await http.GetAsync(url);
            return $"{(int)answer.StatusCode}{await answer.Content.ReadAsStringAsync()}";
        }
        catch (HttpRequestException)
        {
            return "closed";
        }
    }

    private async Task AcceptLoginsAsync(string issuer)
    {
        await File.WriteAllTextAsync(BearerFile, TestTokens.Sign($$"""{"iss":"{{issuer}}","iat":1,"exp":9000000000}""") + "\n");
        var config = new { JWTValidationPubKeys = new[] { TestTokens.PublicPem }, BoundIssuer = issuer };
        string method = JsonSerializer.Serialize(new { Name = "kubernetes-mesh", Type = "jwt", Config = config });
        await Server.WriteAsync("/v1/acl/auth-method", method);
        await Server.WriteAsync("/v1/acl/binding-rule", "{'AuthMethod':'kubernetes-mesh','BindType':'service','BindName':'web--shop'}");
    }

    private Task WriteEntryAsync(string node, string upstream, string meta = "") => Server.WriteAsync("/v1/catalog/register", $$"""
        {'Node':'{{node}}','Address':'127.0.0.1','Service':{'Kind':'connect-proxy','ID':'{{Id}}','Service':'web--shop-sidecar-proxy',
         'Address':'{{Server.Address}}','Port':{{_port}},'Meta':{ {{meta}} },'Proxy':{'DestinationServiceName':'web--shop',
         'Upstreams':[{'DestinationName':'{{upstream}}','LocalBindAddress':'{{Server.Address}}','LocalBindPort':{{_upstream}} }]} } }
        """);
}
