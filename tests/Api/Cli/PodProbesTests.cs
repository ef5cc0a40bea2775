using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Praetor.Api.Cli.Commands.Connect.Pod;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Cli;

/// <summary>The sidecar of a pod runs probes by the kubelet's rules (kubernetes 6.3).</summary>
public sealed class PodProbesTests
{
    private const string Pod = "127.0.0.2";
    private const string Chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    private const string BrokenOff = "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nok";

    private static readonly string s_ok = CannedServer.Answer("200 OK");

    private readonly ManualTime _time = new();
    private readonly RecordedLog _log = new();

    [Fact]
    public async Task Probes_may_differ_only_in_a_header()
    {
        await using CannedServer app = AtPod(static request => request.Contains("id=ready") ? s_ok : CannedServer.Answer("500 Oops"));
        PodProbes probes = Of($"app.readiness=http/{app.Port}/\nCookie: id=ready", $"app.liveness=http/{app.Port}/\nCookie: id=live");

        Assert.Equal(200, await probes.StatusAsync("app.readiness"));
        Assert.Equal(500, await probes.StatusAsync("app.liveness"));
    }

    [Theory]
    [InlineData("", "Host: POD|User-Agent: kube-probe/praetor|Accept: */*")]
    [InlineData("host: shop.example|user-agent: a|User-Agent: b", "Host: shop.example|User-Agent: a|Accept: */*")]
    [InlineData("Host: |User-Agent: |Accept: |X-Empty: ", "Host: POD|X-Empty: ")]
    [InlineData("User-Agent: |accept: a|Accept: b|x-KEY: c:d", "Host: POD|Accept: a|Accept: b|X-Key: c:d")]
    [InlineData("User-Agent: |Accept: |Content-Type: a|Content-Length: 5", "Host: POD|Content-Type: a")]
    public async Task Headers_are_those_of_the_kubelet(string listed, string sent)
    {
        await using CannedServer app = AtPod(static _ => s_ok);

        await RunAsync($"http/{app.Port}/\n{listed.Replace('|', '\n')}");

        string lines = sent.Replace("POD", $"{Pod}:{app.Port}").Replace("|", "\r\n");
        Assert.Equal($"GET / HTTP/1.1\r\n{lines}\r\nConnection: close\r\n\r\n", app.Requests.Single());
    }

    [Fact]
    public async Task A_header_with_a_control_character_fails_unsent()
    {
        await using CannedServer app = AtPod(static _ => s_ok);

        Assert.Equal(502, await RunAsync($"http/{app.Port}/\nA: b\r"));
        Assert.Empty(app.Requests);
    }

    [Theory]
    [InlineData("", "/")]
    [InlineData("/a/../b//%2F%41?c=%41&d#e", "/a/../b//%2F%41?c=%41&d")]
    [InlineData("/a b", "/a%20b")]
    [InlineData("/100%?a", "/100%25%3Fa")]
    [InlineData("//elsewhere/a", "/a")]
    [InlineData("/?", "/?")]
    public async Task The_path_is_read_as_a_URL(string path, string sent)
    {
        await using CannedServer app = AtPod(static _ => s_ok);

        await RunAsync($"http/{app.Port}{path}");

        Assert.StartsWith($"GET {sent} HTTP/1.1\r\n", app.Requests.Single());
    }

    [Theory]
    [InlineData("302", "/broken", 500)]
    [InlineData("308", "fine", 200)]
    [InlineData("301", "http://HOST/broken", 500)]
    [InlineData("302", "http://localhost:PORT/broken", 302)]
    [InlineData("302", "", 302)]
    [InlineData("300", "/broken", 300)]
    [InlineData("302", "/%zz", 502)]
    [InlineData("302", "ftp://HOST/fine", 502)]
    public async Task Only_a_redirect_to_the_pod_is_followed(string status, string location, int expected)
    {
        await using CannedServer app = AtPod(request =>
        {
            string host = request.Split("\r\n")[1]["Host: ".Length..];
            if (request.StartsWith("GET /broken"))
                return CannedServer.Answer("500 Oops");
            return request.StartsWith("GET /fine") ? s_ok
                : Redirect(location.Replace("HOST", host).Replace("PORT", host.Split(':')[1]), status);
        });

        Assert.Equal(expected, await RunAsync($"http/{app.Port}/"));
    }

