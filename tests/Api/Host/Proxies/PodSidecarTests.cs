using System.Text.Json;
using Praetor.Tests.AuthMethods;
using Praetor.Tests.Storage;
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

    private string Flags => $"-pod=p1 -login-bearer-token-file={BearerFile} -status-addr={Server.Address}:{_status}";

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

    [Theory]
    [InlineData("-pod=p1", "needs both -pod and -login-bearer-token-file")]
    [InlineData("-probe=tcp/1", "needs both -pod and -login-bearer-token-file")]
    [InlineData("-pod=p1 -token=t", "-token does not go with the flags of a pod")]
    [InlineData("-pod=p1 -service=web", "-service does not go with the flags of a pod")]
    [InlineData("-pod=p1 -login-bearer-token-file=t -probe=http/web/", "-probe \"http/web/\" does not begin with")]
    [InlineData("-pod=p1 -login-bearer-token-file=t -probe=http/80/\nA:1 -probe=http/80/\nA:2", "is given with different headers")]
    [InlineData("-pod=p1 -login-bearer-token-file=t -status-addr=20100", "is not ip:port")]
    public async Task Bad_flags_are_refused(string flags, string error)
    {
        var run = await Server.RunAsync(["connect", "proxy", .. flags.Split(' ')]);

        Assert.Equal(1, run.Code);
        Assert.Contains(error, run.Error);
    }

    /// <summary>Returns the status and the body.</summary>
    private async Task<string> StatusAsync(string path)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        try
        {
            using HttpResponseMessage answer = await http.GetAsync($"http://{Server.Address}:{_status}{path}");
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
