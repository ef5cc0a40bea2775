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
    public async Task A_url_whose_address_would_be_read_as_octal_is_not_asked()
    {
        using HttpClient client = new HttpClientFactory(ProxyUse.Never).CreateClient(Timeout.InfiniteTimeSpan);
        var refusal = await Assert.ThrowsAsync<HttpRequestException>(
            () => client.GetAsync(new Uri("http://127.0.0.010:1/"), TestContext.Current.CancellationToken));
        Assert.Contains("127.0.0.010 has a number with a leading zero", refusal.Message, StringComparison.Ordinal);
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
