namespace Praetor.Core.Memory;

/// <summary>What an agent keeps beside its state, in the order in which it gives way.</summary>
public enum AccountKind : byte
{
    /// <summary>The plans that proxies have just received.</summary>
    Plans,

    /// <summary>Compiled discovery chains.</summary>
    Chains,

    /// <summary>The JSON Web Tokens that proxies have verified.</summary>
    Jwts,

    /// <summary>What proxies have reported to the leader.</summary>
    Reports,

    /// <summary>Compiled regular expressions.</summary>
    Regexes,

    /// <summary>All that is decoded or rendered for readers. The last of the caches.</summary>
    Reads,

    /// <summary>The compiled rules of the tokens in a server's state. The first of the lifelines, which are hard to get back.</summary>
    Rights,

    /// <summary>The views of other datacenters that a server relays.</summary>
    Relays,

    /// <summary>The agent's cache of watched answers.</summary>
    Answers,

    /// <summary>The views of a client agent.</summary>
    Views,

    /// <summary>The tokens that an agent has asked others for.</summary>
    Tokens,

    /// <summary>Reads under way, and answers that clients have not read yet. They end only with their requests.</summary>
    Requests,
}

/// <summary>The names of the kinds of accounts.</summary>
public static class AccountKinds
{
    private static readonly string[] s_names =
        ["plans", "chains", "jwts", "reports", "regexes", "reads", "rights", "relays", "answers", "views", "tokens", "requests"];

    /// <summary>By their numbers between agents. Wire format: a new kind is appended.</summary>
    private static readonly AccountKind[] s_byCode =
    [
        AccountKind.Plans, AccountKind.Chains, AccountKind.Jwts, AccountKind.Reports, AccountKind.Reads, AccountKind.Rights,
        AccountKind.Relays, AccountKind.Answers, AccountKind.Views, AccountKind.Tokens, AccountKind.Requests, AccountKind.Regexes,
    ];

    /// <summary>All of them, in their order.</summary>
    public static IReadOnlyList<AccountKind> All { get; } = Enum.GetValues<AccountKind>();

    /// <summary>Its name in metrics and findings.</summary>
    public static string NameOf(AccountKind kind) => (int)kind < s_names.Length ? s_names[(int)kind] : "unknown";

    /// <summary>Its number between agents.</summary>
    public static byte CodeOf(AccountKind kind) => (byte)Array.IndexOf(s_byCode, kind);

    /// <summary>The kind with a number. That of a later release has no name here.</summary>
    public static AccountKind OfCode(byte code) => code < s_byCode.Length ? s_byCode[code] : (AccountKind)code;
}
