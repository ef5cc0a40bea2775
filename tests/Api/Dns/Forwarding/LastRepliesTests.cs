using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Forwarding;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Sockets;
using Praetor.Core.Acl;

namespace Praetor.Tests.Dns.Forwarding;

/// <summary>What a client agent answers while no server does (dns 10.1).</summary>
public sealed class LastRepliesTests
{
    private static readonly DnsQuery s_web = new("web.service.consul");

    private readonly DnsWorld _world = new DnsWorld().Node("n1", "10.0.0.1").Service("n1", "web");
    private readonly LastReplies _last;
    private readonly ServerQuestions _questions;
    private Caller? _caller = Caller.Unrestricted;
    private Task _server = Task.CompletedTask;
    private int _calls;

    public LastRepliesTests()
    {
        _last = new LastReplies(_world.Backend, _ => _caller);
        _questions = new ServerQuestions(CallAsync, _last, _world.Time);
    }

    [Fact]
    public async Task The_last_reply_is_rewritten_for_the_new_request()
    {
        await AskAsync(s_web);

        DnsMessage reply = (await AskWithoutServerAsync(new DnsQuery("WeB.service.consul") { Id = 7, Flags = 0 }))!;

        Assert.Equal((7, false, "WeB.service.consul. 5 A 10.0.0.1"), (reply.Id, reply.RD, Assert.Single(reply.Answers).ToString()));
    }

    [Fact]
    public async Task A_reply_serves_no_other_type_no_other_size_and_no_person()
    {
        await AskAsync(s_web);

        Assert.Null(await AskWithoutServerAsync(new DnsQuery("web.service.consul", "SRV")));
        Assert.Null(await AskAsync(new DnsQuery("web.service.consul") { EdnsSize = 4096 }));
        Assert.Null(await AskAsync(s_web, reader: "person"));
    }

    [Theory]
    [InlineData("another token")]
    [InlineData("other rights")]
    [InlineData("expired token")]
    [InlineData("too old")]
    [InlineData("switched off")]
    public async Task A_reply_ends_with_its_rights_and_its_time(string change)
    {
        await AskAsync(s_web);
        Action make = change switch
        {
            "another token" => () => _world.Token = "other",
            "other rights" => () => _caller = Caller.Anonymous(allowsByDefault: false),
            "expired token" => () => _caller = null,
            "too old" => () => _world.Time.Advance(TimeSpan.FromHours(24)),
            _ => () => _world.Backend.Reload(new DnsOptions { LastKnownMaxAge = TimeSpan.Zero }),
        };
        make();

        Assert.Null(await AskWithoutServerAsync(s_web));
    }

    [Fact]
    public async Task A_name_that_is_gone_is_forgotten_for_all_types()
    {
        await AskAsync(s_web);
        _world.Remove("n1");
        await AskAsync(new DnsQuery("web.service.consul", "SRV"));

        Assert.Null(await AskWithoutServerAsync(s_web));
    }

    [Fact]
    public async Task Names_that_are_no_longer_asked_make_room()
    {
        await AskAsync(new DnsQuery("n1.node.consul"));
        byte[] large = new byte[60_000];
        for (int i = 0; i <= 2 * LastReplies.GenerationBytes / large.Length; i++)
        {
            await AskAsync(s_web);
            _last.Note(new DnsQuery($"s{i}.service.consul").ToBytes(), DnsTransport.Tcp, "", large);
        }

        Assert.Null(await AskWithoutServerAsync(new DnsQuery("n1.node.consul")));
        Assert.NotNull(await AskAsync(s_web));
    }

    [Fact]
    public async Task Silent_servers_delay_the_first_query_most_and_get_a_limited_number_of_calls()
    {
        await AskAsync(s_web);
        (_server, _calls) = (new TaskCompletionSource().Task, 0);

        for (int i = 0; i < ServerQuestions.MaxLateCalls + 5; i++)
        {
            Task<DnsMessage?> asked = AskAsync(s_web);
            _world.Time.Advance(TimeSpan.FromMilliseconds(i == 0 ? 1500 : 100));
            Assert.NotNull(await asked.WaitAsync(TimeSpan.FromMinutes(1)));
        }

        Assert.Equal(ServerQuestions.MaxLateCalls, _calls);
    }

    [Fact]
    public async Task A_server_that_is_back_answers_the_next_query()
    {
        await AskAsync(s_web);
        await AskWithoutServerAsync(s_web);
        _world.Node("n1", "10.0.0.2");
        _server = Task.CompletedTask;

        Assert.Equal("web.service.consul. 0 A 10.0.0.2", (await AskAsync(s_web))!.Answers[0].ToString());
    }

    private Task<DnsMessage?> AskWithoutServerAsync(DnsQuery query)
    {
        _server = Task.FromException(new IOException("no server"));
        return AskAsync(query);
    }

    private async Task<DnsMessage?> AskAsync(DnsQuery query, string? reader = null) =>
        await _questions.AskAsync(query.ToBytes(), new LateAsker(DnsTransport.Udp, [], Token: _world.Token, Reader: reader), null, CancellationToken.None) is { } reply
            ? DnsMessage.Parse(reply.Array.AsSpan(IDnsAnswers.LengthBytes, reply.Length))
            : null;

    private async ValueTask<PooledReply> CallAsync(ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? resolved, CancellationToken cancellation)
    {
        _calls++;
        await _server;
        byte[] reply = _world.AskRaw(packet.Span);
        return new PooledReply([0, 0, .. reply], reply.Length, []);
    }
}
