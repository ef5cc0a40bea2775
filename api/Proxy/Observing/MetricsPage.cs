using System.Globalization;
using System.Text;
using Praetor.Api.Proxy.Messages;
using Praetor.Api.Proxy.Requests;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Observing;

/// <summary>The metrics of a proxy in the text form of Prometheus (dataplane 3).</summary>
internal static class MetricsPage
{
    public static Answer AnswerTo(RequestHead request, IReadOnlyList<StatGroup> groups)
    {
        if (request.Path is not "/metrics")
            return Answer.NoRoute;
        // The lines of one name must stand together.
        var families = new SortedList<string, StringBuilder>(StringComparer.Ordinal);
        StringBuilder Family(string name, string type) => families.TryGetValue(name, out StringBuilder? known) ? known : families[name] = new StringBuilder($"# TYPE {name} {type}\n");
        foreach (StatGroup group in groups)
        {
            foreach (Stat stat in group.Stats.Where(stat => group is not EntranceStats entrance || !stat.Name.StartsWith(entrance.Hidden, StringComparison.Ordinal)))
                Family(stat.Name, "counter").Append(CultureInfo.InvariantCulture, $"{stat.Name}{{{group.Labels}{stat.Label}}} {stat.Value}\n");
            if (!group.Requests.IsEmpty)
                group.Requests.WriteHistogram(Family(group.Requests.HistogramName, "histogram"), group.Labels);
        }

        return new Answer(200, string.Concat(families.Values), null, "direct_response");
    }
}
