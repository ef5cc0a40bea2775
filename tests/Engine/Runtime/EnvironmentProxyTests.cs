using Praetor.Runtime.Outbound;

namespace Praetor.Tests.Runtime;

public class EnvironmentProxyTests
{
    [Theory]
    [InlineData("172.30.0.0/24", "http://172.30.0.1:9000/", true)]
    [InlineData("172.30.0.9/24", "http://172.30.0.1/", true)]
    [InlineData("172.30.0.0/24", "http://172.30.1.1/", false)]
    [InlineData("172.30.0.1", "http://172.30.0.1:9000/", true)]
    [InlineData("172.30.0.1:9000", "http://172.30.0.1:9000/", true)]
    [InlineData("172.30.0.1:9000", "http://172.30.0.1:9001/", false)]
    [InlineData("0.1", "http://172.30.0.1/", false)]
    [InlineData("fd00::/8", "http://[fd00::1]/", true)]
    [InlineData("fd00::1", "http://[fd00:0::1]/", true)]
    [InlineData("[fd00::1]:80", "http://[fd00::1]/", true)]
    [InlineData("a.test, Corp.Test ,", "http://app.corp.test/", true)]
    [InlineData("corp.test", "http://CORP.test/", true)]
    [InlineData("corp.test", "http://mycorp.test/", false)]
    [InlineData("*.corp.test", "http://app.corp.test/", true)]
    [InlineData(".corp.test", "http://corp.test/", false)]
    [InlineData("corp.test:443", "https://app.corp.test/", true)]
    [InlineData("corp.test:443", "http://app.corp.test/", false)]
    [InlineData("a.test,*", "http://172.30.0.1/", true)]
    [InlineData(":80,[],/", "http://corp.test./", false)]
    [InlineData("", "http://localhost:8200/", true)]
    [InlineData("", "https://127.9.9.9/", true)]
    [InlineData("", "http://[::1]/", true)]
    [InlineData("", "http://[::ffff:127.0.0.1]/", true)]
    public void Loopback_and_the_entries_of_NO_PROXY_are_asked_directly(string entries, string url, bool isDirect) =>
        Assert.Equal(isDirect, Of("HTTP_PROXY=p:1", "HTTPS_PROXY=p:1", $"no_proxy={entries}").IsBypassed(new Uri(url)));

    [Theory]
    [InlineData("http", "http://upper:1/", "HTTP_PROXY=upper:1", "http_proxy=lower:1")]
    [InlineData("http", "http://lower:1/", "HTTP_PROXY=", "http_proxy=lower:1")]
    [InlineData("https", "https://p/", "HTTPS_PROXY=https://p/path")]
    [InlineData("https", "socks5://p:1080/", "HTTPS_PROXY=socks5h://p")]
    [InlineData("https", null, "HTTP_PROXY=p:1")]
    [InlineData("http", null, "HTTPS_PROXY=p:1", "ALL_PROXY=p:1")]
    [InlineData("http", null, "HTTP_PROXY=http://")]
    public void Each_scheme_has_its_own_variable(string scheme, string? proxy, params string[] variables) =>
        Assert.Equal(proxy, Of(variables).GetProxy(new Uri($"{scheme}://a.test/"))?.ToString());

    [Fact]
    public void The_password_goes_to_its_proxy_only_and_is_not_in_the_url()
    {
        EnvironmentProxy proxy = Of("HTTP_PROXY=http://ann:s%40lt@p:1", "HTTPS_PROXY=q:1");
        Uri url = proxy.GetProxy(new Uri("http://a.test/"))!;
        Assert.Equal("http://p:1/", url.OriginalString + "/");
        Assert.Equal("s@lt", proxy.Credentials!.GetCredential(url, "Basic")!.Password);
        Assert.Null(proxy.Credentials.GetCredential(new Uri("http://q:1"), "Basic"));
    }

    private static EnvironmentProxy Of(params string[] variables) =>
        new(name => Array.Find(variables, each => each.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..]);
}
