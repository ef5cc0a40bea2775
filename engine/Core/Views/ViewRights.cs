using Praetor.Core.Acl;

namespace Praetor.Core.Views;

/// <summary>What a server has decided about a token. The agent answers with these rights, never with its own settings. Immutable.</summary>
/// <param name="caller">Who the token belongs to, and what it may do.</param>
/// <param name="encoded">All of this as the agent gets it. It contains no secret.</param>
public sealed class ViewRights(Caller caller, ReadOnlyMemory<byte> encoded)
{
    /// <summary>Who the token belongs to, and what it may do.</summary>
    public Caller Caller { get; } = caller;

    /// <summary>End of the token's validity; null for none.</summary>
    public DateTimeOffset? ExpirationTime { get; init; }

    /// <summary>The server's acl.default_policy is <c>allow</c>.</summary>
    public bool AllowsByDefault { get; init; }

    /// <summary>The server's acl.enable_key_list_policy.</summary>
    public bool NeedsListRight { get; init; }

    internal ReadOnlyMemory<byte> Encoded { get; } = encoded;

    /// <summary>Equal for equal rights, on all servers. Never 0.</summary>
    internal ulong Hash { get; } = Digest.HashOf(encoded.Span) | 1;
}
