using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Reads;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;

namespace Praetor.Api.Http.Catalog;

/// <summary>The instances that a client asks for.</summary>
internal enum InstanceSource
{
    /// <summary>Those of the service itself.</summary>
    Service,

    /// <summary>Those that accept calls to the service in the mesh.</summary>
    Endpoints,

    /// <summary>Those of ingress gateways that lead to the service.</summary>
    Ingress,
}

/// <summary>
/// The instances of one service name, its endpoints in the mesh, or ingress gateways that lead to it. Index and waiters are those of
/// the service alone, and what is rendered is kept with its roster.
/// </summary>
internal sealed class InstancesQuery(string service, InstanceForm form, InstanceSelection selection, string shareKey) : CatalogList
{
    private static readonly ServiceView s_none = new(0, 0, []);

    /// <summary>The query of an endpoint, with the order, addresses and settings that the request asks for.</summary>
    public InstancesQuery(string service, InstanceForm form, InstanceSelection selection, string endpoint, ApiRequest request)
        : this(service, form, selection, ShareKeys.Of(endpoint, request.Query)) =>
        (IsMerged, Near, IsForWan) = (CentralConfigRead.IsWanted(request.Query), NearOrder.Read(request), WanAddresses.AreWanted(request));

    /// <summary>The order of the rows; null for that of the catalog. An order depends on coordinates, so such an answer is never shared.</summary>
    private NearOrder? Near { get; }

    /// <summary>True to show WAN addresses. Such an answer is never shared.</summary>
    private bool IsForWan { get; }

    /// <summary>The instances that the client asks for.</summary>
    public required InstanceSource Source { get; init; }

    /// <summary>True to show the settings of config entries, too. Such an answer is never shared.</summary>
    private bool IsMerged { get; }

    /// <summary>Whether checks are shown (health) or not (catalog). Without them a change of a check does not wake the watcher.</summary>
    public required bool WithChecks { get; init; }

    public override WatchTopic Topic => WatchTopic.Named((Source == InstanceSource.Service, WithChecks) switch
    {
        (true, true) => WatchKind.Service,
        (true, false) => WatchKind.ServiceWithoutChecks,
        (false, true) => WatchKind.Endpoints,
        (false, false) => WatchKind.EndpointsWithoutChecks,
    }, service);

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root)
    {
        IReadOnlyList<WatchTopic> topics = Source == InstanceSource.Service ? [] : InMesh(root).Topics(root, service, Source == InstanceSource.Ingress, WithChecks);
        return IsMerged ? [.. topics, .. CentralConfigRead.Topics] : topics;
    }

    public override bool Cacheable => true;

    public override string ShareKey => shareKey;

    public override bool IsQuick(StateRoot root) =>
        Source == InstanceSource.Service || !MeshView.MayHaveGateways(root, service, Source == InstanceSource.Ingress);

    public override long IndexOf(StateRoot root)
    {
        long merged = IsMerged ? CentralConfigRead.IndexOf(root) : 0;
        if (Source == InstanceSource.Service)
            return Math.Max(IndexOf(root.Catalog.Service(service)), merged);
        MeshView found = InMesh(root);
        return Math.Max(Math.Max(IndexOf(found.View), found.LinksIndex), merged);
    }

    /// <summary>A gateway of other services does not end a wait.</summary>
    public override object? ContentOf(StateRoot root)
    {
        if (Source == InstanceSource.Service || IsMerged)
            return null;
        MeshView found = InMesh(root);
        return (IndexOf(found.View), string.Join('/', found.Gateways));
    }

    /// <summary>An event loop finds nothing while the roster would take long. It then leaves the request to the pool.</summary>
    public override DerivedAnswers? Shared(StateRoot root)
    {
        if (Near is not null || IsMerged || IsForWan)
            return null;
        ServiceView view = ViewOf(root);
        return (view.IsQuick || EventLoop.Current is null) && view.Count > 0 ? view.Derived : null;
    }

    public override long PassBytes(StateRoot root) => Near is null ? 0 : (long)NearOrder.RowBytes * ViewOf(root).Count;

    public override RowList Rows(StateRoot root)
    {
        InstanceList list = Instances(root);
        return list.RowsOf(Near?.Apply(root, list.All(), static row => row.View.NodeOf(row.Entry).Name) ?? list.All(), instance =>
        {
            ServiceInstance shown = IsMerged ? instance with { Service = CentralConfigRead.Merge(root, instance.Service) } : instance;
            return IsForWan ? WanAddresses.Of(shown) : shown;
        });
    }

    internal override InstanceList Instances(StateRoot root) =>
        new([ViewOf(root)], selection.Candidates, selection.Keeps, form, WithChecks);

    private long IndexOf(ServiceView view) => WithChecks ? view.Index : view.IndexWithoutChecks;

    private MeshView InMesh(StateRoot root) => root.ComputedMesh is { } computed ? computed.Found
        : Source == InstanceSource.Ingress ? MeshView.Ingress(root, service) : MeshView.Endpoints(root, service);

    /// <summary>The endpoints of a service that the caller may not read are not reported as hidden (acl 7).</summary>
    private ServiceView ViewOf(StateRoot root) =>
        Source == InstanceSource.Service ? root.Catalog.Service(service)
        : root.Viewer?.Rights.ServiceRead(service) == false ? s_none
        : InMesh(root).View;
}
