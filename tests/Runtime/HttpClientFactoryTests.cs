using System.Net;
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
    public void A_proxy_for_remote_hosts_is_bypassed_for_this_machine() => Inspect(ProxyUse.RemoteOnly, handler =>
    {
        Assert.True(handler.UseProxy);
        Assert.True(handler.Proxy!.IsBypassed(new Uri($"http://{IPAddress.Loopback}/")));
    });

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