    [Theory]
    [InlineData(9, 200)]
    [InlineData(10, 508)]
    public async Task The_tenth_redirect_fails(int redirects, int expected)
    {
        int count = 0;
        await using CannedServer app = AtPod(_ => count++ < redirects ? Redirect("/") : s_ok);

        Assert.Equal(expected, await RunAsync($"http/{app.Port}/"));
    }

    [Fact]
    public async Task A_relative_redirect_keeps_the_headers()
    {
        await using CannedServer app = AtPod(static request => request.StartsWith("GET /a") ? Redirect("/b") : s_ok);

        await RunAsync($"http/{app.Port}/a\nHost: shop.example\nCookie: c");

        Assert.Matches($"(?s)^GET /b .*Host: shop.example.*Cookie: c.*Referer: http://{Pod}:{app.Port}/a\r", app.Requests.Last());
    }

    [Fact]
    public async Task A_redirect_may_lead_to_TLS_at_another_port_of_the_pod()
    {
        var certificate = TestCertificate.Root("unknown");
        using var withKey = X509Certificate2.CreateFromPem(certificate.Pem, certificate.KeyPem);
        await using var secure = new CannedServer(static _ => CannedServer.Answer("401 No"), withKey, at: IPAddress.Parse(Pod));
        await using CannedServer app = AtPod(_ => Redirect($"https://{Pod}:{secure.Port}/"));

        Assert.Equal(401, await RunAsync($"http/{app.Port}/"));
    }

    [Theory]
    [InlineData(Pod, Pod)]
    [InlineData(Pod, "127.0.0.1")]
    [InlineData("127.0.0.1", "127.0.0.1")]
    public async Task A_redirect_opens_no_other_port_of_loopback(string pod, string target)
    {
        await using var admin = new CannedServer(s_ok);
        await using var app = new CannedServer(Redirect($"http://{target}:{admin.Port}/"));

        await new PodProbes([$"a=http/{app.Port}/"], IPAddress.Parse(pod), _time, _log).StatusAsync("a");

        Assert.Single(app.Requests);
        Assert.Empty(admin.Requests);
    }

    [Theory]
    [InlineData("http", Pod)]
    [InlineData("http", "127.0.0.1")]
    [InlineData("tcp", Pod)]
    [InlineData("tcp", "127.0.0.1")]
    public async Task A_program_may_listen_at_one_address_only(string kind, string address)
    {
        await using var app = new CannedServer(static _ => s_ok, at: IPAddress.Parse(address));

        Assert.Equal(200, await RunAsync($"{kind}/{app.Port}"));
    }

    [Theory]
    [InlineData("HTTP/1.0 200\nServer: x\n\nok", 200)]
    [InlineData("HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 204 No Content\r\nContent-Length: 9\r\n\r\n", 200)]
    [InlineData("HTTP/1.1 101 Switching Protocols\r\n\r\n", 502)]
    [InlineData(Chunked + "2;a\r\nok\r\n0\r\n\r\n", 200)]
    [InlineData(Chunked + "2\r\nok\r\n", 502)]
    [InlineData(BrokenOff, 502)]
    [InlineData("+OK ready\r\n", 502)]
    [InlineData("", 502)]
    public async Task An_answer_must_be_whole(string answer, int expected)
    {
        await using CannedServer app = AtPod(_ => answer);

        Assert.Equal(expected, await RunAsync($"http/{app.Port}/"));
    }

    [Theory]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 99999\r\n\r\n")]
    [InlineData(Chunked + "ffff\r\n")]
    public async Task Only_the_start_of_a_body_is_read(string head)
    {
        await using CannedServer app = AtPod(_ => head + new string('x', 10 * 1024));

        Assert.Equal(200, await RunAsync($"http/{app.Port}/"));
    }

