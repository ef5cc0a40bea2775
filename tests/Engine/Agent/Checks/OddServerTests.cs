using System.Net;
using System.Net.Sockets;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Tests.Agent.Checks;

/// <summary>Odd responses, requests and addresses. Consul 1.7.3 gives each row the same status, unless the test says otherwise.</summary>
public class OddServerTests
{
    private const string Ok = "HTTP/1.1 200 OK\r\n";

    [Theory]
    [InlineData("HTTP/1.1  200 OK", "passing")]
    [InlineData("HTTP/1.1 200  OK", "passing")]
    [InlineData("HTTP/1.1   200", "passing")]
    [InlineData("HTTP/1.0 200 OK", "passing")]
    [InlineData("HTTP/0.9 200 OK", "passing")]
    [InlineData("HTTP/2.0 200 OK", "passing")]
    [InlineData("HTTP/1.10 200 OK", "passing")]
    [InlineData("HTTP/1.1 200 O\rK", "passing")]
    [InlineData("HTTP/1.1 200 O\0K", "passing")]
    [InlineData("HTTP/1.1 200 OK\r", "passing")]
    [InlineData("HTTP/1.1  103 Early\r\nX A: b\r\n\r\nHTTP/1.1  200 OK", "passing")]
    [InlineData("HTTP/1.1  429 Slow", "warning")]
    [InlineData("HTTP/1.1  503 No", "critical")]
    [InlineData("HTTP/1.1 101 Switching", "critical")]
    [InlineData("HTTP/2 200 OK", "critical")]
    [InlineData("http/1.1 200 OK", "critical")]
    [InlineData("HTTP/1.1\t200 OK", "critical")]
    [InlineData("HTTP/1.1 200OK", "critical")]
    [InlineData("HTTP/1.1 2000 OK", "critical")]
    [InlineData("\r\nHTTP/1.1 200 OK", "critical")]
    [InlineData("ICY 200 OK", "critical")]
    [InlineData(Ok + "X A: b", "passing")]
    [InlineData(Ok + ": b", "passing")]
    [InlineData(Ok + "X-A : b", "passing")]
    [InlineData(Ok + "X-A\t: b", "passing")]
    [InlineData(Ok + "X A: b\r\n c", "passing")]
    [InlineData(Ok + "X(A): b", "passing")]
    [InlineData(Ok + "X-\u00c3\u00b6: \u00ff\0", "passing")]
    [InlineData(Ok + "Content-Length: 99", "passing")]
    [InlineData(Ok + "Transfer-Encoding: chunked", "passing")]
    [InlineData(Ok + "Content-Encoding: gzip", "passing")]
    [InlineData(Ok + " X-A: b", "critical")]
    [InlineData(Ok + "no colon", "critical")]
    public async Task The_head_of_a_response_is_read_as_Go_reads_it(string head, string status) =>
        Assert.Equal(status, (await AskAsync($"{head}\r\n\r\nok")).Status);

    [Theory]
    [InlineData("Content-Length: 2\r\nContent-Length: 3")]
    [InlineData("Content-Length: x")]
    [InlineData("Transfer-Encoding: gzip")]
    public async Task Framing_that_Consul_refuses_does_not_fail_a_check(string header) =>
        Assert.Equal("passing", (await AskAsync($"{Ok}{header}\r\n\r\nok")).Status);

    [Theory]
    [InlineData("HTTP/1.1  200 OK\nX A: b\n\nok")]
    [InlineData(Ok + ": b\r\ntransfer-encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n")]
    [InlineData(Ok + "X A: b\r\nContent-Length : 2\r\n\r\nok, and more")]
    public async Task The_body_after_an_odd_head_is_the_output(string response) =>
        Assert.EndsWith(": 200 OK Output: ok", (await AskAsync(response)).Output);

    [Theory]
    [InlineData("HTTP/1.1 200 OK")]
    [InlineData(Ok + "X-A: b\r\n")]
    public async Task A_head_without_its_end_is_critical(string response) => Assert.EndsWith("\": EOF", (await AskAsync(response)).Output);

