using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.PreparedQueries;
using Praetor.Runtime.Acl;
using Praetor.Tests.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Dns.Lookups;

/// <summary>Tokens with many rules do not hold up the thread that receives queries.</summary>
public sealed class LargeDnsTokenTests
{
    private const string Reads = """node_prefix "" { policy = "read" } service "web" { policy = "read" } """;

    private readonly DnsWorld _world = new DnsWorld().Node("n1", "10.0.0.1").Service("n1", "web").Service("n1", "db")
        .Query(new PreparedQuery { Name = "own", Token = "large", Service = new QueriedService { Name = "web" } });

    private readonly StateCallers _callers;

    public LargeDnsTokenTests()
    {
        _callers = new StateCallers(_world.Root, "dc1", allowsByDefault: false, _world.Time);
        SetToken("small", Reads);
        SetToken("large", Reads + TestRights.ManyRules("dns", 1000));
    }

    [Theory]
    [InlineData("web.service.consul", "large", null)]
    [InlineData("own.query.consul", "small", null)]
    [InlineData("web.service.consul", "small", "large")]
    public async Task A_responder_compiles_no_large_token_and_answers_at_once_when_it_is_compiled(string name, string token, string? reader)
    {
        var responder = new Responder(BackendOf(State()), seed: 1);
        byte[] query = new DnsQuery(name, "A").ToBytes(), reply = new byte[DnsLimits.MessageBytes];
        int Answer() => responder.Answer(query, new DnsClientInfo(DnsTransport.Udp, [], token: token, reader: reader), reply);
        int first = 0;

        // Compiling allocates more than 1 KB for each rule.
        Assert.InRange(AllocatedBytes.Once(() => first = Answer()), 0, 500_000);
        Assert.Equal(Responder.NeedsToken, first);
        await _callers.ResolveAsync("large", TestContext.Current.CancellationToken);
        Assert.Equal(["10.0.0.1"], DnsMessage.Parse(reply.AsSpan(0, Answer())).AnswerData);
    }

    [Theory]
    [InlineData("udp", "web.service.consul", "NOERROR")]
    [InlineData("tcp", "web.service.consul", "NOERROR")]
    [InlineData("udp", "db.service.consul", "NXDOMAIN")]
    public async Task The_first_query_with_a_large_token_is_answered_by_its_rules(string network, string name, string code)
    {
        var options = new DnsServerOptions { Addresses = [new(IPAddress.Loopback, 0)], Datacenter = "dc1", Token = static () => "large" };
        await using var server = DnsServer.Start(options, State(), _world.Time, NullLogger.Instance);

        Assert.Equal(code, (await DnsClient.AskAsync(server.EndPoints[0], new DnsQuery(name, "A"), network)).Code);
    }

    [Theory]
    [InlineData("large", "NOERROR")]
    [InlineData("deleted", "SERVFAIL")]
    public async Task A_query_waits_once_for_each_token_although_the_tokens_change_all_the_time(string token, string code)
    {
        var state = new DnsState(_world.Root, static () => true) { Callers = new NeverReady(_callers) };
        var asker = new LateAsker(DnsTransport.Udp, [], Token: token, Reader: "small");

        PooledReply reply = await new ResponderPool(BackendOf(state), seed: 1)
            .AnswerAsync(new DnsQuery("web.service.consul", "A").ToBytes(), asker, null, offset: 0, TestContext.Current.CancellationToken);

        Assert.Equal(code, DnsMessage.Parse(reply.Array.AsSpan(0, reply.Length)).Code);
    }

    private DnsState State() => new(_world.Root, static () => true) { Callers = _callers };

    private DnsBackend BackendOf(DnsState state) =>
        new(new DnsZone("consul", "", "dc1", ""), "n1", state, new DnsOptions(), _world.Time, NullLogger.Instance);

    private void SetToken(string name, string rules) => _world
        .Apply(new SetPolicy(new AclPolicyRecord { Id = name, Name = name, Rules = rules }, AclWrite.Create).Encode())
        .Apply(new SetToken(new AclToken { AccessorId = $"of-{name}", SecretId = name, PolicyIds = [name] }, AclWrite.Create).Encode());

    private sealed class NeverReady(ICallerResolver callers) : ICallerResolver
    {
        public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) => cancellation.IsCancellationRequested
            ? ValueTask.FromCanceled<Caller>(cancellation)
            : callers.ResolveAsync(secret, cancellation);
    }
}
