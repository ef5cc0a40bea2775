using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans.Envoy;

/// <summary>Collects the <see cref="PlanEnvoy"/> of one plan while the other planners work. Use once.</summary>
internal sealed class EnvoyPlanner(PlanBuilder builder, Authorizer rights)
{
    private readonly SortedDictionary<string, PlanUpstream> _upstreams = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, PlanCalled> _called = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, PlanCertificateFiles> _files = new(StringComparer.Ordinal);
    private readonly List<PlanRedirected> _redirected = [];

    /// <summary>Notes an upstream with a listener. Its chain is null if it has none.</summary>
    public void AddUpstream(PlanListener listener, CallSettings settings, DiscoveryChain? chain)
    {
        PlanEntrance entrance = listener.Entrances[0];
        string cluster = chain is { IsDefault: false } ? "" : entrance.Hosts?[0].Routes[0].Shares[0].Cluster ?? entrance.Cluster;
        _upstreams.TryAdd(listener.Name, new PlanUpstream(listener.Name, cluster, TextOf(settings.Config)));
    }

    /// <summary>Notes an upstream of a transparent proxy.</summary>
    public void AddRedirected(string address, string upstream) => _redirected.Add(new(address, upstream));

    /// <summary>Notes a service with the clusters that lead to it.</summary>
    public void AddCalled(string service, IReadOnlyList<string> clusters, IReadOnlyList<EnvoyExtensionSettings>? extensions = null)
    {
        if (clusters.Count == 0)
            return;
        EnvoyExtension[] applied = [.. CentralConfig.ExtensionsOf(extensions).Where(UnsupportedExtensions.IsForCallers)];
        if (applied.Length > 0 && (!builder.MayRead(service) || IsLeftToGateways(service)))
            applied = [];
        _called.TryAdd($"{service} {clusters[0]}", new PlanCalled(service, [.. clusters.Distinct(StringComparer.Ordinal)], applied));
    }

    /// <summary>Notes where a certificate is, if the caller may read its entry.</summary>
    public void AddCertificate(EntryReference reference)
    {
        if (reference.Kind != FileSystemCertificate.Description.Name)
            return;
        string name = $"{reference.Kind}/{reference.Name}";
        if (EntryAccess.MissingRead(rights, reference.Kind, reference.Name) is { } missing)
            builder.Add(new ProxyProblem(
                $"the certificate {GoQuote.Quote(name)} cannot be used: the proxy's token lacks permission {missing}")
            { IsOfToken = true });
        else if (builder.Find(FileSystemCertificate.Description, reference.Name) is { } entry)
            _files[name] = new PlanCertificateFiles(name, entry.Certificate, entry.PrivateKey);
    }

    public PlanEnvoy Build(CentralConfig central) => new()
    {
        ConfigJson = TextOf(central.Config),
        Upstreams = [.. _upstreams.Values],
        // A registration may repeat what the entries say.
        Extensions = [.. central.AllExtensions.Distinct()],
        Called = [.. _called.Values],
        Redirected = _redirected,
        CertificateFiles = [.. _files.Values],
        ValidatesClusters = builder.Mesh?.ValidateClusters == true,
    };

    private bool IsLeftToGateways(string service) =>
        builder.Registration!.Kind != ServiceKinds.TerminatingGateway && new GatewayEndpoints(service).Find(builder).Count > 0;

    private static string TextOf(SortedList<string, object?> config) => CompactJson.Of(json => json.Any(config));
}
