using System.Globalization;
using System.Text;
using Praetor.Api.Proxy.Messages;
using Praetor.Api.Proxy.Requests;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Observing;

/// <summary>The metrics of a proxy in the text forms of Prometheus (dataplane 3) and of Envoy.</summary>
internal static class MetricsPage
{
    /// <summary>Chooses a metric by its name in Envoy's form, and by its count.</summary>
    public delegate bool Choice(string name, long count);

    public static Answer AnswerTo(RequestHead request, IReadOnlyList<StatGroup> groups) =>
        request.Path is "/metrics" ? Answer.Page(200, ForPrometheus(groups, static (_, _) => true)) : Answer.NoRoute;

    public static string ForPrometheus(IReadOnlyList<StatGroup> groups, Choice isWanted)
    {
        // The lines of one name must stand together.
        var families = new SortedList<string, StringBuilder>(StringComparer.Ordinal);
        StringBuilder Family(string name, string type) => families.TryGetValue(name, out StringBuilder? known) ? known : families[name] = new StringBuilder($"# TYPE {name} {type}\n");
        foreach (StatGroup group in groups)
        {
            foreach (Stat stat in group.Stats.Where(stat => isWanted(stat.NameIn(group.Scope), stat.Value)))
                Family(stat.Name, "counter").Append(CultureInfo.InvariantCulture, $"{stat.Name}{{{group.Labels}{stat.Label}}} {stat.Value}\n");
            if (group.Requests is { Completed: > 0 } times && isWanted(Stat.NameIn(group.Scope, times.HistogramName), times.Completed))
                times.WriteHistogram(Family(times.HistogramName, "histogram"), group.Labels);
        }

        return string.Concat(families.Values);
    }

    /// <summary>Returns the counters, one <c>name: value</c> a line.</summary>
    public static string AsText(IReadOnlyList<StatGroup> groups, Choice isWanted) => string.Concat(groups
        .SelectMany(group => group.Stats.Where(stat => isWanted(stat.NameIn(group.Scope), stat.Value))
            .Select(stat => string.Create(CultureInfo.InvariantCulture, $"{stat.NameIn(group.Scope)}: {stat.Value}\n")))
        .Order(StringComparer.Ordinal));
}
