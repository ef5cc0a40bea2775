using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Acl;

namespace Praetor.Tests.Dns.Lookups;

/// <summary>In a secondary datacenter DNS gives the verdict of the other ways in, whatever it knows of the token (acl 9).</summary>
public sealed class SecondaryDnsTokenTests
{
    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(30), s_patience = TimeSpan.FromSeconds(1);

    private static readonly AclPolicyRecord s_policy =
        new() { Id = "p", Name = "p", Rules = """node_prefix "" { policy = "read" } service "web" { policy = "read" }""" };

    private readonly DnsWorld _world = new DnsWorld().Node("n1", "10.0.0.1").Service("n1", "web");
    private readonly TaskCompletionSource<TokenAnswer> _silence = new();
    private string _primary = "there";
    private bool _isDeleted;
    private DateTimeOffset? _end;

    public static IEnumerable<TheoryDataRow<DownPolicy, bool, string, string>> Cases =>
        from policy in Enum.GetValues<DownPolicy>()
        from allowsByDefault in new[] { false, true }
        from token in "new cached outdated expired deleted copied".Split(' ')
        from primary in "there away silent".Split(' ')
        select new TheoryDataRow<DownPolicy, bool, string, string>(policy, allowsByDefault, token, primary);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task DNS_reads_what_the_down_policy_allows_and_fails_otherwise(
        DownPolicy policy, bool allowsByDefault, string token, string primary)
    {
        var own = new StateCallers(_world.Root, "dc2", allowsByDefault, _world.Time);
        var remote = new RemoteCallers(AskAsync, new(allowsByDefault, policy, s_ttl), _world.Time, NullLogger.Instance);
        await PrepareAsync(token, remote);
        _primary = primary;
        bool extends = policy is DownPolicy.ExtendCache or DownPolicy.AsyncCache;
        bool reads = token != "expired" && (token is "cached" or "copied"
            || (primary == "there" ? token != "deleted"
                : extends ? token == "outdated" || allowsByDefault
                : policy == DownPolicy.Allow));

        string code = await AskDnsAsync(new SecondaryCallers(own, remote.Within(s_patience)));
        _silence.SetException(new IOException("i/o timeout"));

        Assert.Equal(reads ? "NOERROR" : "SERVFAIL", code);
        Assert.Equal(reads, await ReadsAsync(new SecondaryCallers(own, remote)));
    }

    private static async Task<bool> ReadsAsync(SecondaryCallers callers)
    {
        try
        {
            return (await callers.ResolveAsync("secret", default)).Authorizer.ServiceRead("web");
        }
        catch (UnknownTokenException)
        {
            return false;
        }
    }

    private async Task PrepareAsync(string token, RemoteCallers remote)
    {
        _isDeleted = token == "deleted";
        _end = token == "expired" ? _world.Time.GetUtcNow() + s_patience : null;
        if (token is "cached" or "outdated" or "expired")
            await remote.ResolveAsync("secret", default);
        if (token == "expired")
            _world.Time.Advance(s_patience);
        if (token == "outdated")
            _world.Time.Advance(s_ttl);
        if (token == "copied")
        {
            _world.Apply(new SetPolicy(s_policy, AclWrite.Create).Encode());
            _world.Apply(new SetToken(new AclToken { AccessorId = "a", SecretId = "secret", PolicyIds = ["p"] }, AclWrite.Create).Encode());
        }
    }

    /// <summary>Returns the code of the answer. Only the patience of DNS passes meanwhile.</summary>
    private async Task<string> AskDnsAsync(ICallerResolver callers)
    {
        var state = new DnsState(_world.Root, static () => true) { Callers = callers };
        var backend = new DnsBackend(new DnsZone("consul", "", "dc2", ""), "n1", state, new DnsOptions(), _world.Time, NullLogger.Instance);
        var asker = new LateAsker(DnsTransport.Udp, [], Token: "secret");
        ValueTask<PooledReply> answering =
            new ResponderPool(backend, seed: 1).AnswerAsync(new DnsQuery("web.service.consul").ToBytes(), asker, null, offset: 0, default);
        if (_primary == "silent")
            _world.Time.Advance(s_patience);
        PooledReply reply = await answering;
        return DnsMessage.Parse(reply.Array.AsSpan(0, reply.Length)).Code;
    }

    private Task<TokenAnswer> AskAsync(string secret) => _primary switch
    {
        "away" => Task.FromException<TokenAnswer>(new IOException("Remote DC has no server currently reachable")),
        "silent" => _silence.Task,
        _ => Task.FromResult(_isDeleted ? new TokenAnswer(null, "ACL not found") : new TokenAnswer(new("a", _end, [s_policy]))),
    };
}
