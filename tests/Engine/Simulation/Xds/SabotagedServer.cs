using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>The server's end of one stream. A sabotage falsifies what goes into the product's code or comes out of it.</summary>
internal sealed class SabotagedServer(XdsSabotage sabotage)
{
    private readonly HashSet<XdsType> _unanswered = [];
    private readonly Queue<DeltaRequest> _postponed = [];

    public DeltaStream Stream { get; } = new();

    public Queue<XdsResponse> Outbox { get; } = [];

    public bool IsConfigured { get; private set; }

    public void Configure(IEnumerable<ModelResource> all)
    {
        IsConfigured = true;
        Write(Stream.Configure([.. all.Select(resource => resource.Encode(sabotage != XdsSabotage.ChildrenNotResent))]));
    }

    public void Change(ModelResource endpoints)
    {
        if (sabotage != XdsSabotage.ChangeDropped)
            Write(Stream.Change(endpoints.Encode()));
    }

    public void Receive(DeltaRequest request)
    {
        XdsType type = XdsTypes.Of(request.TypeUrl)!.Value;
        if (sabotage == XdsSabotage.EndpointsBehindClusters && type == XdsType.Endpoints && _unanswered.Contains(XdsType.Cluster))
        {
            _postponed.Enqueue(request);
            return;
        }

        if (request.Nonce.Length > 0)
            _unanswered.Remove(type);
        Write(Stream.Receive(sabotage switch
        {
            XdsSabotage.RefusalIgnored => request with { Error = null },
            XdsSabotage.InitialVersionsIgnored => request with { InitialVersions = new Dictionary<string, string>() },
            _ => request,
        }));
        if (sabotage == XdsSabotage.RefusalRetriedAtOnce && request.Error is not null)
            Write(Stream.Retry());
        while (!_unanswered.Contains(XdsType.Cluster) && _postponed.TryDequeue(out DeltaRequest? postponed))
            Receive(postponed);
    }

    private void Write(XdsStep step)
    {
        foreach (XdsResponse response in step.Responses)
        {
            bool hides = sabotage == XdsSabotage.AbsenceUntold && response.Type == XdsType.Endpoints;
            Outbox.Enqueue(hides ? response with { Removed = [] } : response);
            Assert.True(_unanswered.Add(response.Type) || IsNotAwaited(response), "two unanswered responses of one type");
        }

        foreach (XdsResponse response in step.Responses.Where(IsNotAwaited))
            Write(Stream.Receive(new(response.Type.Url()) { Nonce = response.Nonce }));
    }

    private bool IsNotAwaited(XdsResponse response) =>
        (sabotage, response.Type) is (XdsSabotage.ClustersNotAwaited, XdsType.Cluster) or (XdsSabotage.RoutesNotAwaited, XdsType.Route);
}
