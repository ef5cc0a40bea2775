namespace Praetor.Core.Doctor;

/// <summary>An agent of the datacenter as the asked one sees it: through gossip, and by what it has answered. Immutable.</summary>
/// <param name="Name">Node name.</param>
/// <param name="Id">Node id.</param>
public sealed record SeenAgent(string Name, string Id)
{
    /// <summary>It is a server.</summary>
    public bool IsServer { get; init; }

    /// <summary>host:port of a server's RPC port.</summary>
    public string Address { get; init; } = "";

    /// <summary>Gossip has declared it failed.</summary>
    public bool HasFailed { get; init; }

    /// <summary>It is a server of another cluster.</summary>
    public bool IsForeign { get; init; }

    /// <summary>The caller may not know its name.</summary>
    public bool IsHidden { get; init; }

    /// <summary>Its release of Praetor.</summary>
    public string Release { get; init; } = "";

    /// <summary>It has ACLs enabled.</summary>
    public bool HasAcls { get; init; }

    /// <summary>What its clock is ahead of those of the servers, as it tells in gossip; 0 if it tells nothing.</summary>
    public long SkewMs { get; init; }

    /// <summary>Its bootstrap_expect.</summary>
    public int Expect { get; init; }

    /// <summary>Its gossip port, if that was tried and took no TCP connection; otherwise 0.</summary>
    public int ClosedPort { get; init; }

    /// <summary>Why a server gave no answer; empty if it gave one.</summary>
    public string Silence { get; init; } = "";

    /// <summary>Why a new connection to a server that has answered is refused; empty if it is not.</summary>
    public string RefusedHandshake { get; init; } = "";

    /// <summary>A server's answer.</summary>
    public ServerReport? Report { get; init; }

    /// <summary>Known of the asked agent, and of servers that have accepted the token.</summary>
    public AgentFacts? Facts { get; init; }

    /// <summary>The asked agent's clock before <see cref="Facts"/> were made.</summary>
    public DateTimeOffset Asked { get; init; }

    /// <summary>Its clock after that.</summary>
    public DateTimeOffset Answered { get; init; }

    internal bool HasAnswered => Report is not null;
}
