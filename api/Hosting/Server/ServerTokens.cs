using Praetor.Api.Config;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Server;

/// <summary>How a server finds out who a token belongs to: from its state, and outside the primary datacenter also from there (datacenters 4.1). Thread-safe.</summary>
internal sealed class ServerTokens
{
    /// <summary>A caller that guesses secrets must not keep the connection to the primary, or to a stand-in, busy.</summary>
    private const int AskedPerSecond = 10_000;

    /// <summary>DNS waits no longer for the primary. A client agent falls back on its last reply after 1.5 s.</summary>
    private static readonly TimeSpan s_dnsPatience = TimeSpan.FromSeconds(1);

    private readonly AgentContext _context;
    private readonly TokenBucket _asked;
    private readonly RemoteCallers? _ofPrimary;

    public ServerTokens(AgentContext context, ServerRuntime server)
    {
        _context = context;
        _asked = new TokenBucket(AskedPerSecond, AskedPerSecond, context.Time);
        (AgentConfig config, AclSettings acl) = (context.Config, context.Config.Acl);
        if (!acl.Enabled)
            return;
        bool allowsByDefault = acl.DefaultPolicy == "allow";
        InState = new StateCallers(() => server.Root, config.Datacenter, allowsByDefault, context.Time) { Memory = context.Memory };
        _ofPrimary = config.IsPrimary ? null : RemoteTokens.Of(context, AskPrimaryAsync);
        ICallerResolver own = _ofPrimary is null ? InState : new SecondaryCallers(InState, _ofPrimary);
        Callers = new StandInCallers(own, AskStandInAsync, allowsByDefault, context.Time, context.LogOf("agent.acl"))
        {
            InState = InState,
            IsAside = () => server.Freshness.IsAside,
            IsSetAside = () => server.Freshness.IsSetAside,
            Age = () => TimeSpan.FromMilliseconds(server.Freshness.Contact.AgeMs),
        };
        DnsCallers = _ofPrimary is null ? InState : new SecondaryCallers(InState, _ofPrimary.Within(s_dnsPatience));
    }

    /// <summary>The other datacenters. Set it before the server answers requests.</summary>
    public Federation? Federation { get; set; }

    /// <summary>The other servers of this datacenter. Set it before the server can stand aside.</summary>
    public ServerStandIns? StandIns { get; set; }

    /// <summary>The tokens in the state; null while access control is off.</summary>
    public StateCallers? InState { get; }

    /// <summary>Resolves all tokens; null while access control is off.</summary>
    public ICallerResolver? Callers { get; }

    /// <summary>For DNS from this server's state. It gives a silent primary up before a resolver does.</summary>
    public ICallerResolver? DnsCallers { get; }

    /// <summary>Makes this server ask the primary again for the tokens that it has cached.</summary>
    public void OutdateCached() => _ofPrimary?.Outdate();

    /// <summary>True for a token that is only valid in this datacenter, or only for this agent.</summary>
    public bool IsLocal(string secret) => InState is not null && (InState.IsLocal(secret) || (secret.Length > 0 && secret == _context.Tokens[AgentTokens.Recovery]));

    /// <summary>Asks the primary datacenter for a token.</summary>
    /// <exception cref="IOException">It does not answer.</exception>
    public async Task<TokenAnswer> AskPrimaryAsync(string secret)
    {
        CountQuestion();
        if (Federation is null)
            throw new IOException("agent is starting");
        byte[] question = new TokenQuestion(secret, _context.Config.Datacenter).Encode();
        ReadOnlyMemory<byte> answer = await Federation.AskAsync(
            _context.Config.PrimaryDatacenter, ServerMethod.ResolveToken, question, isRead: true, TimeSpan.Zero, _context.CallTimeout, CancellationToken.None).ConfigureAwait(false);
        return TokenAnswer.Decode(answer.Span);
    }

    private Task<TokenAnswer> AskStandInAsync(string secret)
    {
        CountQuestion();
        return StandIns!.AskForTokenAsync(secret);
    }

    private void CountQuestion()
    {
        if (!_asked.TryTake())
            throw new IOException("too many tokens are unknown here");
    }
}
