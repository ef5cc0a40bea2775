using Praetor.Core.Codec;

namespace Praetor.Tests.Codec;

public class GoUrlTests
{
    [Theory]
    [InlineData("HTTP://[::1]:80/a", "::1", "80", "/a")]
    [InlineData("http://[10.0.0.1]/", "10.0.0.1", "", "/")]
    [InlineData("http://[fe80::1%25eth0]:1/", "fe80::1%eth0", "1", "/")]
    [InlineData("http://u@x:/", "x", "", "/")]
    [InlineData("http://::1:80/", "::1", "80", "/")]
    [InlineData("http://a%C3%A9/", "a\u00e9", "", "/")]
    public void Host_and_port_are_separated(string text, string host, string port, string path)
    {
        Assert.True(GoUrl.TryParse(text, out var url, out var error), error);
        Assert.Equal(("http", host, port, path), (url.Scheme, url.HostName, url.Port, url.Path));
    }

    [Theory]
    [InlineData("http://x/%", "parse \"http://x/%\": invalid URL escape \"%\"")]
    [InlineData("http://x/%4g1", "parse \"http://x/%4g1\": invalid URL escape \"%4g\"")]
    [InlineData("http://x/#%zz", "parse \"http://x/#%zz\": invalid URL escape \"%zz\"")]
    [InlineData("http://x%41/", "parse \"http://x%41/\": invalid URL escape \"%41\"")]
    [InlineData("http://a b/", "parse \"http://a b/\": invalid character \" \" in host name")]
    [InlineData("http://[::1/", "parse \"http://[::1/\": missing ']' in host")]
    [InlineData("http://[::1]x/", "parse \"http://[::1]x/\": invalid port \"x\" after host")]
    [InlineData("http://a b@x/", "parse \"http://a b@x/\": net/url: invalid userinfo")]
    [InlineData("http://x/\n", "parse \"http://x/\\n\": net/url: invalid control character in URL")]
    [InlineData("127.0.0.1:80/x", "parse \"127.0.0.1:80/x\": first path segment in URL cannot contain colon")]
    [InlineData(":80", "parse \":80\": missing protocol scheme")]
    public void A_malformed_URL_is_refused_with_the_reason(string text, string expected)
    {
        Assert.False(GoUrl.TryParse(text, out _, out var error));
        Assert.Equal(expected, error);
    }

    [Theory]
    [InlineData("c", "http://h/a/c")]
    [InlineData("../c/./d", "http://h/c/d")]
    [InlineData("../../..", "http://h/")]
    [InlineData("/x/%2e%2e/y", "http://h/x/%2e%2e/y")]
    [InlineData("?z", "http://h/a/b?z")]
    [InlineData("//other/x/..", "http://other/")]
    [InlineData("https://other/a/../b#f", "https://other/b#f")]
    [InlineData("", "http://h/a/b?q")]
    public void A_redirect_is_resolved_relative_to_its_URL(string location, string expected)
    {
        Assert.True(GoUrl.TryParse("http://h/a/b?q#old", out var url, out _));
        Assert.True(url.TryResolve(location, out var target, out _));
        Assert.Equal(expected, target.ToString());
    }
}
