namespace Praetor.Core.Fairness;

/// <summary>Kinds of requests. A slowed client has a queue and a share for each: no kind waits behind another, and none is unlimited.</summary>
public enum Lane
{
    /// <summary>All other requests.</summary>
    Ordinary,

    /// <summary>Blocking queries. Thousands of them may arrive together after a change.</summary>
    Blocking,

    /// <summary>Session renewals, updates of checks, and what an operator needs during a flood.</summary>
    Urgent,

    /// <summary>Small writes that may renew a lease. Any write can claim that, so they stay apart from <see cref="Urgent"/>.</summary>
    Lease,
}
