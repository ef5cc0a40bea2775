using System.Net;
using System.Net.Sockets;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Preview;
using Praetor.Api.Move;
using Praetor.Tests.Agent;
using Praetor.Tests.Dns;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move;

/// <summary>DNS queries on their way to Consul and back (cli 7.5).</summary>
public sealed class ChildDnsTests
{
    private const int ServerFailure = 2;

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
        // The flags of OPT are dropped with the subnet; Consul ignores them.
        int flags = 12 + DnsQuery.WireName(name).Length + 4 + 8;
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

    [Theory]
    [InlineData(true, ServerFailure, "NOERROR", 1)]
    [InlineData(true, 0, "NOERROR", 0)]
    [InlineData(true, 3, "NXDOMAIN", 0)]
    [InlineData(false, ServerFailure, "SERVFAIL", 0)]
    public async Task The_copy_answers_only_what_Consul_fails_during_a_hold(bool isHolding, int code, string told, int fromCopy)
    {
        await using var consul = Upstream.Failing(code);
        await using var copy = new Copy(0);
        using ChildDns front = Front(consul.Address, copy, isHolding);

        DnsMessage reply = await AskAsync(front, new DnsQuery("web.service.consul"));

        Assert.Equal((told, fromCopy, fromCopy), (reply.Code, reply.Answers.Count, copy.Asked));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task A_slow_Consul_has_25_ms_only_during_a_hold(bool isHolding, int fromCopy)
    {
        await using var consul = Upstream.Silent();
        await using var copy = new Copy(0);
        var time = new ManualTime();
        Task<DnsMessage> asked;
        using (ChildDns front = Front(consul.Address, copy, isHolding, time))
        {
            asked = AskAsync(front, new DnsQuery("web.service.consul"));
            Assert.Equal([TimeSpan.FromMilliseconds(25)], time.TimesLeft);
            time.Advance(TimeSpan.FromMilliseconds(25));
            // Without a hold, only the end of the front ends the query.
            await (isHolding ? asked : Task.CompletedTask);
        }

        Assert.Equal(fromCopy, (await asked).Answers.Count);
    }

    [Fact]
    public async Task The_copy_answers_a_query_that_Consul_got_just_before_the_hold()
    {
        await using var consul = Upstream.Silent();
        await using var copy = new Copy(0);
        (var time, bool isHolding) = (new ManualTime(), false);
        var zone = new DnsZone("consul", null, "dc1");
        using var front = new ChildDns(IPEndPoint.Parse(consul.Address), zone, time) { Praetor = copy, IsHolding = () => isHolding };
        Task<DnsMessage> asked = AskAsync(front, new DnsQuery("web.service.consul"));

        isHolding = true;
        time.Advance(TimeSpan.FromMilliseconds(25));

        Assert.Single((await asked.WaitAsync(TimeSpan.FromMinutes(1))).Answers);
    }

    [Fact]
    public async Task A_late_answer_of_Consul_wins_over_a_copy_that_fails()
    {
        using var consul = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        await using var copy = new Copy(ServerFailure);
        var time = new ManualTime();
        using ChildDns front = Front(consul.Client.LocalEndPoint!.ToString()!, copy, isHolding: true, time);
        Task<DnsMessage> asked = AskAsync(front, new DnsQuery("web.service.consul"));
        time.Advance(TimeSpan.FromMilliseconds(25));
        await AgentHarness.UntilAsync(() => copy.Asked == 1, "the copy is not asked");

        UdpReceiveResult query = await consul.ReceiveAsync().WaitAsync(TimeSpan.FromMinutes(1));
        await consul.SendAsync(Upstream.Reply(query.Buffer, 0, (null, 1, [10, 0, 0, 9])), query.RemoteEndPoint);

        Assert.Equal(["10.0.0.9"], (await asked).AnswerData);
    }

    [Fact]
    public async Task After_the_switch_only_Praetor_answers()
    {
        await using var consul = Upstream.Knowing(10, 0, 0, 9);
        await using var copy = new Copy(0);
        using ChildDns front = Front(consul.Address, copy);
        front.IsSwitched = true;

        Assert.Equal(["10.0.0.1"], (await AskAsync(front, new DnsQuery("web.service.consul"))).AnswerData);
    }

    private static ChildDns Front(string consul, Copy? copy = null, bool isHolding = false, ManualTime? time = null) =>
        new(IPEndPoint.Parse(consul), new DnsZone("consul", null, "dc1"), time ?? new()) { Praetor = copy, IsHolding = () => isHolding };

    private static async Task<DnsMessage> AskAsync(
        ChildDns front, DnsQuery query, DnsTransport transport = DnsTransport.Udp, IPAddress? client = null)
    {
        (byte[]? frame, int length) = await front.FrameAsync(query.ToBytes(), transport, client ?? s_remote, CancellationToken.None)
            .AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        return DnsMessage.Parse(frame.AsSpan(2..length));
    }

    /// <summary>Praetor's DNS, which gives a code and one address.</summary>
    private sealed class Copy(int code) : IDnsListener
    {
        public int Asked { get; private set; }

        public ValueTask<byte[]?> QueryAsync(
            ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, string? token, CancellationToken cancellation)
        {
            Asked++;
            return new(Upstream.Reply(packet.ToArray(), code, (null, 1, [10, 0, 0, 1])));
        }

        public ValueTask<AnswerPreview> PreviewAsync(ReadOnlyMemory<byte> question, string reader, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public void Reload(DnsOptions options) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => default;
    }
}
