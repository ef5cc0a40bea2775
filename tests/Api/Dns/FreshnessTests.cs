using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Recursion;
using Praetor.Api.Dns.Sockets;
using Praetor.Runtime;
using Praetor.Tests.Support;

namespace Praetor.Tests.Dns;

/// <summary>How old an answer may be (dns 10): a follower whose leader knows a newer address.</summary>
public class FreshnessTests
{
    private static readonly DnsWorld s_leader = new DnsWorld().Node("n1", "10.0.0.2").Service("n1", "web").Service("n1", "web-proxy", proxyFor: "web");

    private int _asked;

    private DnsWorld Follower(DnsOptions options)
    {
        DnsWorld world = new DnsWorld(options).Node("n1", "10.0.0.1");
        world.IsFresh = false;
        world.ReadFreshAsync = async _ =>
        {
            _asked++;
            await Task.Yield();
            return s_leader.Root();
        };
        return world;
    }

    private static async Task<DnsMessage> AskAsync(DnsWorld world, string name)
    {
        var answers = new DeferredAnswers(new ResponderPool(world.Backend, 1), new Recursors(() => world.Backend.Settings.Options, TimeProvider.System, NullLogger.Instance));
        (byte[]? frame, int length) = await ((IDnsAnswers)answers).FrameAsync(new DnsQuery(name).ToBytes(), DnsTransport.Udp, null, TestContext.Current.CancellationToken);
        return DnsMessage.Parse(frame!.AsSpan(IDnsAnswers.LengthBytes, length - IDnsAnswers.LengthBytes));
    }

    [Fact]
    public async Task By_default_every_server_answers_from_its_local_state()
    {
        DnsWorld world = Follower(new DnsOptions());
        world.SinceLeader = TimeSpan.FromHours(1);
        Assert.Equal(["10.0.0.1"], (await AskAsync(world, "n1.node.consul")).AnswerData);
        Assert.Equal(0, _asked);
    }

    [Theory]
    [InlineData("n1.node.consul", "10.0.0.2")]
    [InlineData("web.service.consul", "10.0.0.2")]
    [InlineData("consul.service.consul", "")]
    public async Task Without_stale_answers_the_leader_provides_the_required_index(string name, string address)
    {
        Assert.Equal(address, string.Join(' ', (await AskAsync(Follower(new DnsOptions { AllowStale = false }), name)).AnswerData));
        Assert.Equal(1, _asked);
    }

    [Fact]
    public async Task Queries_that_need_no_state_do_not_contact_the_leader()
    {
        DnsWorld world = Follower(new DnsOptions { AllowStale = false });
        Assert.Equal(["10.0.0.9"], (await AskAsync(world, "0a000009.addr.consul")).AnswerData);
        Assert.Equal("NXDOMAIN", (await AskAsync(world, "nonsense.consul")).Code);
        Assert.Equal(0, _asked);
    }

    [Theory]
    [InlineData(9, "10.0.0.1", 0)]
    [InlineData(11, "10.0.0.2", 1)]
    public async Task A_server_with_a_state_older_than_max_stale_asks_the_leader(int seconds, string address, int asked)
    {
        DnsWorld world = Follower(new DnsOptions { MaxStale = TimeSpan.FromSeconds(10) });
        world.SinceLeader = TimeSpan.FromSeconds(seconds);
        Assert.Equal([address], (await AskAsync(world, "n1.node.consul")).AnswerData);
        Assert.Equal(asked, _asked);
    }

    [Fact]
    public async Task Virtual_addresses_always_come_from_the_leader()
    {
        Assert.Equal(["240.0.0.1"], (await AskAsync(Follower(new DnsOptions()), "web.virtual.consul")).AnswerData);
        Assert.Equal(1, _asked);
    }

    [Theory]
    [InlineData(false, 3600)]
    [InlineData(true, 10)]
    [InlineData(true, 3600)]
    public void Without_a_leader_the_last_known_state_answers_and_TTL_and_log_say_so(bool allowStale, int maxStaleS)
    {
        var log = new RecordedLog();
        DnsWorld world = new DnsWorld(new DnsOptions { AllowStale = allowStale, MaxStale = TimeSpan.FromSeconds(maxStaleS) }, log: log).Node("n1", "10.0.0.1").Service("n1", "web");
        (world.HasLeader, world.IsFresh, world.SinceLeader) = (false, false, TimeSpan.FromMinutes(1));

        DnsMessage reply = world.Ask(new DnsQuery("web.service.consul", "SRV") { EdnsSize = 1232 });
        world.Ask("n1.node.consul");

        Assert.Equal("5 5 0", $"{reply.Answers[0].Ttl} {reply.Additional[0].Ttl} {reply.EdnsFlags}");
        Assert.Equal("DNS answers from the last known state, because no leader answers: age=60s ttl=5s", Assert.Single(log.Lines).Text);
    }

    [Theory]
    [InlineData(true, 25)]
    [InlineData(false, 0)]
    public void A_state_that_is_too_old_or_of_unknown_age_does_not_replace_the_leader(bool hasHadLeader, int hours)
    {
        DnsWorld world = Follower(new DnsOptions { AllowStale = false });
        (world.HasLeader, world.HasHadLeader, world.SinceLeader) = (false, hasHadLeader, TimeSpan.FromHours(hours));
        Assert.Equal("SERVFAIL", world.Ask("n1.node.consul").Code);
    }

    [Theory]
    [InlineData("n1.node.consul", "NOERROR n1.node.consul. 5 A 10.0.0.1")]
    [InlineData("web.service.consul", "SERVFAIL ")]
    public async Task A_silent_leader_is_given_one_second(string name, string expected)
    {
        DnsWorld world = Follower(new DnsOptions { AllowStale = false });
        world.ReadFreshAsync = async cancellation =>
        {
            world.Time.Advance(TimeSpan.FromSeconds(1));
            await Task.Delay(TimeSpan.FromMinutes(1), cancellation);
            return s_leader.Root();
        };
        DnsMessage reply = await AskAsync(world, name);
        Assert.Equal(expected, $"{reply.Code} {string.Join(' ', reply.Answers)}");
    }

    [Fact]
    public async Task Without_last_known_answers_losing_the_leader_during_a_query_gives_SERVFAIL()
    {
        DnsWorld world = Follower(new DnsOptions { AllowStale = false, LastKnownMaxAge = TimeSpan.Zero });
        world.ReadFreshAsync = static _ => throw new NoLeaderException();
        DnsMessage reply = await AskAsync(world, "n1.node.consul");
        Assert.Equal(("SERVFAIL", true), (reply.Code, reply.AA));
    }
}
