using Praetor.Api.Proxy.Observing;
using Praetor.Core.Mesh.Intentions;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>Tells the readers of a service that its calls fail, although they may not read the called one (mesh 14).</summary>
/// <param name="reports">What the caller may see.</param>
/// <param name="otherwise">The decision about calls without a matching intention.</param>
internal sealed class HiddenCalls(VisibleReports reports, IntentionDecision otherwise)
{
    /// <summary>Returns at most one trouble for each service. It has no name, address, error or number of what is called.</summary>
    public IEnumerable<Trouble> Find() => reports.Rights.ServiceReadAll ? []
        : reports.ServicesWith(all => all.Any(proxy => FaultsOf(proxy).Any())).Select(WorstOf).OfType<Trouble>();

    private IEnumerable<ProxyFault> FaultsOf(ProxyReport proxy) => proxy.Facts.Faults
        .Where(fault => fault is { Called.Length: > 0, Harm: > Harm.Risk } && !reports.Rights.ServiceRead(fault.Called))
        .Where(fault => fault.Cause != TroubleCause.Intention || MayRefuse(proxy.Service, fault.Called));

    /// <summary>False if a status 403 can only be the called service's own answer.</summary>
    private bool MayRefuse(string source, string called) => IntentionMatches.Decide(reports.Root.ConfigEntries, source, called, otherwise)
        is { IsAllowed: false } or { Intention: { Permissions: not null } or { Jwt: not null } };

    private Trouble? WorstOf(string service)
    {
        List<ProxyReport> proxies = reports.Of(service);
        if (Trouble.Of(proxies, proxies.Count, "", FaultsOf).MaxBy(static each => (int)each.Harm) is not { } worst)
            return null;
        string text = $"sees {(worst.Fault.Harm == Harm.Outage ? "all" : "some")} calls fail to a service that your token may not read";
        return worst with { Fault = new ProxyFault(TroubleCause.Errors, text, worst.Fault.Harm) };
    }
}
