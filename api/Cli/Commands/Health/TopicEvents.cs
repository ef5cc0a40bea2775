using System.Text;
using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Health;

/// <summary>The first event of each topic of the stream behind the web UI (ui 2.1).</summary>
internal sealed class TopicEvents
{
    private const string Cluster = "cluster";

    private readonly List<JsonMember> _events = [];

    private TopicEvents(byte[] body)
    {
        string topic = "";
        foreach (string line in Encoding.UTF8.GetString(body).Split('\n'))
        {
            if (line.Split(": ", 2) is ["event", string name])
            {
                topic = name;
            }
            else if (line.StartsWith("data: ", StringComparison.Ordinal))
            {
                using var data = JsonDocument.Parse(line.AsMemory("data: ".Length));
                _events.Add(new JsonMember(topic, data.RootElement.Clone()));
            }
        }
    }

    public bool HasLeader => EventOf(Cluster).Field("value").Text("leader").Length > 0;

    /// <summary>True if the token may read every service and node.</summary>
    public bool SeesAll => EventOf(Cluster).Field("value").Text("seesAll") == "true";

    /// <summary>The request for these topics and that of the cluster.</summary>
    public static ApiQuery Query(string[] names, bool isStale)
    {
        ApiQuery query = new ApiQuery("/v1/internal/ui/live").WithFlag("once").WithFlag("stale", isStale).With("topic", Cluster);
        foreach (string name in names)
            query.With("topic", name);
        return query;
    }

    /// <summary>Returns null unless all topics are there: a stream that ended early must not look like good health.</summary>
    public static TopicEvents? Read(byte[] body, string[] names)
    {
        try
        {
            var topics = new TopicEvents(body);
            return topics.Has(Cluster) && Array.TrueForAll(names, topics.Has) ? topics : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public List<TopicRow> RowsOf(string topic)
    {
        List<string> columns = [.. EventOf(topic).Strings("cols")];
        var rows = new List<TopicRow>();
        foreach (JsonElement cells in EventOf(topic).Field("rows").Elements())
            rows.Add(new TopicRow(columns, cells));
        return rows;
    }

    private bool Has(string topic) => EventOf(topic).ValueKind == JsonValueKind.Object;

    private JsonElement EventOf(string topic) => _events.Find(each => each.Name == topic)?.Value ?? default;
}
