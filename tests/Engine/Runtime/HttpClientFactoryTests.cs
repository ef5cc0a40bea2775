using System.Net;
using System.Net.Sockets;
using Praetor.Runtime.Outbound;

namespace Praetor.Tests.Runtime;

public class HttpClientFactoryTests
{
    [Fact]
    public void By_default_a_client_follows_no_redirect_keeps_no_cookie_and_fetches_no_certificate() => Inspect(ProxyUse.Never, handler =>
    {
        Assert.False(handler.UseProxy || handler.AllowAutoRedirect || handler.UseCookies);
        Assert.Null(handler.ActivityHeadersPropagator);
        Assert.True(handler.SslOptions.CertificateChainPolicy!.DisableCertificateDownloads);
    });

    [Fact]
    public void A_client_that_may_take_a_proxy_follows_the_rules_of_Go() => Inspect(ProxyUse.Environment, handler =>
    {
        Assert.True(handler.UseProxy);
        Assert.Same(EnvironmentProxy.OfProcess, handler.Proxy);
    });

    [Fact]
    public void A_client_looks_no_name_up_by_itself() => Inspect(ProxyUse.Never, handler => Assert.NotNull(handler.ConnectCallback));

    [Fact]
    public async Task A_url_whose_address_would_be_read_as_octal_is_not_asked()
    {
        using HttpClient client = new HttpClientFactory(ProxyUse.Never).CreateClient(Timeout.InfiniteTimeSpan);
        var refusal = await Assert.ThrowsAsync<HttpRequestException>(
            () => client.GetAsync(new Uri("http://127.0.0.010:1/"), TestContext.Current.CancellationToken));
        Assert.Contains("127.0.0.010 has a number with a leading zero", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reset_right_after_the_connect_fails_like_any_other_request()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var caller = new TcpClient();
        caller.Connect((IPEndPoint)listener.LocalEndpoint);
        Stream stream = caller.GetStream();
        listener.AcceptSocket().Close(timeout: 0);
        Assert.True(caller.Client.Poll(TimeSpan.FromMinutes(1), SelectMode.SelectRead));
        var factory = new HttpClientFactory(ProxyUse.Never) { Connect = (_, _) => new(stream) };
        using HttpClient client = factory.CreateClient(Timeout.InfiniteTimeSpan);

        await Assert.ThrowsAsync<HttpRequestException>(
            () => client.GetAsync(new Uri($"http://{listener.LocalEndpoint}/"), TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData(40_000, true)]
    [InlineData(40_001, false)]
    public async Task A_body_is_read_only_up_to_its_limit(int length, bool fits)
    {
        using var body = new MemoryStream(new byte[length]);
        Assert.Equal(fits ? length : null, (await BoundedHttp.ReadAsync(body, 40_000, CancellationToken.None))?.Length);
    }

    private static void Inspect(ProxyUse proxyUse, Action<SocketsHttpHandler> check)
    {
        SocketsHttpHandler? handler = null;
        using HttpMessageInvoker client = new HttpClientFactory(proxyUse) { Tune = made => handler = made }.CreateInvoker();
        check(handler!);
    }
}
