using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// The routes that the catalog should have, those that it has, and their differences (kubernetes 6.4). A change costs the routes of its
/// owner, which is a pod, a Service or a node. Pure, not thread-safe.
/// </summary>
/// <param name="owner">Marks the instances as those of this sync.</param>
internal sealed class RouteBook(string owner)
{
    private readonly Dictionary<string, string[]> _byOwner = [];

    /// <summary>How many owners want each route.</summary>
    private readonly Dictionary<string, int> _wanted = [];
    private readonly HashSet<string> _held = [], _missing = [], _surplus = [];

    /// <summary>True from a refusal to the next change. No differences are offered meanwhile.</summary>
    public bool IsRefused { get; set; }

    /// <summary>Replaces the routes of an owner.</summary>
    public void Want(string key, IEnumerable<string> routes)
    {
        string[] now = [.. routes];
        _byOwner.Remove(key, out string[]? before);
        if (now.Length > 0)
            _byOwner[key] = now;
        foreach (string route in now)
            Count(route, 1);
        foreach (string route in before ?? [])
            Count(route, -1);
    }

    /// <summary>Takes all routes that the catalog has.</summary>
    public void Hold(IEnumerable<string> routes)
    {
        _held.Clear();
        _held.UnionWith(routes);
        _missing.Clear();
        _surplus.Clear();
        foreach (string route in _held.Concat(_wanted.Keys))
            Compare(route);
    }

    /// <summary>
    /// Returns some differences. Callers follow routes only while <see cref="RouteTexts.Complete"/> is there, so that is written last and
    /// deleted first. Otherwise, a new route is written before the one that it replaces is deleted.
    /// </summary>
    public List<SyncChange> Next(int most)
    {
        if (IsRefused)
            return [];
        if (_surplus.Contains(RouteTexts.Complete))
            return [Change(SyncStep.Delete, RouteTexts.Complete)];
        IEnumerable<string> missing = _missing.Where(route => route != RouteTexts.Complete || _missing.Count == 1);
        return [.. missing.Select(route => Change(SyncStep.Set, route)).Concat(_surplus.Select(Deletion)).Take(most)];
    }

    public void Written(SyncChange change)
    {
        string route = change.Instance.Service.Id;
        if (change.Step == SyncStep.Delete)
            _held.Remove(route);
        else
            _held.Add(route);
        Compare(route);
    }

    private SyncChange Deletion(string route) => Change(SyncStep.Delete, route);

    private SyncChange Change(SyncStep step, string route) =>
        new(step, new(new ServiceRecord { Id = route, Name = RouteTexts.Service, Meta = SyncedInstance.MetaOf(owner) }));

    private void Count(string route, int more)
    {
        int before = _wanted.GetValueOrDefault(route);
        if (before + more == 0)
            _wanted.Remove(route);
        else
            _wanted[route] = before + more;
        if (before == 0 || before + more == 0)
            Compare(route);
    }

    private void Compare(string route)
    {
        _missing.Remove(route);
        _surplus.Remove(route);
        bool isWanted = _wanted.ContainsKey(route);
        if (isWanted == _held.Contains(route))
            return;
        (isWanted ? _missing : _surplus).Add(route);
        IsRefused = false;
    }
}
