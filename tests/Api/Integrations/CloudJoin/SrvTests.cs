using Praetor.Tests.Dns;

namespace Praetor.Tests.Integrations.CloudJoin;

/// <summary><c>provider=srv</c> (clouds 5), against a name server of the test.</summary>
public sealed class SrvTests
{
    private const string Line = "provider=srv service=consul domain=example.test";
    private const ushort Srv = 33;

    [Theory]
    [InlineData(Line, "_consul._tcp.example.test")]
    [InlineData(Line + ". proto=udp", "_consul._udp.example.test")]
    [InlineData("provider=srv service=consul domain=short", "_consul._tcp.short.corp.test")]
    public async Task The_targets_of_the_records_are_joined_at_their_ports(string line, string name)
    {
        await using var dns = new Upstream(request => request.AsSpan(12).StartsWith(DnsQuery.WireName(name))
            ? Upstream.Reply(request, 0, Target("a.test", 8301), (null, 1, [10, 0, 0, 1]), Target("b.test", 9301))
            : Upstream.Reply(request, 3));
        await using Cloud cloud = With(dns);

        Assert.Equal(["a.test:8301", "b.test:9301"], await cloud.FindAsync(line));
    }

    [Fact]
    public async Task A_truncated_answer_is_fetched_again_over_TCP()
    {
        int asked = 0;
        await using var dns = new Upstream(request =>
        {
            bool isFirst = Interlocked.Increment(ref asked) == 1;
            byte[] reply = Upstream.Reply(request, 0, Target(isFirst ? "part.test" : "whole.test", 8301));
            reply[2] |= (byte)(isFirst ? 2 : 0);
            return reply;
        });
        await using Cloud cloud = With(dns);

        Assert.Equal(["whole.test:8301"], await cloud.FindAsync(Line));
    }

    [Theory]
    [InlineData(Line, 0, "the name has no SRV record")]
    [InlineData(Line, 2, "no name server of /etc/resolv.conf gives an answer")]
    [InlineData("provider=srv service=consul", 0, "domain is missing")]
    [InlineData("provider=srv domain=a", 0, "service is missing")]
    [InlineData("provider=srv service=consul domain=a..b", 0, "service, proto and domain make no DNS name")]
    public async Task A_search_without_a_usable_record_says_why(string line, int code, string error)
    {
        await using var dns = new Upstream(request =>
            Upstream.Reply(request, code, (null, Srv, [0, 0, 0, 0, 0, 1, 0]), (null, Srv, [1, 2]), (null, Srv, [0, 0, 0, 0, 0, 1, 9])));
        await using Cloud cloud = With(dns);

        Assert.Equal(error, await cloud.ErrorAsync(line));
    }

    private static (string? Owner, ushort Type, byte[] Data) Target(string host, int port) =>
        (null, Srv, [0, 1, 0, 1, (byte)(port >> 8), (byte)port, .. DnsQuery.WireName(host)]);

    private static Cloud With(Upstream dns) => new(static _ => null)
    {
        Files = { ["/etc/resolv.conf"] = $"# ours\nsearch corp.test\nnameserver\t{dns.Address} ; the only one\n" },
    };
}
