using System.Text.Json;
using Praetor.Core.Json;
using Praetor.Runtime.Gossip;

namespace Praetor.Api.Http.Operator;

/// <summary>What an operation on keys did in one pool.</summary>
/// <param name="Datacenter">The datacenter that was asked.</param>
/// <param name="IsWan">The WAN pool.</param>
/// <param name="Report">What its members answered.</param>
internal sealed record KeyringPart(string Datacenter, bool IsWan, KeyRingReport Report)
{
    /// <summary>Stands for a member's name in the messages of a pool that could not be asked.</summary>
    private const string AllMembers = "*";

    private static readonly SortedDictionary<string, int> s_none = [];

    /// <summary>The report of a pool that could not be asked.</summary>
    public static KeyRingReport Nothing { get; } = new(0, s_none, s_none, new SortedDictionary<string, string>());

    /// <summary>What went wrong; null if nothing did.</summary>
    public string? Error { get => field ?? Report.Error; init; }

    /// <summary>Writes the answer to a list (http-core 10.1). Messages are only there if a member failed, which clients get as an error.</summary>
    public void Write(GoJsonWriter json)
    {
        json.BeginObject();
        json.Member("WAN"u8, IsWan);
        json.Member("Datacenter"u8, Datacenter);
        json.Member("Segment"u8, "");
        Map(json, "Keys"u8, Report.Keys, static (json, count) => json.Number(count));
        Map(json, "PrimaryKeys"u8, Report.PrimaryKeys, static (json, count) => json.Number(count));
        json.Member("NumNodes"u8, Report.Members);
        if (Report.Messages.Count > 0)
            Map(json, "Messages"u8, Report.Messages, static (json, text) => json.String(text));
        else if (Error is { } error)
            Map(json, "Messages"u8, new Dictionary<string, string> { [AllMembers] = error }, static (json, text) => json.String(text));
        json.EndObject();
    }

    /// <summary>Reads a list of what <see cref="Write"/> wrote.</summary>
    /// <exception cref="IOException">It is none.</exception>
    public static IReadOnlyList<KeyringPart> Read(ReadOnlyMemory<byte> list)
    {
        try
        {
            using var document = JsonDocument.Parse(list);
            return [.. document.RootElement.EnumerateArray().Select(static part => new KeyringPart(part.GetProperty(nameof(Datacenter)).GetString() ?? "", part.GetProperty("WAN").GetBoolean(), new KeyRingReport(
                part.GetProperty("NumNodes").GetInt32(),
                MapOf(part, "Keys", static count => count.GetInt32()),
                MapOf(part, "PrimaryKeys", static count => count.GetInt32()),
                MapOf(part, "Messages", static text => text.GetString() ?? ""))))];
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw new IOException("the answer is no list of keys", malformed);
        }
    }

    private static SortedDictionary<string, T> MapOf<T>(JsonElement part, string name, Func<JsonElement, T> read)
    {
        var map = new SortedDictionary<string, T>(StringComparer.Ordinal);
        if (part.TryGetProperty(name, out JsonElement given))
        {
            foreach (JsonProperty each in given.EnumerateObject())
                map[each.Name] = read(each.Value);
        }

        return map;
    }

    private static void Map<T>(GoJsonWriter json, ReadOnlySpan<byte> name, IReadOnlyDictionary<string, T> values, Action<GoJsonWriter, T> write)
    {
        json.Name(name);
        json.BeginObject();
        foreach ((string key, T value) in values)
        {
            json.Name(key);
            write(json, value);
        }

        json.EndObject();
    }
}