    [Fact]
    public async Task A_broken_body_restarts_no_container()
    {
        await using CannedServer app = AtPod(static _ => BrokenOff);

        Assert.Equal(200, await Of($"app.liveness=http/{app.Port}/").StatusAsync("app.liveness"));
    }

    [Fact]
    public async Task A_run_ends_at_the_timeout_of_its_probe()
    {
        await using CannedServer app = AtPod(static _ => null);
        Task<int?> run = Of($"a,90s=http/{app.Port}/").StatusAsync("a");
        await app.FirstRequest.Task;
        Assert.Equal([TimeSpan.FromSeconds(90)], _time.TimesLeft);

        _time.Advance(TimeSpan.FromSeconds(90));

        Assert.Equal(504, await run);
    }

    [Fact]
    public async Task A_run_that_the_kubelet_has_given_up_does_not_fail_its_next_probe()
    {
        int count = 0;
        await using CannedServer app = AtPod(_ => Interlocked.Increment(ref count) == 1 ? null : s_ok);
        PodProbes probes = Of($"a,1s=http/{app.Port}/");
        Task<int?> first = probes.StatusAsync("a");
        await app.FirstRequest.Task;
        _time.Advance(TimeSpan.FromMilliseconds(999));

        Task<int?> second = probes.StatusAsync("a");
        _time.Advance(TimeSpan.FromMilliseconds(1));

        Assert.Equal([504, 200], await Task.WhenAll(first, second));
    }

    [Fact]
    public async Task The_log_has_the_cause_once_and_no_body()
    {
        await using CannedServer app = AtPod(static _ => CannedServer.Answer("500 Oops", "a secret"));
        PodProbes probes = Of($"app.startup=http/{app.Port}/");

        await probes.StatusAsync("app.startup");
        await probes.StatusAsync("app.startup");

        Assert.Equal("a probe has failed: probe=app.startup error=the program answers 500", _log.Lines.Single().Text);
    }

    [Theory]
    [InlineData("http")]
    [InlineData("tcp")]
    [InlineData("grpc")]
    public async Task A_closed_port_is_told_from_an_answer(string kind)
    {
        using var unheard = new Socket(SocketType.Stream, ProtocolType.Tcp);
        unheard.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        Assert.Equal(502, await RunAsync($"{kind}/{((IPEndPoint)unheard.LocalEndPoint!).Port}"));
        Assert.True(_log.Contains("connection refused"));
    }

    [Theory]
    [InlineData(Pod, "/a/", 200)]
    [InlineData("127.0.0.1", "/a/", 200)]
    [InlineData(Pod, "/b", 503)]
    public async Task Only_a_gRPC_service_that_is_serving_passes(string address, string service, int expected)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Parse(address), 0, at => at.Protocols = HttpProtocols.Http2));
        await using WebApplication app = builder.Build();
        app.Run(static async context =>
        {
            string asked = await new StreamReader(context.Request.Body).ReadToEndAsync();
            bool isServing = asked.EndsWith("a/") && context.Request.Headers.UserAgent == "kube-probe/1.34";
            await context.Response.Body.WriteAsync(new byte[] { 0, 0, 0, 0, 2, 8, (byte)(isServing ? 1 : 2) });
            context.Response.AppendTrailer("grpc-status", "0");
        });
        await app.StartAsync();

        Assert.Equal(expected, await RunAsync($"grpc/{new Uri(app.Urls.Single()).Port}{service}\nUser-Agent: kube-probe/1.34"));
    }

    private static CannedServer AtPod(Func<string, string?> answer) => new(answer, at: IPAddress.Parse(Pod));

    private static string Redirect(string location, string status = "302") =>
        CannedServer.Answer($"{status} Moved", headers: $"Location: {location}\r\n");

    private PodProbes Of(params string[] probes) => new(probes, IPAddress.Parse(Pod), _time, _log);

    private Task<int?> RunAsync(string probe) => Of($"app.readiness={probe}").StatusAsync("app.readiness");
}
