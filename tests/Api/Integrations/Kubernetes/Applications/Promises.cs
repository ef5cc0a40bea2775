namespace Praetor.Tests.Integrations.Kubernetes.Applications;

/// <summary>What becomes of a call that Kubernetes leads to a place.</summary>
internal enum Promise
{
    Arrives,

    /// <summary>It may arrive or fail. The README lists these cases.</summary>
    Open,

    Denied,

    /// <summary>No program listens there for other pods.</summary>
    Closed,
}

/// <summary>What a call through the mesh must do.</summary>
/// <param name="Places">Where Kubernetes can lead it, with the promise for each.</param>
/// <param name="ReachesAll">True if calls must spread over all places at which they are to arrive.</param>
/// <param name="MayFail">True if one of the choices of Kubernetes need not arrive.</param>
/// <param name="HasAffinity">True if all calls must go the same way.</param>
/// <param name="IsWithinAccount">True for a call to the address of another pod of the caller's account.</param>
internal sealed record Expectation(Dictionary<Place, Promise> Places, bool ReachesAll, bool MayFail, bool HasAffinity, bool IsWithinAccount)
{
    public IEnumerable<Place> Due => Places.Keys.Where(place => ReachesAll && Places[place] == Promise.Arrives);
}

/// <summary>What users are promised. It follows from what they have written, and from the main port; not from any plan.</summary>
internal sealed class Promises(PlainCluster cluster, Func<Pod, int> mainPortOf)
{
    /// <summary>True if a program takes the call without the mesh.</summary>
    public static bool Listens(Place place) => place.Pod.BindingOf(place.Port) is Binding.All or Binding.Pod;

    /// <summary>True if the call must not be seen on the network.</summary>
    public static bool NeedsTls(Call call, Place place) => call.Caller.Redirects(call.Dial.Port) && call.Dial.Address != call.Caller.Address
        && place.Pod != call.Caller && place.Pod.Sidecar != Sidecar.None && !place.Pod.ExcludedInbound.Contains(place.Port);

    public Expectation Of(Call call)
    {
        Front? front = cluster.FrontAt(call.Dial);
        bool ignoresHints = front is { PrefersSameNode: true } && call.Caller.Redirects(call.Dial.Port) && MayBeMixed(front);
        List<Place?> reach = cluster.Reach(call.Caller, call.Dial, ignoresHints);
        Dictionary<Place, Promise> places = reach.OfType<Place>().Distinct().ToDictionary(static at => at, at => Of(call, at));
        bool hasAffinity = front?.HasAffinity == true;
        bool mayFail = reach.Contains(null) || places.Values.Any(static promise => promise != Promise.Arrives);
        bool isWithinAccount = cluster.Application.Running
            .Any(pod => pod.Address == call.Dial.Address && pod.Key != call.Caller.Key && pod.Identity == call.Caller.Identity);
        return new(places, ReachesAll: !hasAffinity && !ignoresHints, mayFail, hasAffinity, isWithinAccount);
    }

    private bool MayBeMixed(Front front) =>
        cluster.Application.Pods.Exists(pod => front.Selects(pod) && !Array.TrueForAll(Drawing.PodPorts, pod.Guards));

    private Promise Of(Call call, Place place)
    {
        bool isMain = place.Pod.Sidecar != Sidecar.None && place.Port == mainPortOf(place.Pod);
        Promise promise = ByRights(call, place, isMain);
        if (Listens(place))
            return promise;
        if (!isMain || place.Pod.BindingOf(place.Port) is null)
            return Promise.Closed;
        return promise == Promise.Denied ? promise : Promise.Open;
    }

    private Promise ByRights(Call call, Place place, bool isMain)
    {
        Pod target = place.Pod;
        if (target.Sidecar == Sidecar.None || call.Dial.Address == call.Caller.Address)
            return Promise.Arrives;
        Account account = cluster.Application.AccountOf(target);
        if (!call.Caller.Redirects(call.Dial.Port))
            return !target.Guards(place.Port) || account.IsPermissive ? Promise.Arrives : Promise.Denied;
        Grant grant = account.GrantOf(call.Caller);
        bool isGuarded = call.Path == Call.GuardedPath;
        if (target.ExcludedInbound.Contains(place.Port))
            return grant == Grant.ByPath && isMain && isGuarded ? Promise.Open : Promise.Arrives;
        if (grant == Grant.Allow || (grant == Grant.ByPath && isMain && !isGuarded))
            return Promise.Arrives;
        return target == call.Caller ? Promise.Open : Promise.Denied;
    }
}
