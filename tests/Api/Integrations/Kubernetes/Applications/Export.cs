using Praetor.Api.Integrations.Kubernetes;

namespace Praetor.Tests.Integrations.Kubernetes.Applications;

/// <summary>The steps of a seed as JSON, for tests/Kubernetes/generated.py and for people.</summary>
internal static class Export
{
    public static string Of(int seed, SyncRules rules)
    {
        var mesh = new SyncedMesh(seed, rules);
        return Manifests.Json(new { seed, nodes = Application.Nodes, steps = new History(seed).Steps().Select(step => Of(step, mesh)) });
    }

    private static object Of(Step step, SyncedMesh mesh)
    {
        Application application = step.Application;
        var cluster = new PlainCluster(application);
        mesh.Follow(cluster, step.HasNewWriter);
        var promises = new Promises(application, mesh.MainPortOf);
        return new
        {
            description = step.Description,
            pods = application.Running.Select(static pod => Manifests.Of(pod, isAdmitted: false)),
            services = application.Fronts.Select(Manifests.Of),
            slices = from front in application.Fronts
                     where front.OwnSlice is not null
                     select Manifests.Of(front, front.OwnSlice!),
            entries = application.Accounts.SelectMany(Manifests.Of),
            calls = Judge.CallsIn(cluster).Select(call => Of(call, cluster, promises)).ToList(),
        };
    }

    private static object Of(Call call, PlainCluster cluster, Promises promises)
    {
        List<Place?> places = cluster.Reach(call.Caller, call.Dial);
        return new
        {
            caller = call.Caller.Name,
            address = call.Dial.Address,
            port = call.Dial.Port,
            path = call.Path,
            hasAffinity = cluster.FrontAt(call.Dial)?.HasAffinity == true,
            isWithinAccount = Judge.IsWithinAccount(call, places),
            choices = places.Count,
            plain = places.Select(static place => place is { } at && Promises.Listens(at) ? $"{at}" : "fails").Distinct(),
            promises = places.OfType<Place>().Distinct().ToDictionary(static at => $"{at}", at => $"{promises.Of(call, at)}"),
        };
    }
}