    [Theory]
    [InlineData(200_000, 1, "200 OK Output: ok")]
    [InlineData(1, 30_000, "200 OK Output: ok")]
    [InlineData(11_000_000, 1, "net/http: server response headers exceeded 10485760 bytes; aborted")]
    public async Task Headers_may_have_ten_megabytes(int length, int count, string output) => Assert.EndsWith(
        output, (await AskAsync($"{Ok}{string.Concat(Enumerable.Repeat($"X-A: {new string('x', length)}\r\n", count))}\r\nok")).Output);

    [Theory]
    [InlineData("X-Team", new[] { "Gr\u00f6\u00dfe" }, "X-Team: Gr\u00c3\u00b6\u00c3\u009fe")]
    [InlineData("Host", new[] { "a", "b" }, "Host: a")]
    [InlineData("Host", new[] { "" }, "Host: 127.0.0.1:PORT")]
    [InlineData("User-Agent", new[] { "" }, "User-Agent: Consul Health Check")]
    [InlineData("Accept", new string[0], "Accept: text/plain, text/*, */*")]
    public async Task A_header_is_sent_as_Go_sends_it(string name, string[] values, string line)
    {
        await using var server = new CannedServer(CannedServer.Answer("200 OK"));
        await Probe.RunAsync(new CheckSpec { Http = server.Url, Header = new Dictionary<string, string[]> { [name] = values } });
        Assert.Contains($"\r\n{line.Replace("PORT", $"{server.Port}")}\r\n", Assert.Single(server.Requests));
    }

    [Theory]
    [InlineData("")]
    [InlineData("0.0.0.0")]
    [InlineData("[::]")]
    [InlineData("[0:0::0]")]
    [InlineData("[::ffff:127.0.0.1]")]
    [InlineData("localhost")]
    [InlineData("LocalHost.")]
    public async Task Each_name_of_this_machine_reaches_a_listener_on_IPv4(string host)
    {
        await using var server = await H2ProbeTests.StartAsync(context => H2ProbeTests.AnswerAsync(context, [0x08, 1], "0"));
        await using var plain = new CannedServer(CannedServer.Answer("200 OK"));
        using var udp = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        string target = server.Target.Replace("127.0.0.1", host);
        Task<CheckResult> datagram = Probe.RunAsync(new CheckSpec { Udp = $"{host}:{((IPEndPoint)udp.Client.LocalEndPoint!).Port}" });
        Task<UdpReceiveResult> asked = udp.ReceiveAsync();
        Assert.Same(asked, await Task.WhenAny(asked, datagram));
        await udp.SendAsync(new byte[1], (await asked).RemoteEndPoint);

        CheckResult[] results =
        [
            await datagram,
            await Probe.RunAsync(new CheckSpec { Http = $"http://{host}:{plain.Port}" }),
            await Probe.RunAsync(new CheckSpec { Tcp = target }),
            await Probe.RunAsync(new CheckSpec { Grpc = target }),
            await Probe.RunAsync(new CheckSpec { H2Ping = target, H2PingUseTls = false }),
        ];

        Assert.All(results, static result => Assert.True(result.Status == "passing", result.Output));
        Assert.Single(Assert.Single(plain.Requests).Split("\r\n"), static line => line.StartsWith("Host:", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("0801" + "12024142", "passing")]
    [InlineData("1005" + "0801", "passing")]
    [InlineData("088100", "passing")]
    [InlineData("0802" + "0801", "passing")]
    [InlineData("0801" + "1501020304" + "190102030405060708", "passing")]
    [InlineData("0801" + "0802", "critical")]
    public async Task A_gRPC_answer_is_any_message_whose_last_status_is_SERVING(string message, string status)
    {
        await using var server = await H2ProbeTests.StartAsync(each => H2ProbeTests.AnswerAsync(each, Convert.FromHexString(message), "0"));
        Assert.Equal(status, (await Probe.RunAsync(new CheckSpec { Grpc = server.Target })).Status);
    }

    private static async Task<CheckResult> AskAsync(string response)
    {
        await using var server = new CannedServer(response);
        return await Probe.RunAsync(new CheckSpec { Http = server.Url });
    }
}
