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

/// <summary>What users are promised. It follows from what they have written, and from the main port; not from any plan.</summary>
internal sealed class Promises(Application application, Func<Pod, int> mainPortOf)
{
    /// <summary>True if a program takes the call without the mesh.</summary>
    public static bool Listens(Place place) => place.Pod.BindingOf(place.Port) is Binding.All or Binding.Pod;

    /// <summary>True if the call must not be seen on the network.</summary>
    public static bool NeedsTls(Call call, Place place) => call.Caller.Redirects(call.Dial.Port) && call.Dial.Address != call.Caller.Address
        && place.Pod != call.Caller && place.Pod.Sidecar != Sidecar.None && !place.Pod.ExcludedInbound.Contains(place.Port);

    public Promise Of(Call call, Place place)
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
        Account account = application.AccountOf(target);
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
