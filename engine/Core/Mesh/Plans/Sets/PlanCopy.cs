using Praetor.Core.Json;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Plans.Sets;

/// <summary>The plan at a proxy, kept current by <see cref="PlanChanges"/>. Unchanged parts are reused. Not thread-safe.</summary>
public sealed class PlanCopy
{
    private ProxyPlan? _plan;

    /// <summary>The version to ask changes for; empty if the whole plan is needed.</summary>
    public string Version { get; private set; } = "";

    /// <summary>Applies an answer, and returns the plan.</summary>
    /// <exception cref="GoJsonException">The answer is damaged, or is for another version. <see cref="Version"/> is then empty.</exception>
    public ProxyPlan Apply(ReadOnlySpan<byte> json)
    {
        (string held, Version) = (Version, "");
        var changes = new ReceivedChanges(json);
        DocumentPart answer = changes.Head;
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

        foreach ((string name, List<SetEdit> edits) in changes.Sets)
            sets[name] = Edited(EndpointSet.Of(sets.GetValueOrDefault(name) ?? []), edits);
        string version = answer.Text("Version");
        if (answer.Reader.Problems.Count > 0)
            throw Refusal(string.Join(", ", answer.Reader.Problems));
        Version = version;
        return _plan = layout with { Clusters = [.. layout.Clusters.Select(each => With(each, sets.GetValueOrDefault(each.Name) ?? []))] };
    }

    private static PlanCluster With(PlanCluster cluster, IReadOnlyList<PlanEndpoint> endpoints) =>
        ReferenceEquals(cluster.Endpoints, endpoints) ? cluster : cluster with { Endpoints = endpoints };

    private static EndpointSet Edited(EndpointSet before, List<SetEdit> edits)
    {
        long next = 0;
        foreach (SetEdit edit in edits)
        {
            if (edit.At < next || edit.At > before.Count || edit.Removed < 0 || edit.Removed > before.Count - edit.At)
                throw Refusal("an edit is outside its endpoint set");
            next = edit.At + edit.Removed;
        }

        return before.With(edits);
    }

    private static GoJsonException Refusal(string reason) => new($"cannot apply the changes of a plan: {reason}");
}
