namespace Praetor.Tests.Proxy;

/// <summary>The setting max_request_headers_kb (dataplane 12.1).</summary>
public sealed class HeadLimitTests : ProxyTest
{
    [Theory]
    [InlineData(96, 80, false)]
    [InlineData(96, 80, true)]
    [InlineData(300, 290, false)]
    [InlineData(2048, 1500, true)]
    [InlineData(8, 6, false)]
    [InlineData(8, 6, true)]
    public async Task A_head_passes_up_to_the_limit_of_the_settings(int limitKb, int fittingKb, bool isHttp2)
    {
        await StartAsync("http");
        await WriteAsync($"'Kind':'proxy-defaults','Name':'global','Config':{{'protocol':'http','max_request_headers_kb':{limitKb}}}");
        await IntendAsync("{'Name':'web','Action':'deny'}");

        // The second proxy has read the whole head when it denies the request.
        Assert.Equal(403, (await CallAsync(header: $"x-a: {new string('a', fittingKb * 1024)}", isHttp2: isHttp2)).Status);
        if (limitKb < 1024)
            Assert.Equal(431, (await CallAsync(header: $"x-a: {new string('a', limitKb * 1024)}", isHttp2: isHttp2)).Status);
    }
}
