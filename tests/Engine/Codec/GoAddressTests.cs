using System.Net;
using System.Net.Sockets;
using Praetor.Core.Codec;
using Praetor.Runtime.Gossip;
using Praetor.Runtime.Outbound;

namespace Praetor.Tests.Codec;

public class GoAddressTests
{
    [Theory]
    [InlineData("10.0.0.10", "10.0.0.10")]
    [InlineData("10.000.00.007", "10.0.0.7")]
    [InlineData("[fd00::1]", "fd00::1")]
    [InlineData("fe80::1%7", "fe80::1%7")]
    [InlineData("::ffff:10.0.0.1", "::ffff:10.0.0.1")]
    [InlineData("10.0.0.010", null)]
    [InlineData("10.0.0.08", null)]
    [InlineData("::ffff:10.0.0.010", null)]
    [InlineData("10.1", null)]
    [InlineData("8500", null)]
    [InlineData("0x7f.0.0.1", null)]
    [InlineData("10.0.0.256", null)]
    [InlineData("[::1]:80", null)]
    [InlineData("", null)]
    public void An_address_has_one_reading_or_is_refused(string text, string? expected) =>
        Assert.Equal(expected, GoAddress.TryParse(text, out IPAddress? address) ? address.ToString() : null);

    [Theory]
    [InlineData("10.0.0.10:80", "10.0.0.10:80")]
    [InlineData("[::1]:80", "[::1]:80")]
    [InlineData("::1", "[::1]:0")]
    [InlineData("10.0.0.010:80", null)]
    [InlineData("10.1:80", null)]
    public void An_end_point_follows_the_same_rule(string text, string? expected) =>
        Assert.Equal(expected, GoAddress.TryParseEndPoint(text, out IPEndPoint? point) ? point.ToString() : null);

    [Theory]
    [InlineData("10.1.2.3/8", "10.0.0.0/8")]
    [InlineData("fd00::1/16", "fd00::/16")]
    [InlineData("010.0.0.0/8", null)]
    [InlineData("10/8", null)]
    [InlineData("10.0.0.0/33", null)]
    public void A_network_follows_the_same_rule_and_ignores_its_host_bits(string text, string? expected) =>
        Assert.Equal(expected, GoAddress.TryParseNetwork(text, out IPNetwork network) ? network.ToString() : null);

    [Theory]
    [InlineData("10.0.0.010", true)]
    [InlineData("010.1:80", true)]
    [InlineData("https://user:pw@10.0.0.010:8200/v1", true)]
    [InlineData("10.0.0.001:080", false)]
    [InlineData("010.example.com", false)]
    [InlineData("http://10.0.0.1/010", false)]
    [InlineData("0100::1", false)]
    [InlineData("[0100::1]:80", false)]
    public void Only_a_host_that_a_resolver_would_misread_is_ambiguous(string text, bool isAmbiguous) =>
        Assert.Equal(isAmbiguous, GoAddress.Ambiguity(text) is not null);

    [Fact]
    public async Task A_join_address_with_a_leading_zero_is_refused_with_the_reason()
    {
        var refusal = await Assert.ThrowsAsync<FormatException>(() => SeedAddress.ResolveAsync(
            "127.0.0.010:8301", 1, static (_, _) => throw new IOException("asked"), TestContext.Current.CancellationToken));
        Assert.Equal("127.0.0.010 has a number with a leading zero, which some programs read as octal: remove the zero", refusal.Message);
    }

    [Fact]
    public void No_socket_gets_an_address_with_a_leading_zero_as_a_name() =>
        Assert.Throws<SocketException>(static () => SystemResolver.AddressOf("127.0.0.010"));
}
