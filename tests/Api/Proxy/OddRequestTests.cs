namespace Praetor.Tests.Proxy;

/// <summary>Requests that a server of HTTP/2 refuses without a response are the fault of their caller (dataplane 12.7).</summary>
public sealed class OddRequestTests : ProxyTest
{
    [Theory]
    [InlineData("/a%00", "db", 0, 400)]
    [InlineData("/a?%00", "db", 0, 200)]
    [InlineData("/", "db:", 0, 400)]
    [InlineData("/", "db", 61_350, 431)]
    [InlineData("/", "db", 40_000, 431)]
    public async Task The_caller_learns_what_is_wrong(string target, string host, int padding, int status)
    {
        await StartStrictAsync();
        string request = $"GET {target} HTTP/1.1\r\nHost: {host}\r\nx: {new string('a', padding)}\r\n\r\n";
        // The first is sent before the limits of the servers are known.
        Assert.Equal((status, status, 200), (await StatusOfAsync(request), await StatusOfAsync(request), await StatusOfAsync(Get)));
    }

    [Slow]
    [Theory]
    [InlineData("\r\n")]
    [InlineData("Content-Length: 1\r\n\r\na")]
    public async Task No_odd_request_counts_against_the_instance(string end)
    {
        await StartStrictAsync();
        foreach (string head in OddHeads())
        {
            if (await StatusOfAsync(head + end) >= 500)
                Assert.Fail($"{head.Length} bytes: {head[..Math.Min(head.Length, 80)]}\n{string.Join('\n', Log.Lines.TakeLast(3))}");
        }

        Assert.All(Web.Proxy.Status.Clusters.Concat(Db.Proxy.Status.Clusters), static cluster => Assert.Equal(0, cluster.Failures));
    }

    [Theory]
    [InlineData(true, 503)]
    [InlineData(false, 400)]
    public async Task A_dropped_connection_is_the_fault_of_an_instance_that_no_longer_listens(bool crashes, int status)
    {
        await StartAsync("grpc");
        Task<int> answer = StatusOfAsync("GET / HTTP/1.1\r\nHost: db\r\nx: odd\u00ff\r\n\r\n");
        Wire served = await App.AcceptAsync();
        await served.SendAsync("\0\0\0\u0004\0\0\0\0\0");
        await served.ReadAsync("odd");
        if (crashes)
            App.Dispose();
        served.Dispose();
        Assert.Equal(status, await answer);
    }

    [Fact]
    public async Task A_header_for_which_a_server_ends_the_connection_harms_no_other_call()
    {
        const string Settings = "\0\0\0\u0004\0\0\0\0\0";
        const string CompressionError = "\0\0\u0008\u0007\0\0\0\0\0\0\0\0\u0001\0\0\0\u0009";
        const string Status200 = "\0\0\u0001\u0001\u0005\0\0\0\u0001\u0088";
        await StartAsync("grpc");
        await WriteAsync("'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'grpc','max_request_headers_kb':96}");
        Task<int> other = StatusOfAsync("GET / HTTP/1.1\r\nHost: db\r\nx: other\r\n\r\n");
        Wire shared = await App.AcceptAsync();
        await shared.SendAsync(Settings);
        await shared.ReadAsync("other");

        Task<int> large = StatusOfAsync($"GET / HTTP/1.1\r\nHost: db\r\nx: {new string('a', 66 * 1024)}end\r\n\r\n");
        Wire own = await App.AcceptAsync();
        await own.SendAsync(Settings);
        await own.ReadAsync("aend");
        await own.SendAsync(CompressionError);

        Assert.Equal(431, await large);
        await shared.SendAsync(Status200);
        Assert.Equal(200, await other);
    }

    private static IEnumerable<string> OddHeads()
    {
        static string Head(string target = "/", string host = "db", string headers = "", string method = "PUT") =>
            $"{method} {target} HTTP/1.1\r\nHost: {host}\r\n{headers}";
        for (int code = 0; code < 256; code++)
            yield return Head($"/%{code:x2}", headers: code % 16 == 15 ? $"x: {(char)code}\r\n" : "");
        foreach (string target in "* // /% /%0 /%%30%30 /%c0%80 /../.. /\\ /\u00ff /?\u00ff /{|}\" http://db:/".Split(' '))
            yield return Head(target);
        foreach (string host in ": :1 db: db:x db:1:2 db:99999999999 d%62 [ ] [] [::] [::1] [::1]: [::1]x [::1%25a] [x] . ~ ::1".Split(' '))
            yield return Head(host: host);
        foreach (string method in "PRI HEAD TRACE OPTIONS ! 1".Split(' '))
            yield return Head(method: method);
        foreach (string header in "te: trailers|TE: Trailers|te: gzip|expect: x|trailer: x|upgrade: x|cookie:|content-type: ;".Split('|'))
        {
            yield return Head(headers: $"{header}\r\n");
            yield return Head(headers: $"{header}\r\n{header}\r\n");
        }

        for (int count = 90; count <= 100; count++)
            yield return Head(headers: string.Concat(Enumerable.Range(0, count).Select(static number => $"x{number}: a\r\n")));
        foreach (int length in (int[])[3000, 8190, 16_400, 30_000, 32_700, 61_000, 61_300])
        {
            yield return Head("/" + new string('a', length));
            yield return Head("/" + new string('\u00ff', length));
            yield return Head(host: new string('a', length));
            yield return Head(method: new string('A', length));
            yield return Head(headers: $"{new string('a', length)}: a\r\n");
        }
    }

    /// <summary>Both hops speak HTTP/2, the service has the usual limits of Kestrel, and one failure ejects it.</summary>
    private async Task StartStrictAsync() => await StartAsync(
        "grpc", await ServeAsync(static context => context.Request.Body.CopyToAsync(Stream.Null), isHttp2: true),
        upstreamConfig: "'passive_health_check':{'max_failures':1,'max_ejection_percent':100}");

    private async Task<int> StatusOfAsync(string request)
    {
        using Wire client = await ConnectAsync(Web.Db, request);
        return int.Parse((await client.ReadAsync()).Split(' ')[1], System.Globalization.CultureInfo.InvariantCulture);
    }
}
