namespace Praetor.Core;

/// <summary>Why a request has failed. It is set where the failure is made, and is no part of any wire format.</summary>
public enum FailureKind : byte
{
    /// <summary>No code tells it from other failures.</summary>
    Unspecified,

    /// <summary>The token does not exist.</summary>
    UnknownToken,

    /// <summary>The token lacks a permission.</summary>
    Denied,

    /// <summary>The servers refuse the certificate of this agent.</summary>
    AgentRefused,

    /// <summary>A limit of the state has refused a write before it reached the log.</summary>
    Limit,

    /// <summary>There is no leader, or it has changed.</summary>
    NoLeader,

    /// <summary>The datacenter cannot make local tokens.</summary>
    NoLocalTokens,

    /// <summary>A certificate request has names that the authority never signs.</summary>
    WrongNames,

    /// <summary>The WAN pool calls all servers of the datacenter failed.</summary>
    DatacenterFailed,

    /// <summary>The WAN pool has no server of the datacenter.</summary>
    UnknownDatacenter,
}

/// <summary>A failure, with a text for people and a kind for code.</summary>
public sealed record RequestFailure(string Text, FailureKind Kind = FailureKind.Unspecified)
{
    /// <summary>Begins the text of <see cref="FailureKind.Limit"/>.</summary>
    public const string LimitPrefix = "write refused: ";

    /// <summary>The text of <see cref="FailureKind.NoLocalTokens"/>.</summary>
    public const string NoLocalTokens = "Token replication is required for auth methods to function";

    /// <summary>The text of <see cref="FailureKind.DatacenterFailed"/>.</summary>
    public const string NoLivingServer = "Remote DC has no server currently reachable";

    /// <summary>The text of <see cref="FailureKind.UnknownDatacenter"/>.</summary>
    public const string NoPath = "No path to datacenter";

    /// <summary>True if the token is unknown or lacks a permission.</summary>
    public bool IsOfToken => Kind is FailureKind.UnknownToken or FailureKind.Denied;

    /// <summary>Classifies a text from another process, by the words that all releases and Consul use (acl 4).</summary>
    public static RequestFailure OfWire(string text) => new(text, KindOf(text));

    private static FailureKind KindOf(string text)
    {
        bool Has(string words) => text.Contains(words, StringComparison.Ordinal);

        return text switch
        {
            _ when text.StartsWith(LimitPrefix, StringComparison.Ordinal) => FailureKind.Limit,
            _ when Has("ACL not found") => FailureKind.UnknownToken,
            _ when Has("Permission denied") => FailureKind.Denied,
            _ when Has(CertificateFault.CallerRefused) => FailureKind.AgentRefused,
            NoLocalTokens => FailureKind.NoLocalTokens,
            _ when Has(NoLivingServer) => FailureKind.DatacenterFailed,
            _ when Has(NoPath) => FailureKind.UnknownDatacenter,
            _ when Has("leader") => FailureKind.NoLeader,
            _ => FailureKind.Unspecified,
        };
    }
}
