namespace Praetor.Tests.Cli;

/// <summary>What connect redirect-traffic refuses (mesh 7.3). The namespace does not exist, so no mistake can change the firewall of the machine.</summary>
public sealed class RedirectTrafficTests
{
    private const string Enough = "-proxy-uid=1 -proxy-inbound-port=2 ";

    [Theory]
    [InlineData("-proxy-id=a", "-proxy-uid is required")]
    [InlineData("-proxy-uid=1", "either -proxy-id or -proxy-inbound-port are required")]
    [InlineData(Enough + "-proxy-id=a", "cannot be used with -proxy-id")]
    [InlineData(Enough + "-proxy-outbound-port=70000", "\"70000\" is not a valid port")]
    [InlineData(Enough + "-exclude-inbound-port=1;flush", "\"1;flush\" is not a valid port")]
    [InlineData(Enough + "-exclude-uid=a\nb", "\"a\\nb\" is not a valid user")]
    [InlineData(Enough + "-exclude-outbound-cidr=10.0.0.0/33", "is not a valid IPv4 network")]
    [InlineData(Enough + "-consul-dns-ip=::1", "is not a valid IPv4 address")]
    [InlineData(Enough + "-exclude-uid=www-data", "nsenter")]
    public async Task Wrong_flags_and_failed_tools_are_named(string flags, string error)
    {
        var console = new TestConsole();

        Assert.Equal(1, await console.RunAsync(["connect", "redirect-traffic", "-netns=/dev/null/none", .. flags.Split(' ')]));
        Assert.Contains(error, console.Error, StringComparison.Ordinal);
    }
}
