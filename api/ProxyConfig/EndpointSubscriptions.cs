using Praetor.Api.MeshTopics;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Supply;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.ProxyConfig;

/// <summary>Subscribes to the endpoint sets of one layout, which the proxies of an agent share. For one caller at a time.</summary>
/// <param name="hub">Runs the subscriptions.</param>
/// <param name="token">Of the proxy. Secret.</param>
/// <param name="wake">Called on any thread when a set has changed.</param>
internal sealed class EndpointSubscriptions(SubscriptionHub hub, string token, Action wake)
{
    /// <summary>One for each cluster. It has no subscriber if its endpoints are a part of the layout.</summary>
    private (string Cluster, Subscriber<EndpointSet>? Set)[] _sets = [];
    private bool _readsCatalog;

    /// <summary>The state of the set that is worst off. It takes one pass, because each proxy asks at each change.</summary>
    public SetState WorstState
    {
        get
        {
            SetState worst = SetState.Viewed;
            foreach ((_, Subscriber<EndpointSet>? set) in _sets)
            {
                if (set?.Latest is not { } state || state is { Failure: null, IsPending: false })
                    continue;
                SetState each = ViewedSet.Of(state).State;
                if (each == SetState.WithoutView)
                    return each;
                if (each == SetState.Awaited)
                    worst = each;
            }

            return worst;
        }
    }

    /// <summary>Subscribes to exactly the sets of a layout, with the permissions that it was read with.</summary>
    public void Subscribe(PlanLayout? layout, Authorizer? permissions)
    {
        var old = _sets;
        bool readsCatalog = permissions?.CatalogReadAll == true;
        _sets = new (string, Subscriber<EndpointSet>?)[layout?.Sets.Count ?? 0];
        for (int i = 0; i < _sets.Length; i++)
        {
            string name = layout!.Sets[i];
            _sets[i].Cluster = layout.Plan!.Clusters[i].Name;
            if (i < old.Length && old[i].Set?.Key == name && readsCatalog == _readsCatalog)
                _sets[i].Set = Interlocked.Exchange(ref old[i].Set, null);
            else if (name.Length > 0)
                _sets[i].Set = hub.Subscribe(ProxyTopics.Endpoints(name, readsCatalog), token, wake);
        }

        _readsCatalog = readsCatalog;
        Array.ForEach(old, static each => each.Set?.Dispose());
    }

    /// <summary>Returns how each set stands, in the order of the clusters.</summary>
    public ViewedSet[] TakeAll() =>
        Array.ConvertAll(_sets, static each => each.Set is null ? new ViewedSet(SetState.InLayout) : ViewedSet.Of(each.Set.Take()));

    /// <summary>Returns the sets whose endpoints have changed since they were last taken. All must have arrived.</summary>
    public List<(string Cluster, EndpointSet Set)> TakeChanged()
    {
        List<(string, EndpointSet)> changed = [];
        foreach ((string cluster, Subscriber<EndpointSet>? set) in _sets)
        {
            if (set is not { HasChanged: true })
                continue;
            EndpointSet? before = ViewedSet.Of(set.Taken).Last;
            if (ViewedSet.Of(set.Take()).Last is { } now && now != before)
                changed.Add((cluster, now));
        }

        return changed;
    }
}
