namespace Praetor.Tests.Integrations.Kubernetes.Applications;

/// <summary>An application after a change.</summary>
internal sealed record Step(string Description, Application Application)
{
    /// <summary>The pod that has come, gone or changed its state, if that is all. Optional.</summary>
    public Pod? Moved { get; init; }

    /// <summary>True if another writer of the sync takes over, which has not seen the earlier steps.</summary>
    public bool HasNewWriter { get; init; }
}

/// <summary>Draws an application and its changes.</summary>
internal sealed class History(int seed)
{
    private const int Changes = 12, MostPods = 9, MostFronts = 5;

    private readonly Drawing _draw = new(new Random(seed));

    public IEnumerable<Step> Steps()
    {
        Func<Application, Step?>[] kinds =
        [
            PodComes, PodComes, PodGoes, PodGoes, PodTurns, PodTurns, PodTerminates, PodIsReplaced, PodChangesSides, PodIsRelabelled,
            FrontComes, FrontGoes, FrontIsReplaced, FrontSelectsOthers, FrontChangesOptions, EntriesChange,
            static same => new Step("nothing changes", same) { HasNewWriter = true },
        ];
        var step = new Step("the application starts", _draw.NewApplication());
        yield return step;
        for (int made = 0; made < Changes;)
        {
            if (_draw.Any(kinds)(step.Application) is not { } next)
                continue;
            step = _draw.Chance(8) ? next with { HasNewWriter = true } : next;
            made++;
            yield return step;
        }
    }

    private static Application With(Application application, Pod pod) =>
        application with { Pods = application.Pods.RemoveAll(other => other.Key == pod.Key).Add(pod) };

    private static Application With(Application application, Front front) =>
        application with { Fronts = application.Fronts.RemoveAll(other => other.Key == front.Key).Add(front) };

    private static Application Without(Application application, Pod pod) => application with { Pods = application.Pods.Remove(pod) };

    private static Step Moving(Application application, Pod pod, string deed) =>
        new($"{pod.Name} {deed}", With(application, pod)) { Moved = pod };

    private Step? PodComes(Application now) => now.Pods.Count < MostPods ? Moving(now, _draw.NewPod(now), "comes") : null;

    private Step? PodGoes(Application now)
    {
        Pod pod = now.Pods.Find(static each => each.IsTerminating) ?? _draw.Any(now.Pods);
        return now.Pods.Count > 2 ? new($"{pod.Name} goes", Without(now, pod)) { Moved = pod } : null;
    }

    private Step? PodTurns(Application now) => _draw.Any(now.Pods) switch
    {
        { Address: "" } pod => Moving(now, pod with { Address = _draw.FreeAddress(now) }, "gets its address"),
        { Probe: Probe.None } => null,
        var pod => Moving(now, pod with { IsReady = !pod.IsReady }, pod.IsReady ? "fails its probe" : "passes its probe"),
    };

    private Step? PodTerminates(Application now) => _draw.Any(now.Pods) is { IsTerminating: false, Address.Length: > 0 } pod
        ? Moving(now, pod with { IsTerminating = true }, "terminates")
        : null;

    /// <summary>The new one often has the address of the old one.</summary>
    private Step PodIsReplaced(Application now)
    {
        Pod old = _draw.Any(now.Pods);
        Application rest = Without(now, old);
        Pod pod = _draw.Chance(40) ? _draw.Started(rest, old) : _draw.NewPod(rest);
        return new($"{pod.Name} replaces {old.Name}", With(rest, pod));
    }

    private Step PodChangesSides(Application now)
    {
        Pod old = _draw.Any(now.Pods);
        Sidecar sidecar = old.Sidecar == Sidecar.Transparent ? _draw.Any(Sidecar.None, Sidecar.None, Sidecar.Direct) : Sidecar.Transparent;
        Pod pod = _draw.Started(Without(now, old), _draw.WithSidecar(old, sidecar));
        return new($"{pod.Name} starts again with the sidecar {sidecar}", With(now, pod));
    }

    private Step PodIsRelabelled(Application now)
    {
        Pod pod = _draw.Any(now.Pods);
        return new($"{pod.Name} gets other labels", With(now, pod with { Labels = _draw.Labels() }));
    }

    private Step? FrontComes(Application now)
    {
        Front front = _draw.NewFront(now);
        return now.Fronts.Count < MostFronts ? new($"{front.Name} comes", With(now, front)) : null;
    }

    private Step? FrontGoes(Application now)
    {
        Front front = _draw.Any(now.Fronts);
        return now.Fronts.Count > 1 ? new($"{front.Name} goes", now with { Fronts = now.Fronts.Remove(front) }) : null;
    }

    private Step FrontIsReplaced(Application now)
    {
        Front old = _draw.Any(now.Fronts);
        Application rest = now with { Fronts = now.Fronts.Remove(old) };
        Front front = _draw.Chance(60) ? _draw.NewFront(rest, old.Namespace, old.Name) : _draw.NewFront(rest);
        return new($"{front.Name} replaces {old.Name}", With(rest, front));
    }

    private Step FrontSelectsOthers(Application now)
    {
        Front old = _draw.Any(now.Fronts);
        Front front = old.OwnSlice is null ? old with { Selector = _draw.Selector(now, old.Namespace) } : _draw.WithOwnSlice(old);
        return new($"{front.Name} selects others", With(now, front));
    }

    private Step FrontChangesOptions(Application now)
    {
        Front front = _draw.WithOptions(_draw.Any(now.Fronts));
        return new($"{front.Name} gets other options", With(now, front));
    }

    private Step EntriesChange(Application now)
    {
        Account old = now.AccountOf(_draw.Any(now.Pods));
        return new($"{old.Identity} gets other entries", now with { Accounts = now.Accounts.Replace(old, _draw.NewAccount(old.Identity)) });
    }
}
