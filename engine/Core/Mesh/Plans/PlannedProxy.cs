using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Plans;

/// <summary>
/// A plan with what it was made from: its layout, which is all but the endpoints, and one endpoint set for each cluster.
/// Each is made again only if its own answers change. Thread-safe.
/// </summary>
public sealed class PlannedProxy
{
    private readonly PlanRequest _request;

    // The answers about config entries come last, so that a changed instance does not have to look at them.
    private readonly PlanAnswer[] _answers;
    private readonly int _firstAboutEntries;

    // Clusters with the same source have the same part.
    private readonly int[] _partOfCluster;
    private PlanPart[] _parts;
    private volatile object _entries;
    private string? _layoutHash;
    private string? _contentHash;
    private ProxyPlan? _plan;

    internal PlannedProxy(StateRoot root, PlanRequest request, ProxyPlan? plan, PlanAnswer[] answers)
    {
        (_request, _answers, _entries, Service) = (request, answers, root.ConfigEntries.Version, plan?.Service);
        for (int i = 0; i < answers.Length; i++)
        {
            if (answers[i].Read is EntriesRead)
                continue;
            (answers[_firstAboutEntries], answers[i]) = (answers[i], answers[_firstAboutEntries]);
            _firstAboutEntries++;
        }

        IReadOnlyList<PlanCluster> clusters = plan?.Clusters ?? [];
        var parts = new List<PlanPart>(clusters.Count);
        var bySource = new Dictionary<EndpointSource, int>();
        _partOfCluster = new int[clusters.Count];
        for (int i = 0; i < clusters.Count; i++)
        {
            EndpointSource? source = clusters[i].Source;
            if (source is not null && bySource.TryGetValue(source, out _partOfCluster[i]))
                continue;
            _partOfCluster[i] = parts.Count;
            parts.Add(source is null ? new PlanPart(EndpointSet.Of(clusters[i].Endpoints)) : PlanPart.Of(source, root));
            if (source is not null)
                bySource.Add(source, _partOfCluster[i]);
        }

        _parts = [.. parts];
        ClusterNames = [.. clusters.Select(static cluster => cluster.Name)];
        Layout = plan is null ? null
            : plan with { Clusters = [.. clusters.Select(static each => each with { Endpoints = [], Source = null })] };
    }

    /// <summary>The service that the proxy stands for, or the name of a gateway. Null if no proxy is registered under this id.</summary>
    public string? Service { get; }

    /// <summary>The plan without endpoints; null if there is no proxy, or after <see cref="WithoutPlan"/>.</summary>
    public ProxyPlan? Layout { get; private set; }

    /// <summary>The whole plan; null if <see cref="Layout"/> is.</summary>
    public ProxyPlan? Plan => _plan ??= Layout is null ? null
        : Layout with { Clusters = [.. Layout.Clusters.Select((cluster, i) => cluster with { Endpoints = SetAt(i) })] };

    /// <summary>Changes with the content of the plan, and is equal on all servers. Null if there is no proxy.</summary>
    public string? ContentHash => _contentHash ??= Service is null ? null : LayoutHash + PlanJson.HashOf(json =>
    {
        json.BeginArray();
        foreach (int part in _partOfCluster)
            json.String(_parts[part].Set.Hash);
        json.EndArray();
    });

    /// <summary>Changes of these topics may change the plan. Each is there once.</summary>
    public IReadOnlySet<WatchTopic> Topics => PlanAnswer.TopicsOf([.. _answers, .. _parts.SelectMany(static part => part.Answers)]);

    /// <summary>The same object for as long as <see cref="Topics"/> are certainly the same.</summary>
    public object TopicsVersion { get; private set; } = new();

    /// <summary>Number of questions that the plan was made from.</summary>
    public int AnswerCount => _answers.Length + _parts.Sum(static part => part.Answers.Length);

    /// <summary>Number of endpoints in all sets.</summary>
    public int EndpointCount => _parts.Sum(static part => part.Set.Count);

    /// <summary>Sorted.</summary>
    internal string[] ClusterNames { get; }

    private string LayoutHash => _layoutHash ??= PlanJson.HashOf(json => PlanJson.Write(json, Layout!));

    /// <summary>Wraps a finished plan, for <see cref="PlanChanges"/>.</summary>
    public static PlannedProxy Of(ProxyPlan plan) => new(StateRoot.Empty, new(plan.Node, plan.Id, plan.Datacenter, false), plan, []);

    /// <summary>True if a plan with this <see cref="ContentHash"/> differs at most in its endpoints.</summary>
    public bool HasLayoutOf(string contentHash) => Service is not null && contentHash.StartsWith(LayoutHash, StringComparison.Ordinal);

    /// <summary>Returns an object that needs less memory while a client waits for a change.</summary>
    public PlannedProxy WithoutPlan()
    {
        if (Layout is null)
            return this;
        _ = LayoutHash;
        var light = (PlannedProxy)MemberwiseClone();
        (light.Layout, light._plan) = (null, null);
        return light;
    }

    /// <summary>Index of the last change of anything that the plan was made from.</summary>
    public long IndexOf(StateRoot root)
    {
        long index = PlanAnswer.IndexOf(_answers, root);
        foreach (PlanPart part in _parts)
            index = Math.Max(index, PlanAnswer.IndexOf(part.Answers, root));
        return index;
    }

    /// <summary>Returns the plan for another state: this object if everything that it was made from is the same.</summary>
    public PlannedProxy At(StateRoot root)
    {
        // Most changes are those of instances.
        bool hasSameEntries = ReferenceEquals(root.ConfigEntries.Version, _entries);
        if (!PlanAnswer.Hold(hasSameEntries ? _answers.AsSpan(0, _firstAboutEntries) : _answers, root, hasSameEntries))
            return ProxyPlanner.Make(root, _request);
        PlannedProxy next = this;
        for (int i = 0; i < _parts.Length; i++)
        {
            PlanPart part = _parts[i].At(root, hasSameEntries);
            if (part == _parts[i])
                continue;
            if (next == this)
            {
                next = (PlannedProxy)MemberwiseClone();
                (next._parts, next._plan, next._contentHash) = ([.. _parts], null, null);
            }

            next._parts[i] = part;
            if (!part.HasTopicsOf(_parts[i]))
                next.TopicsVersion = new object();
        }

        next._entries = root.ConfigEntries.Version;
        return next;
    }

    internal EndpointSet SetAt(int cluster) => _parts[_partOfCluster[cluster]].Set;

    /// <summary>Returns the endpoints of a cluster; null if there is none of this name.</summary>
    internal EndpointSet? SetOf(string cluster, int likelyAt) =>
        likelyAt < ClusterNames.Length && ClusterNames[likelyAt] == cluster ? SetAt(likelyAt)
        : Array.BinarySearch(ClusterNames, cluster, StringComparer.Ordinal) is >= 0 and int at ? SetAt(at)
        : null;
}
