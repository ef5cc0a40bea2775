using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Graph;
using Praetor.Core.State;
using Praetor.Core.State.ConfigEntries;

namespace Praetor.Core.Mesh.Intentions;

/// <summary>Result of an edit.</summary>
/// <param name="Entry">The new version of an entry. Without sources, the entry is to be deleted. Null if there is nothing to write.</param>
/// <param name="Refusal">A text for the client; null if the edit is possible.</param>
public sealed record IntentionEdit(ServiceIntentions? Entry, string? Refusal = null)
{
    /// <summary>Takes the place of <see cref="Entry"/> if one source of a long entry changes. It is validated already. Optional.</summary>
    public SetIntention? Command { get; init; }
}

/// <summary>
/// Makes new versions of entries from changes to single intentions (mesh 2.2). Intentions that the deprecated endpoints create have an id. Those endpoints only edit
/// entries in which all intentions have one.
/// </summary>
public static class IntentionEdits
{
    /// <summary>Begins the refusal of a write by id, where intentions have none.</summary>
    public const string NeedsNames = "cannot use legacy intention API to edit intentions";

    /// <summary>Begins the refusal of a write by names that has metadata of its own.</summary>
    public const string NoMeta = "Meta must not be specified";

    private const int MaxDescription = 512;

    /// <summary>Other datacenters copy an entry with one command. Near that limit it is written whole, which enforces it.</summary>
    private const int MaxEditedBytes = CommandEncoding.MaxBytes - (64 * 1024);

    /// <summary>
    /// Creates or replaces the intention of a source and a destination. All ids and times of this destination are removed (mesh 2.2).
    /// A peer's source of the same name is another service, and stays.
    /// </summary>
    public static IntentionEdit Put(StateRoot root, Intention wanted)
    {
        ServiceIntentions? stored = root.ConfigEntries.Find(ServiceIntentions.Description, wanted.DestinationName);
        if (wanted.Meta is { } meta && !IsSame(meta, stored?.Meta))
            return Refuse(stored is null ? NoMeta : $"{NoMeta}, or should be unchanged during an update.");
        // The tokens are those of all sources, so a single intention cannot change them.
        if (wanted.Jwt is { } jwt && !IsSame(jwt, stored?.Jwt))
            return Refuse("JWT must not be specified, or should be unchanged during an update. Use config entries instead");
        if (stored?.Sources is SourceList { LegacyCount: 0 } && Alone(root, stored, wanted.SourceName, SourceOf(wanted)) is { } alone)
            return alone;
        List<IntentionSource> sources = [.. (stored?.Sources ?? []).Select(WithoutId)];
        Replace(sources, source => source.Name == wanted.SourceName && source.Peer.Length == 0, SourceOf(wanted));
        return Write(stored, wanted.DestinationName, sources);
    }

    /// <summary>Deletes the intention of a source of this cluster.</summary>
    public static IntentionEdit Remove(StateRoot root, string source, string destination) =>
        Remove(root, root.ConfigEntries.Find(ServiceIntentions.Description, destination), source, peer: "");

    /// <summary>Creates an intention with an id, for the deprecated endpoints.</summary>
    public static IntentionEdit Create(StateRoot root, Intention wanted)
    {
        ServiceIntentions? stored = root.ConfigEntries.Find(ServiceIntentions.Description, wanted.DestinationName);
        bool isNew = IntentionMatches.SourceOf(stored, wanted.SourceName) is null;
        return LegacyRefusal(stored)
            ?? (isNew ? Alone(root, stored, wanted.SourceName, LegacySourceOf(wanted)) : null)
            ?? Write(stored, wanted.DestinationName, [.. stored?.Sources ?? [], LegacySourceOf(wanted)]);
    }

    /// <summary>Replaces an intention with an id, for the deprecated endpoints.</summary>
    public static IntentionEdit Update(StateRoot root, Intention wanted)
    {
        if (IntentionMatches.Find(root.ConfigEntries, wanted.Id) is not { } old)
            return Refuse($"Cannot modify non-existent intention: '{wanted.Id}'");
        ServiceIntentions stored = root.ConfigEntries.Find(ServiceIntentions.Description, old.DestinationName)!;
        if (wanted.DestinationName != stored.Name)
            return Refuse("Cannot modify Destination partition/namespace/name for an intention once it exists.");
        if (LegacyRefusal(stored) is { } refusal)
            return refusal;
        IntentionSource updated = LegacySourceOf(wanted);
        updated.LegacyCreateTime = old.CreatedAt;
        if (old.SourceName == updated.Name && old.SourcePeer.Length == 0 && Alone(root, stored, updated.Name, updated) is { } alone)
            return alone;
        List<IntentionSource> sources = [.. stored.Sources!];
        Replace(sources, source => source.LegacyId == wanted.Id, updated);
        return Write(stored, stored.Name, sources);
    }

    /// <summary>Deletes an intention with an id, for the deprecated endpoints.</summary>
    public static IntentionEdit Remove(StateRoot root, string id)
    {
        if (IntentionMatches.Find(root.ConfigEntries, id) is not { } old)
            return Refuse($"Cannot delete non-existent intention: '{id}'");
        ServiceIntentions? stored = root.ConfigEntries.Find(ServiceIntentions.Description, old.DestinationName);
        return LegacyRefusal(stored) ?? Remove(root, stored, old.SourceName, old.SourcePeer);
    }

