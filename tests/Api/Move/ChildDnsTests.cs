using System.Net;
using System.Net.Sockets;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;
using Praetor.Api.Move;
using Praetor.Tests.Dns;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move;

/// <summary>DNS queries on their way to Consul and back (cli 7.5).</summary>
public sealed class ChildDnsTests
{
    private static readonly IPAddress s_remote = IPAddress.Parse("10.1.2.3");

    [Theory]
    [InlineData(DnsTransport.Udp, "udp")]
    [InlineData(DnsTransport.Tcp, "tcp")]
    public async Task A_query_keeps_its_transport_its_options_and_its_id(DnsTransport transport, string name)
    {
        await using var consul = Upstream.Knowing(10, 0, 0, 9);
        using ChildDns front = Front(consul.Address);
        var query = new DnsQuery("web.service.consul") { EdnsSize = 4096, HasCookie = true };

        DnsMessage reply = await AskAsync(front, query, transport);

        Assert.Equal((query.Id, "10.0.0.9"), (reply.Id, Assert.Single(reply.AnswerData)));
        (string got, byte[] request) = Assert.Single(consul.Requests);
        Assert.Equal(name, got);
        Assert.Equal(query.ToBytes()[2..], request[2..]);
    }

    [Fact]
    public async Task Clients_with_one_id_get_their_own_answers()
    {
        await using var consul = new Upstream(static request => Upstream.Reply(request, 0, (null, 1, [10, 0, 0, request[13]])));
        using ChildDns front = Front(consul.Address);

        DnsMessage[] replies = await Task.WhenAll("abc".Select(name => AskAsync(front, new DnsQuery($"{name}.node.consul"))));

        Assert.Equal(["10.0.0.97", "10.0.0.98", "10.0.0.99"], replies.Select(static reply => reply.AnswerData.Single()));
    }

    [Theory]
    [InlineData("near.QUERY.consul", "10.1.2.3", null, "10.1.2.3/32")]
    [InlineData("near.query.dc2.consul", "fd00::7", null, "fd00::7/128")]
    [InlineData("near.query.consul", "10.1.2.3", "192.0.2.0/24", "192.0.2.0/24")]
    [InlineData("web.service.consul", "10.1.2.3", null, null)]
    [InlineData("near.query.example.test", "10.1.2.3", null, null)]
    public async Task Only_a_prepared_query_tells_Consul_its_client(string name, string client, string? sent, string? passed)
    {
        await using var consul = Upstream.Failing(3);
        using ChildDns front = Front(consul.Address);
        var query = new DnsQuery(name) { EdnsSize = 1232, Subnet = sent };

        await AskAsync(front, query, client: IPAddress.Parse(client));

        byte[] expected = (query with { Subnet = passed }).ToBytes(), got = Assert.Single(consul.Requests).Request;
        // The flag DO is dropped with the subnet; Consul ignores it.
        int flags = 12 + DnsQuery.WireName(name).Length + 4 + 7;
        (expected[flags], got[flags]) = (0, 0);
        Assert.Equal(expected[2..], got[2..]);
    }

    [Theory]
    [InlineData(null)]
    [InlineData((ushort)1232)]
    public async Task The_client_does_not_see_the_subnet_and_names_behind_it_stay_whole(ushort? size)
    {
        await using var consul = new Upstream(static request =>
        {
            // The query itself, with its OPT record, then an alias and the address that it points to.
            byte[] reply = [.. request, 1, (byte)'a', 0, 0, 5, 0, 1, 0, 0, 0, 0, 0, 4, 1, (byte)'b', 0xC0, (byte)request.Length];
            (reply[2], reply[11]) = (0x80, 3);
            return [.. reply, 0xC0, (byte)(request.Length + 13), 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 10, 0, 0, 9];
        });
        using ChildDns front = Front(consul.Address);

        DnsMessage reply = await AskAsync(front, new DnsQuery("near.query.consul") { EdnsSize = size });

        Assert.Equal((size, null), (reply.EdnsSize, reply.Subnet));
        Assert.Equal(["a. 0 CNAME b.a.", "b.a. 0 A 10.0.0.9"], reply.Additional.Select(static record => record.ToString()));
    }

    [Fact]
    public async Task Without_Consul_the_answer_is_SERVFAIL()
    {
        using Socket closed = Loopback.RefusingUdpPort();
        using ChildDns front = Front(closed.LocalEndPoint!.ToString()!);

        DnsMessage reply = await AskAsync(front, new DnsQuery("web.service.consul"));

        Assert.Equal(("SERVFAIL", 1), (reply.Code, reply.QuestionCount));
    }

    [Fact]
    public async Task Queries_that_were_lost_make_room_for_new_ones()
    {
        using var deaf = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        deaf.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var datagrams = new ChildDatagrams((IPEndPoint)deaf.LocalEndPoint!);
        byte[] query = new DnsQuery("web.service.consul").ToBytes();

        Task<byte[]?>[] asked = [.. Enumerable.Range(0, ChildDatagrams.MaxWaiting + 2).Select(_ => datagrams.AskAsync(query))];

        Assert.Equal([0, 1], Enumerable.Range(0, asked.Length).Where(at => asked[at].IsCompleted));
        Assert.Null(await asked[0]);
    }

    private static ChildDns Front(string consul) => new(IPEndPoint.Parse(consul), new DnsZone("consul", null, "dc1"), new ManualTime());

    private static async Task<DnsMessage> AskAsync(
        ChildDns front, DnsQuery query, DnsTransport transport = DnsTransport.Udp, IPAddress? client = null)
    {
        (byte[]? frame, int length) = await front.FrameAsync(query.ToBytes(), transport, client ?? s_remote, CancellationToken.None)
            .AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        return DnsMessage.Parse(frame.AsSpan(2..length));
    }
}
