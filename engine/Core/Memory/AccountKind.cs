namespace Praetor.Core.Memory;

/// <summary>What an agent keeps beside its state, in the order in which it gives way. Wire format: existing values never change.</summary>
public enum AccountKind : byte
{
    /// <summary>The plans that proxies have just received.</summary>
    Plans = 0,

    /// <summary>Compiled discovery chains.</summary>
    Chains = 1,

    /// <summary>The JSON Web Tokens that proxies have verified.</summary>
    Jwts = 2,

    /// <summary>What proxies have reported to the leader.</summary>
    Reports = 3,

    /// <summary>All that is decoded or rendered for readers. The last of the caches.</summary>
    Reads = 4,

    /// <summary>The compiled rules of the tokens in a server's state. The first of the lifelines, which are hard to get back.</summary>
    Rights = 5,

    /// <summary>The views of other datacenters that a server relays.</summary>
    Relays = 6,

    /// <summary>The agent's cache of watched answers.</summary>
    Answers = 7,

    /// <summary>The views of a client agent.</summary>
    Views = 8,

    /// <summary>The tokens that an agent has asked others for.</summary>
    Tokens = 9,

    /// <summary>Reads under way, and answers that clients have not read yet. They end only with their requests.</summary>
    Requests = 10,
}

/// <summary>The names of the kinds of accounts.</summary>
public static class AccountKinds
{
    private static readonly string[] s_names =
        ["plans", "chains", "jwts", "reports", "reads", "rights", "relays", "answers", "views", "tokens", "requests"];

    /// <summary>All of them, in their order.</summary>
    public static IReadOnlyList<AccountKind> All { get; } = Enum.GetValues<AccountKind>();

    /// <summary>Its name in metrics and findings.</summary>
    public static string NameOf(AccountKind kind) => (int)kind < s_names.Length ? s_names[(int)kind] : "unknown";
}
