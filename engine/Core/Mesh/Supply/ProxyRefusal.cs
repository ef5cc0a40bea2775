namespace Praetor.Core.Mesh.Supply;

/// <summary>What the last request for the plan of a proxy has shown.</summary>
public enum SupplyAnswer
{
    /// <summary>The proxy has a plan that a server has just given to its token.</summary>
    Supplied,

    /// <summary>No server has judged the request. A denial by a down policy is no more than this.</summary>
    Away,

    /// <summary>There is no such proxy.</summary>
    Deregistered,

    /// <summary>A server has said that its token is unknown, or may not act for it.</summary>
    Refused,
}

/// <summary>How the intentions of a refused proxy compare with those that its agent reads. The names are sent, and must stay.</summary>
public enum AccessVerdict
{
    /// <summary>They cannot be compared: the proxy's version is unknown, or the agent cannot read them.</summary>
    Unknown,

    /// <summary>The present ones admit all that the proxy admits.</summary>
    Admits,

    /// <summary>The present ones may deny a call that it admits.</summary>
    MayDeny,
}

/// <summary>What protects the services behind a proxy whose token is refused. The names are sent to other agents, and must stay.</summary>
public enum Protection
{
    /// <summary>Nothing: no deny can arrive, and it serves on.</summary>
    None,

    /// <summary>It has no intentions, because its callees judge.</summary>
    Callees,

    /// <summary>It gets each change of its intentions, read with another token.</summary>
    Followed,

    /// <summary>It serves on, and its agent closes it at a deny.</summary>
    Watched,

    /// <summary>That has happened. It admits nobody until its token works again.</summary>
    Closed,
}

/// <summary>
/// Decides what becomes of a proxy whose token is refused (dataplane 11.5). It has no timer: a token often returns, and a proxy
/// cannot replace it, so closing after a grace would turn harmless events into outages. Not thread-safe.
/// </summary>
public sealed class ProxyRefusal
{
    /// <summary>When the refusal began; null while there is none.</summary>
    public DateTimeOffset? Since { get; private set; }

    public bool IsRefused => Since is not null;

    /// <summary>Counts only during a refusal.</summary>
    public Protection Protection { get; private set; }

    public bool IsClosed => Protection == Protection.Closed;

    /// <summary>Returns what follows from a verdict for a proxy that is still open.</summary>
    public static Protection After(AccessVerdict verdict) => verdict switch
    {
        AccessVerdict.MayDeny => Protection.Closed,
        AccessVerdict.Admits => Protection.Watched,
        _ => Protection.None,
    };

    /// <summary>Takes an answer. Only a plan ends a refusal: an outage does not show that the token works.</summary>
    public void Hear(SupplyAnswer answer, DateTimeOffset now)
    {
        if (answer == SupplyAnswer.Refused)
        {
            Since ??= now;
        }
        else if (answer == SupplyAnswer.Supplied)
        {
            Since = null;
            Protection = Protection.None;
        }
    }

    /// <summary>Takes a verdict about a proxy that can be sent no intentions. An Envoy cannot get back what was closed.</summary>
    public void Judge(AccessVerdict verdict) => Protect(After(verdict));

    /// <summary>Takes note of what protects it now.</summary>
    public void Protect(Protection protection)
    {
        if (IsRefused && !IsClosed)
            Protection = protection;
    }
}
