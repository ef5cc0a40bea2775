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
        var promises = new Promises(cluster, mesh.MainPortOf);
        return new
        {
            description = step.Description,
            pods = application.Running.Select(static pod => Manifests.Of(pod, isAdmitted: false)),
            services = application.Fronts.Select(Manifests.Of),
            slices = from front in application.Fronts
                     where front.OwnSlice is not null
                     select Manifests.Of(front, front.OwnSlice!),
            entries = application.Accounts.SelectMany(Manifests.Of),
            calls = Judge.CallsIn(cluster).Select(call => Of(call, cluster, promises.Of(call))).ToList(),
        };
    }

    private static object Of(Call call, PlainCluster cluster, Expectation expected)
    {
        List<Place?> places = cluster.Reach(call.Caller, call.Dial);
        return new
        {
            caller = call.Caller.Name,
            address = call.Dial.Address,
            port = call.Dial.Port,
            path = call.Path,
            choices = Math.Max(places.Count, expected.Places.Count),
            plain = places.Select(static place => place is { } at && Promises.Listens(at) ? $"{at}" : "fails").Distinct(),
            promises = expected.Places.ToDictionary(static each => $"{each.Key}", static each => $"{each.Value}"),
            due = expected.Due.Select(static place => $"{place}"),
            mayFail = expected.MayFail,
            hasAffinity = expected.HasAffinity,
            isWithinAccount = expected.IsWithinAccount,
        };
    }
}
