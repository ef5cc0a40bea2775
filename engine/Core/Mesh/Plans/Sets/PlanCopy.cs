using Praetor.Core.Json;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Plans.Sets;

/// <summary>The plan at a proxy, kept current by <see cref="PlanChanges"/>. Unchanged parts are reused. Not thread-safe.</summary>
public sealed class PlanCopy
{
    private ProxyPlan? _plan;

    /// <summary>The version to ask changes for; empty if the whole plan is needed.</summary>
    public string Version { get; private set; } = "";

    /// <summary>Applies an answer, and returns the plan. Servers of older releases answer with a whole plan.</summary>
    /// <exception cref="GoJsonException">The answer is damaged, or is for another version. <see cref="Version"/> is then empty.</exception>
    public ProxyPlan Apply(ReadOnlySpan<byte> json)
    {
        (string held, Version) = (Version, "");
        var answer = new DocumentPart(new GoJsonReader(json).ReadAny(), new DocumentReader(DocumentSource.State));
        if (!answer.Has("Version"))
            return _plan = PlanReader.Read(answer);
        ProxyPlan? before = held.Length > 0 ? _plan : null;
        ProxyPlan layout = answer.One("Plan", PlanReader.Read) ?? before ?? throw Refusal("the plan is missing");
        var sets = new Dictionary<string, IReadOnlyList<PlanEndpoint>>(StringComparer.Ordinal);
        if (answer.Has("Base"))
        {
            if (before is null || answer.Text("Base") != held)
                throw Refusal("they are for another version");
            foreach (PlanCluster cluster in before.Clusters)
                sets[cluster.Name] = cluster.Endpoints;
        }

        foreach (DocumentPart set in answer.Items("EndpointSets", static set => set))
        {
            string name = set.Text("Name");
            sets[name] = EndpointSet.Of(Edited(sets.GetValueOrDefault(name) ?? [], set.Items("Edits", static edit => edit)));
        }

        string version = answer.Text("Version");
        if (answer.Reader.Problems.Count > 0)
            throw Refusal(string.Join(", ", answer.Reader.Problems));
        Version = version;
        return _plan = layout with { Clusters = [.. layout.Clusters.Select(each => With(each, sets.GetValueOrDefault(each.Name) ?? []))] };
    }

    private static PlanCluster With(PlanCluster cluster, IReadOnlyList<PlanEndpoint> endpoints) =>
        ReferenceEquals(cluster.Endpoints, endpoints) ? cluster : cluster with { Endpoints = endpoints };

    private static List<PlanEndpoint> Edited(IReadOnlyList<PlanEndpoint> before, DocumentPart[] edits)
    {
        var after = new List<PlanEndpoint>(before.Count);
        int next = 0;
        foreach (DocumentPart edit in edits)
        {
            (long at, long removed) = (edit.Number("At"), edit.Number("Remove"));
            if (at < next || at > before.Count || removed < 0 || removed > before.Count - at)
                throw Refusal("an edit is outside its endpoint set");
            after.AddRange(before.Skip(next).Take((int)at - next));
            after.AddRange(edit.Items("Add", PlanJson.ReadPlanEndpoint));
            next = (int)(at + removed);
        }

        after.AddRange(before.Skip(next));
        return after;
    }

    private static GoJsonException Refusal(string reason) => new($"cannot apply the changes of a plan: {reason}");
}
