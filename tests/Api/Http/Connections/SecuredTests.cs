using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;

namespace Praetor.Tests.Http.Connections;

/// <summary>What only happens under TLS: its orderly end, and HTTP/2.</summary>
public sealed class SecuredTests(EveryListener listeners) : IClassFixture<EveryListener>
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData("tls", "GET /v1/status/leader HTTP/1.0\r\n\r\n")]
    [InlineData("runtime tls", "GET /v1/status/leader HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")]
    [InlineData("tls", "PUT /v1/status/leader HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\n")]
    [InlineData("tls", "PING\r\n")]
    public async Task A_connection_ends_with_close_notify_after_its_last_answer(string listener, string request)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await using SslStream secured = await ConnectAsync(socket, listeners.EndPointOf(listener));

        await secured.WriteAsync(Encoding.ASCII.GetBytes(request));

        await AssertAlertFollowsAnswerAsync(socket);
    }

    [Theory]
    [InlineData("tls")]
    [InlineData("runtime tls")]
    public async Task An_idle_connection_ends_with_close_notify_at_a_stop(string listener)
    {
        await using EveryListener own = await EveryListener.StartAsync();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await using SslStream secured = await ConnectAsync(socket, own.EndPointOf(listener));
        await secured.WriteAsync("GET /v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray());
        await socket.ReceiveAsync(new byte[1], SocketFlags.Peek).WaitAsync(s_patience);

        await own.StopAsync(CancellationToken.None).WaitAsync(s_patience);

        await AssertAlertFollowsAnswerAsync(socket);
    }

    [Fact]
    public async Task An_upload_without_a_length_over_HTTP_2_is_stored_and_a_wait_on_its_connection_goes_on()
    {
        using var handler = new SocketsHttpHandler { UseProxy = false, SslOptions = Trusting() };
        using var client = new HttpClient(handler)
        {
            BaseAddress = new Uri($"https://{listeners.EndPointOf("tls")}"),
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        await listeners.Server.PutAsync("/v1/kv/small", "old");
        Task<string> waiting = client.GetStringAsync($"/v1/kv/small?raw&index={listeners.Server.Runtime.Root.Index}");
        await listeners.Server.WaitForWaitersAsync(1);
        byte[] value = new byte[3_000_000];
        new Random(1).NextBytes(value);
        using var body = new ByteArrayContent(value) { Headers = { ContentLength = null } };

        using HttpResponseMessage stored = await client.PutAsync("/v1/kv/large", body);

        Assert.Equal("true", await stored.Content.ReadAsStringAsync());
        Assert.Equal(value, (await listeners.Server.GetAsync("/v1/kv/large?raw")).Bytes);
        await listeners.Server.PutAsync("/v1/kv/small", "new");
        Assert.Equal("new", await waiting);
    }

    private static SslClientAuthenticationOptions Trusting() =>
        new() { RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate!.Subject == "CN=server.dc1.consul" };

    /// <summary>Up to TLS 1.2 the type of a record is not encrypted.</summary>
    private static async Task<SslStream> ConnectAsync(Socket socket, EndPoint listener)
    {
        await socket.ConnectAsync(listener);
        var secured = new SslStream(new NetworkStream(socket));
        SslClientAuthenticationOptions options = Trusting();
#pragma warning disable CA5398 // See the summary.
        options.EnabledSslProtocols = SslProtocols.Tls12;
#pragma warning restore CA5398
        await secured.AuthenticateAsClientAsync(options);
        return secured;
    }

    private static async Task AssertAlertFollowsAnswerAsync(Socket socket)
    {
        const byte Alert = 21, Data = 23;
        using var received = new MemoryStream();
        await using var raw = new NetworkStream(socket);
        await raw.CopyToAsync(received).WaitAsync(s_patience);
        List<byte> types = [];
        for (byte[] rest = received.ToArray(); rest.Length > 0; rest = rest[(5 + (rest[3] << 8) + rest[4])..])
            types.Add(rest[0]);
        Assert.Equal([Data, Alert], types.Distinct());
    }
}
