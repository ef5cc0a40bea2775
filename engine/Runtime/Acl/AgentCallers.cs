using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Praetor.Core.Acl;

namespace Praetor.Runtime.Acl;

/// <summary>Resolves tokens on one agent: those of the datacenter, and the agent's own recovery token (acl 2). Thread-safe.</summary>
/// <param name="datacenter">Resolves the tokens of the datacenter.</param>
/// <param name="tokens">The agent's own tokens.</param>
/// <param name="node">Node name of the agent.</param>
public sealed class AgentCallers(ICallerResolver datacenter, AgentTokens tokens, string node) : ICallerResolver
{
    private readonly Caller _recovery = new($"agent-recovery:{node}", new Authorizer([AclBuiltIn.AgentRecovery(node)], allowsByDefault: false));

    /// <inheritdoc/>
    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) =>
        secret.Length > 0 && secret.Length == tokens.OfRecovery.Length && CryptographicOperations.FixedTimeEquals(
            MemoryMarshal.AsBytes(secret.AsSpan()), MemoryMarshal.AsBytes(tokens.OfRecovery.AsSpan()))
            ? new ValueTask<Caller>(_recovery)
            : datacenter.ResolveAsync(secret, cancellation);

    /// <inheritdoc/>
    public void Outdate(string secret) => datacenter.Outdate(secret);
}
