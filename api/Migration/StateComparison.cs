using System.Text.Json.Nodes;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Autopilot;
using Praetor.Core.State.Kv;

namespace Praetor.Api.Migration;

/// <summary>An object that two states do not have alike.</summary>
/// <param name="Before">Null if it is added.</param>
/// <param name="After">Null if it is removed.</param>
/// <param name="Fields">Names of the fields that differ, if it is changed.</param>
internal sealed record Difference(StateObject? Before, StateObject? After, IReadOnlyList<string> Fields)
{
    /// <summary>Its last version.</summary>
    public StateObject Subject => After ?? Before!;

    public string Kind => Subject.Kind;

    /// <summary>Counts differences, for people.</summary>
    public static string Summary(IReadOnlyList<Difference> all) =>
        $"{all.Count(static each => each.Before is null)} added, {all.Count(static each => each.Fields.Count > 0)} changed, {all.Count(static each => each.After is null)} removed";

    /// <summary>True if it is changed in no other fields than these.</summary>
    public bool IsOnlyIn(params IReadOnlyList<string> fields) => Fields.Count > 0 && Fields.All(fields.Contains);

    /// <summary>One line, with names only: any value may be a secret.</summary>
    public override string ToString() =>
        $"{(Before is null ? '+' : After is null ? '-' : '~')} {Kind} {GoQuote.Name(Subject.Name)}{(Fields.Count > 0 ? $" ({string.Join(", ", Fields)})" : "")}";
}

/// <summary>Compares the content of two states, whatever their indexes are. Pure.</summary>
internal static class StateComparison
{
    /// <summary>Returns keys first. Of the other objects, the removed ones come last. Omits tokens and policies by id.</summary>
    public static List<Difference> Between(
        LoadedState before, LoadedState after, HashSet<string>? omitted = null, AutopilotConfig? autopilotAfter = null)
    {
        var found = new List<Difference>();
        CompareKeys(before, after, found);
        Dictionary<string, StateObject> unmatched = ByIdentity(before.Root, omitted);
        StateRoot wanted = after.Root with { Autopilot = autopilotAfter ?? after.Root.Autopilot };
        foreach ((string identity, StateObject next) in ByIdentity(wanted, omitted))
        {
            unmatched.Remove(identity, out StateObject? old);
            Compare(old, next, found);
        }

        foreach (StateObject old in unmatched.Values)
            Compare(old, null, found);
        return found;
    }

    /// <summary>The state ignores the case of all names but those of keys.</summary>
    private static Dictionary<string, StateObject> ByIdentity(StateRoot root, HashSet<string>? omitted)
    {
        var objects = new Dictionary<string, StateObject>(StringComparer.Ordinal);
        foreach (StateObject each in StateObjects.Of(root))
        {
            if (each.Kind is ObjectKind.Token or ObjectKind.Policy && omitted?.Contains(each.Id) == true)
                continue;
            // Binding rules may be equal in all but their ids.
            string identity = $"{each.Kind}\0{each.Node}\0{each.Identity}".ToLowerInvariant();
            while (!objects.TryAdd(identity, each))
                identity += '\0';
        }

        return objects;
    }

    /// <summary>Keys may be millions, so this walks both sorted tables and writes no JSON for equal ones.</summary>
    private static void CompareKeys(LoadedState before, LoadedState after, List<Difference> found)
    {
        before.Root.Kv.Pair(after.Root.Kv, (key, old, next) =>
        {
            if (old is null || next is null || !AreEqual(old, next))
                Compare(old is null ? null : StateObjects.OfKey(before, key, old), next is null ? null : StateObjects.OfKey(after, key, next), found);
        });

        bool AreEqual(KvEntry first, KvEntry second) =>
            first with { Version = second.Version, CreateIndex = second.CreateIndex, ModifyIndex = second.ModifyIndex, Writer = second.Writer } == second
            && before.ValueOf(first).Span.SequenceEqual(after.ValueOf(second).Span);
    }

    private static void Compare(StateObject? before, StateObject? after, List<Difference> found)
    {
        if (before is null || after is null)
        {
            found.Add(new Difference(before, after, []));
            return;
        }

        (JsonObject old, JsonObject next) = (before.Fields(), after.Fields());
        var fields = new List<string>();
        foreach ((string name, JsonNode? value) in next)
        {
            if (!JsonNode.DeepEquals(old[name], value))
                fields.Add(name);
            old.Remove(name);
        }

        foreach ((string name, _) in old)
            fields.Add(name);
        if (fields.Count > 0)
            found.Add(new Difference(before, after, fields));
    }
}