    /// <summary>Returns all that is wrong with a body for the deprecated endpoints, or null.</summary>
    public static string? LegacyRefusal(Intention wanted)
    {
        var problems = new EntryProblems();
        problems.AddIf(wanted.SourceName.Length == 0, "SourceName must be set");
        problems.AddIf(wanted.DestinationName.Length == 0, "DestinationName must be set");
        ServiceIntentions.ValidateWildcard("SourceName", wanted.SourceName, problems);
        ServiceIntentions.ValidateWildcard("DestinationName", wanted.DestinationName, problems);
        problems.AddIf(wanted.Action is not ("allow" or "deny"), "Action must be set to 'allow' or 'deny'");
        problems.AddIf(wanted.Permissions is not null, "Permissions must not be set when using the legacy APIs");
        problems.AddIf(wanted.SourceType is not ("" or IntentionSource.ConsulType), "SourceType must be set to 'consul'");
        problems.AddIf(wanted.Description.Length > MaxDescription, $"Description exceeds maximum length {MaxDescription}");
        EntryKinds.ValidateMeta(wanted.Meta, problems);
        return problems.Texts.Count == 0 ? null : MultiError.Of(problems.Texts);
    }

    private static IntentionEdit Refuse(string text) => new(null, text);

    private static IntentionEdit? LegacyRefusal(ServiceIntentions? stored) => stored is not null && !HasOnlyIds(stored)
        ? Refuse($"{NeedsNames} with a destination of {GoQuote.Quote(stored.Name)} "
            + "after editing them via a service-intentions config entry")
        : null;

    private static bool HasOnlyIds(ServiceIntentions entry) => entry.Sources is SourceList list
        ? list.LegacyCount == list.Count
        : (entry.Sources ?? []).All(static source => source.LegacyId.Length > 0);

    /// <summary>
    /// Sets or removes one source of this cluster without the rest of its entry. Returns null if the whole entry must be written.
    /// That includes all refusals, whose texts name a position in the entry.
    /// </summary>
    private static IntentionEdit? Alone(StateRoot root, ServiceIntentions? stored, string name, IntentionSource? source)
    {
        if (stored?.Sources is not SourceList { Count: > 1 } list)
            return null;
        byte[] text = [];
        if (source is not null)
        {
            source.Normalize(stored.Name);
            ServiceIntentions part = stored.With([source]);
            var problems = new EntryProblems(compiles: false);
            part.Validate(problems);
            text = SourceList.TextOf(source);
            if (problems.Texts.Count > 0 || problems.HasRegexes || list.DocumentLength + text.Length > MaxEditedBytes
                || EntryGraph.Refusal(root.ConfigEntries, part.Kind, part.Name, part, datacenter: "", root.ConfigEntries.Links) is not null)
                return null;
        }

        return new IntentionEdit(null) { Command = new SetIntention(stored.Name, name, text, root.ConfigEntries.Index) };
    }

    private static void Replace(List<IntentionSource> sources, Predicate<IntentionSource> isReplaced, IntentionSource by)
    {
        int at = sources.FindIndex(isReplaced);
        if (at < 0)
            sources.Add(by);
        else
            sources[at] = by;
    }

    private static IntentionEdit Remove(StateRoot root, ServiceIntentions? stored, string name, string peer)
    {
        if (stored is null || IntentionMatches.SourceOf(stored, name, peer) is null)
            return new IntentionEdit(null);
        return (peer.Length == 0 ? Alone(root, stored, name, null) : null)
            ?? Write(stored, stored.Name, [.. stored.Sources!.Where(source => source.Name != name || source.Peer != peer)]);
    }

    private static IntentionEdit Write(ServiceIntentions? stored, string name, List<IntentionSource> sources)
    {
        ServiceIntentions entry = (stored ?? new ServiceIntentions { Name = name })
            .With(sources.Count == 0 ? null : sources.ConvertAll(static source => source.Copy()));
        entry.Normalize();
        return new IntentionEdit(entry);
    }

    private static IntentionSource SourceOf(Intention wanted) => new()
    {
        Name = wanted.SourceName,
        Action = wanted.Action,
        Permissions = wanted.Permissions,
        Type = wanted.SourceType,
        Description = wanted.Description,
        SamenessGroup = wanted.SourceSamenessGroup,
    };

    /// <summary>Keeps the metadata, for which the entry is refused (mesh 2.2).</summary>
    private static IntentionSource WithoutId(IntentionSource stored)
    {
        IntentionSource source = stored.Copy();
        source.LegacyId = source.LegacyCreateTime = source.LegacyUpdateTime = "";
        return source;
    }

    private static IntentionSource LegacySourceOf(Intention wanted)
    {
        IntentionSource source = SourceOf(wanted);
        source.LegacyId = wanted.Id;
        source.LegacyMeta = wanted.Meta;
        source.LegacyCreateTime = wanted.CreatedAt;
        source.LegacyUpdateTime = wanted.UpdatedAt;
        return source;
    }

    private static bool IsSame(IReadOnlyDictionary<string, string> given, IReadOnlyDictionary<string, string>? stored) =>
        given.Count == (stored?.Count ?? 0) && given.All(pair => stored!.TryGetValue(pair.Key, out string? value) && value == pair.Value);

    private static bool IsSame(IntentionJwt given, IntentionJwt? stored) => TextOf(given) == TextOf(stored ?? new IntentionJwt());

    private static string TextOf(IntentionJwt jwt) => Json.CompactJson.Of(json => IntentionJwt.Fields.Write(json, jwt, FieldStyle.Shown));
}
