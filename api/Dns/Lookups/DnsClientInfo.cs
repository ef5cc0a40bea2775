using Praetor.Api.Dns.Answers;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.PreparedQueries;

namespace Praetor.Api.Dns.Lookups;

/// <summary>The client of a request.</summary>
/// <param name="transport">Transport of the request.</param>
/// <param name="address">IP address in 4 or 16 bytes; empty if unknown.</param>
/// <param name="agent">Node name of the agent that received the request; null for this one.</param>
/// <param name="token">DNS token of that agent; null for this one's. Secret.</param>
/// <param name="reader">Token of the person who reads the answer; null for a DNS client. Secret.</param>
public readonly ref struct DnsClientInfo(DnsTransport transport, ReadOnlySpan<byte> address, string? agent = null, string? token = null, string? reader = null)
{
    /// <summary>Transport of the request.</summary>
    public DnsTransport Transport { get; } = transport;

    /// <summary>IP address in 4 or 16 bytes; empty if unknown.</summary>
    public ReadOnlySpan<byte> Address { get; } = address;

    /// <summary>Node name of the agent that received the request; null for this one.</summary>
    public string? Agent { get; } = agent;

    /// <summary>DNS token of that agent; null for this one's. Secret.</summary>
    public string? Token { get; } = token;

    /// <summary>Token of the person who reads the answer, which then has only what this token may read, too, and <see cref="AnswerNotes"/>. Null for a DNS client. Secret.</summary>
    public string? Reader { get; } = reader;
}

/// <summary>The client of a request that is answered later.</summary>
/// <param name="Transport">Transport of the request.</param>
/// <param name="Address">IP address in 4 or 16 bytes; empty if unknown.</param>
/// <param name="Agent">Node name of the agent that received the request; null for this one.</param>
/// <param name="Token">DNS token of that agent; null for this one's. Secret.</param>
/// <param name="Reader">Token of the person who reads the answer; null for a DNS client. Secret.</param>
internal readonly record struct LateAsker(
    DnsTransport Transport, byte[] Address, string? Agent = null, string? Token = null, string? Reader = null)
{
    /// <summary>True if <see cref="Token"/> is the client's own.</summary>
    public bool IsClientsToken { get; init; }

    /// <summary>True if the answer depends on a token of the client, so that it must not be shared with others.</summary>
    public bool HasOwnRights => IsClientsToken || Reader is not null;
}

/// <summary>Inputs that were obtained for an answer that was not possible at once.</summary>
/// <param name="Hosts">Hosts resolved by recursors; null if none were queried.</param>
/// <param name="Fresh">A state at least as new as the leader's; null if the leader was not asked.</param>
/// <param name="Elsewhere">Result of a prepared query in other datacenters; null if they were not asked.</param>
/// <param name="IsLeaderSilent">True if the leader was asked, and did not answer in time.</param>
/// <param name="View">All that a client agent has for the answer; null on a server.</param>
/// <param name="Tokens">The tokens that the answer has waited for; null if there are none.</param>
/// <param name="IsInHurry">True on a loop, which gets <see cref="Responder.NeedsBuild"/> in place of long work.</param>
/// <param name="IsStandInSilent">True if another server was asked in place of this one, and did not answer in time.</param>
public readonly record struct ResolvedInputs(
    ResolvedHosts? Hosts, StateRoot? Fresh, QueryResult? Elsewhere = null, bool IsLeaderSilent = false, ViewedState? View = null,
    AwaitedToken? Tokens = null, bool IsInHurry = false, bool IsStandInSilent = false);

/// <summary>A token that an answer has waited for. It is kept here, so that a busy writer of tokens cannot delay it again.</summary>
/// <param name="secret">The token's secret.</param>
/// <param name="caller">Its caller; null if the token no longer exists.</param>
/// <param name="earlier">The one that the answer had waited for before. Optional.</param>
public sealed class AwaitedToken(string secret, Caller? caller, AwaitedToken? earlier)
{
    /// <summary>The caller; null if the token no longer exists.</summary>
    public Caller? Caller { get; } = caller;

    /// <summary>Returns this or an earlier token by its secret, or null.</summary>
    public AwaitedToken? Find(string wanted) => wanted == secret ? this : earlier?.Find(wanted);
}

/// <summary>A state with the rights to it: a client agent's view of the service or node in a question, or a server's root.</summary>
/// <param name="Root">The state. That of a view has only its rows.</param>
/// <param name="Rights">Rights of the DNS token, as a server has decided them.</param>
/// <param name="LastKnownAge">Its age while no server answers (dns 10.1); otherwise null.</param>
public sealed record ViewedState(StateRoot Root, Authorizer Rights, TimeSpan? LastKnownAge)
{
    /// <summary>The root as the token may read it. Not thread-safe.</summary>
    public StateRoot Visible => field ??= Root.VisibleTo(Rights);
}
