using Praetor.Api.Proxy.Observing;
using Praetor.Core.Doctor;
using Praetor.Core.Mesh.Supply;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>A proxy that runs, and whose token is refused (mesh 14). Immutable.</summary>
/// <param name="Proxy">Its last report, or an empty one that names it.</param>
/// <param name="Refusal">As its agent tells it. Without that, nothing is known to protect the proxy.</param>
/// <param name="Kind">The finding whose remedy works for this kind of proxy.</param>
internal sealed record RefusedProxy(ProxyReport Proxy, RefusalReport Refusal, SymptomKind Kind)
{
    /// <summary>False if the time is only that of the last sign that the token worked.</summary>
    public bool IsTimeExact { get; init; } = true;

    public bool IsClosed => Refusal.Protection == Protection.Closed;

    /// <summary>Such as <c>since 2027-01-04T16:11:08Z</c>.</summary>
    public string Since => $"since {(IsTimeExact ? "" : "about ")}{ProxyFacts.TimeOf(Refusal.Since)}";

    /// <summary>Follows the name of the proxy.</summary>
    public string Text => $"{Start} {Since}; {Refusal.Effect}";

    /// <summary>A closed sidecar still makes the calls of its own service.</summary>
    public ProxyFault Fault => new(TroubleCause.Token, Text, IsClosed ? Harm.Outage : Harm.Risk)
    {
        IsInbound = IsClosed && Proxy.Kind == Core.State.Catalog.ServiceKinds.ConnectProxy,
    };

    private string Start => this switch
    {
        { IsClosed: true } => $"is closed because {ProxyFacts.TokenRefused}",
        { Proxy: { IsOfEnvoy: true, Facts.IsConnected: false } } or { Proxy.IsOfEnvoy: true, IsTimeExact: false } =>
            $"{ProxyFacts.NotConnected}: {ProxyFacts.TokenRefused}",
        _ => $"is behind: {ProxyFacts.TokenRefused}",
    };

    /// <summary>Sums up proxies that share the same calls: one trouble for the closed ones, and one for the others.</summary>
    /// <param name="refused">Those of them that are refused.</param>
    /// <param name="total">The number of all.</param>
    public static List<Trouble> TroublesOf(IEnumerable<RefusedProxy> refused, int total) =>
    [
        .. from each in refused
           group each by each.IsClosed into same
           let first = same.MinBy(static each => each.Refusal.Since)!
           let affected = same.Count()
           let harm = first.IsClosed && affected < total ? Harm.Partial : first.Fault.Harm
           select new Trouble(first.Proxy, first.Fault, harm, affected, Math.Max(total, affected)),
    ];
}
