using Praetor.Api.Cli.Commands.Connect.Redirect;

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
    [InlineData(Enough + "-exclude-outbound-cidr=10.0.0.0/33", "is not a valid network")]
    [InlineData(Enough + "-exclude-outbound-cidr=fd00::/129", "is not a valid network")]
    [InlineData(Enough + "-ipv6 -exclude-outbound-cidr=fe80::1%a;flush", "is not a valid network")]
    [InlineData(Enough + "-ipv6 -consul-dns-ip=[::1]:53", "is not a valid IP address")]
    [InlineData(Enough + "-ipv6 -consul-dns-ip=::1 -exclude-outbound-cidr=fd00::/64", "nsenter")]
    [InlineData(Enough + "-consul-dns-ip=::1", "an IPv6 address in -consul-dns-ip needs -ipv6")]
    [InlineData(Enough + "-exclude-uid=www-data", "nsenter")]
    public async Task Wrong_flags_and_failed_tools_are_named(string flags, string error)
    {
        var console = new TestConsole();

        Assert.Equal(1, await console.RunAsync(["connect", "redirect-traffic", "-netns=/dev/null/none", .. flags.Split(' ')]));
        Assert.Contains(error, console.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "table ip praetor {", "ip daddr 10.0.0.0/8 return")]
    [InlineData(true, "table ip praetor {", "ip daddr 10.0.0.0/8 return", "table ip6 praetor {",
        "ip6 daddr fd00::1 udp dport 53 dnat to [fd00::1]:8600", "ip6 daddr fd00::1 tcp dport 53 dnat to [fd00::1]:8600",
        "ip6 daddr fd00::/64 return")]
    public void Each_family_has_a_table_with_its_own_addresses(bool coversIPv6, params string[] lines)
    {
        string[] script = Firewall.ForNftables(new Redirection
        {
            InboundPort = "1",
            OutboundPort = "2",
            Users = [],
            InboundPorts = [],
            OutboundPorts = [],
            Networks = ["fd00::/64", "10.0.0.0/8"],
            DnsAddress = "fd00::1",
            DnsPort = "8600",
            CoversIPv6 = coversIPv6,
        });

        Assert.Equal(lines, script.Where(static line => line.Split(' ') is ["table" or "ip" or "ip6", ..]));
    }
}
