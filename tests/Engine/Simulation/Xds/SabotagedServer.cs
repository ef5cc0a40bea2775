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
        Write(Stream.Configure([.. all.Select(resource => Falsified(resource.Encode()))]));
    }

    public void Change(ModelResource endpoints)
    {
        if (sabotage != XdsSabotage.ChangeDropped)
            Write(Stream.Change(endpoints.Encode()));
    }

    public void Receive(DeltaRequest request)
    {
        XdsType type = XdsTypes.Of(request.TypeUrl)!.Value;
        bool isBehindClusters = (sabotage, type)
            is (XdsSabotage.EndpointsBehindClusters, XdsType.Endpoints) or (XdsSabotage.SecretsBehindClusters, XdsType.Secret);
        if (isBehindClusters && _unanswered.Contains(XdsType.Cluster))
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

    private XdsResource Falsified(XdsResource resource) => sabotage == XdsSabotage.None ? resource
        : new(resource.Type, resource.Name, resource.Bytes, sabotage == XdsSabotage.ChildrenNotResent ? [] : resource.Children)
        {
            Members = sabotage == XdsSabotage.AggregateWithMembers ? [] : resource.Members,
            Clusters = sabotage == XdsSabotage.ClustersOfDrainsRemoved ? [] : resource.Clusters,
            Rules = sabotage == XdsSabotage.DenyBehindClusters ? 0 : resource.Rules,
            Wrapped = resource.Wrapped,
        };

    private void Write(XdsStep step)
    {
        foreach (XdsResponse response in step.Responses)
        {
            bool hides = (sabotage, response.Type)
                is (XdsSabotage.AbsenceUntold, XdsType.Endpoints) or (XdsSabotage.AbsenceOfSecretsUntold, XdsType.Secret);
            Outbox.Enqueue(hides ? response with { Removed = [] } : response);
            bool isAlone = _unanswered.Add(response.Type) || IsNotAwaited(response);
            Assert.True(isAlone || response.Resources is [{ Rules: not 0 }, ..], "two unanswered responses of one type");
        }

        foreach (XdsResponse response in step.Responses.Where(IsNotAwaited))
            Write(Stream.Receive(new(response.Type.Url()) { Nonce = response.Nonce }));
    }

    private bool IsNotAwaited(XdsResponse response) =>
        (sabotage, response.Type) is (XdsSabotage.ClustersNotAwaited, XdsType.Cluster) or (XdsSabotage.RoutesNotAwaited, XdsType.Route);
}
