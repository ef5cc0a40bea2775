using Praetor.Api.Http.Mesh;
using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>The <see cref="Symptom"/>s that the leader sees in the reports of proxies (mesh 14). For one answer.</summary>
/// <param name="reports">All of them, whatever the caller may see.</param>
/// <param name="rights">Of the caller.</param>
internal sealed class ProxySymptoms(VisibleReports reports, Authorizer rights)
{
    private const string Hidden = "service:read and node:read show which";

    /// <summary>Returns the critical ones first, since an answer is cut.</summary>
    public IEnumerable<Symptom> All() => Refused()
        .Concat(reports.With(static facts => facts.HasClosedListener).Take(Thresholds.NamedNodes)
            .Select(each => Of(each, $"of {GoQuote.Quote(each.Service)}", SymptomKind.ClosedListener)))
        .Concat(reports.With(static facts => facts.LacksAuthorizer)
            .Select(each => Of(each, ProxyFacts.WithoutAuthorizer, SymptomKind.MissingAuthorizer)))
        .Concat(Ending().Take(Thresholds.NamedNodes))
        .Concat(reports.ServicesWithEnvoys().Order(StringComparer.Ordinal).SelectMany(Outdated))
        .Concat(new PinnedEnvoys(reports).Outdated().Select(each => Of(each, "trusts a former root", SymptomKind.PinnedRoot)));

    private IEnumerable<Symptom> Refused()
    {
        IEnumerable<RefusedProxy> all = reports.Tokens.Services().SelectMany(service => reports.Tokens.RefusedOf(service).Values);
        foreach (RefusedProxy each in all.Take(Thresholds.NamedNodes))
        {
            string service = GoQuote.Quote(each.Proxy.Service);
            yield return Of(each.Proxy, $"of {service}, {each.Since}; {each.Refusal.Effect}", each.Kind);
        }
    }

    /// <summary>The proxies of a service often share a token, so only the first to end is named.</summary>
    private IEnumerable<Symptom> Ending() =>
        from each in reports.Tokens.Ending()
        orderby each.End, each.Proxy.Node, each.Proxy.Id
        group each by each.Proxy.Service into same
        let first = same.First()
        let more = same.Count() > 1 ? $", and {same.Count() - 1} more of that service" : ""
        let text = $"{GoQuote.Quote(first.Proxy.Id)} of {GoQuote.Quote(same.Key)}, at {ProxyFacts.TimeOf(first.End)}{more}"
        select new Symptom(SymptomKind.EndingProxyToken, first.Proxy.Node, MayRead(same.Key, first.Proxy.Node) ? text : Hidden);

    private IEnumerable<Symptom> Outdated(string service)
    {
        bool IsOnlyOutdated(ProxyReport envoy) => envoy.IsOfEnvoy && !reports.Tokens.RefusedOf(service).ContainsKey(envoy.Name);
        IEnumerable<Symptom> lost = reports.Disconnected(service).Where(each => IsOnlyOutdated(each.Proxy))
            .Select(each => Of(each.Proxy, each.Fault.Text, SymptomKind.OutdatedEnvoy));
        return lost.Concat(reports.Of(service).Where(each => each.Facts.Lag.Length > 0 && IsOnlyOutdated(each))
            .Select(each => Of(each, each.Facts.Lag + each.Facts.Behind, SymptomKind.OutdatedEnvoy)));
    }

    private Symptom Of(ProxyReport proxy, string text, SymptomKind kind) =>
        new(kind, proxy.Node, MayRead(proxy.Service, proxy.Node) ? $"{GoQuote.Quote(proxy.Id)} {text}" : Hidden);

    private bool MayRead(string service, string node) => rights.ServiceRead(service) && rights.NodeRead(node);
}
