using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Binding;

/// <summary>The status of API gateways and routes, which only servers set. Stateless.</summary>
public static class EntryStatuses
{
    /// <summary>Gives an entry that a client has written the status of the stored one, which counts until the leader has looked at the change.</summary>
    /// <param name="written">The new entry, which no other thread sees yet.</param>
    /// <param name="stored">The entry that it replaces. Optional.</param>
    public static void Keep(ConfigEntry written, ConfigEntry? stored) => Set(written, Of(stored));

    internal static EntryStatus? Of(ConfigEntry? entry) => entry switch
    {
        ApiGateway gateway => gateway.Status,
        HttpRoute route => route.Status,
        TcpRoute route => route.Status,
        _ => null,
    };

    /// <summary>True if an entry has exactly these conditions, whatever their times.</summary>
    internal static bool Has(ConfigEntry entry, IReadOnlyList<EntryCondition> conditions) =>
        Of(entry)?.Conditions is { } known && known.Count == conditions.Count
        && known.Select((each, i) => IsSame(each, conditions[i])).All(static isSame => isSame);

    /// <summary>Returns a copy of an entry with other conditions. Those that were already there keep their time.</summary>
    internal static ConfigEntry With(ConfigEntry entry, IReadOnlyList<EntryCondition> conditions)
    {
        foreach (EntryCondition condition in conditions)
        {
            if (Of(entry)?.Conditions?.FirstOrDefault(known => IsSame(known, condition)) is { } known)
                condition.LastTransitionTime = known.LastTransitionTime;
        }

        var json = new GoJsonReader(entry.Kind.Encode(entry));
        ConfigEntry copy = EntryKinds.Read(json.ReadAny(), DocumentSource.State, out string refusal) ?? throw new InvalidOperationException(refusal);
        Set(copy, new EntryStatus { Conditions = conditions });
        return copy;
    }

    private static void Set(ConfigEntry entry, EntryStatus? status)
    {
        if (entry is ApiGateway gateway)
            gateway.Status = status;
        else if (entry is HttpRoute http)
            http.Status = status;
        else if (entry is TcpRoute tcp)
            tcp.Status = status;
    }

    private static bool IsSame(EntryCondition one, EntryCondition other) =>
        (one.Type, one.Status, one.Reason, one.Message) == (other.Type, other.Status, other.Reason, other.Message)
        && (one.Resource?.Kind, one.Resource?.Name, one.Resource?.SectionName) == (other.Resource?.Kind, other.Resource?.Name, other.Resource?.SectionName);
}
