using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Intentions;

/// <summary>
/// Whether one service may call another: a source of a <see cref="ServiceIntentions"/> entry together with its destination, in the form that clients see (mesh 2.1).
/// Immutable once it has been read or made.
/// </summary>
public sealed partial class Intention : IDocument
{
    /// <summary>The only namespace.</summary>
    public const string DefaultNamespace = "default";

    /// <summary>The fields that filters can select (http-core 4.4).</summary>
    public static SelectorSchema<Intention> Selectors { get; } = new SelectorSchema<Intention>()
        .String("ID", static i => i.Id)
        .String("Description", static i => i.Description)
        .String("SourcePeer", static i => i.SourcePeer)
        .String("SourceSamenessGroup", static i => i.SourceSamenessGroup)
        .String("SourcePartition", static i => i.SourcePartition)
        .String("SourceNS", static i => i.SourceNamespace)
        .String("SourceName", static i => i.SourceName)
        .String("DestinationPartition", static i => i.DestinationPartition)
        .String("DestinationNS", static i => i.DestinationNamespace)
        .String("DestinationName", static i => i.DestinationName)
        .String("SourceType", static i => i.SourceType)
        .String("Action", static i => i.Action)
        .StringMap("Meta", static i => i.Meta)
        .Int("Precedence", static i => i.Precedence);

    /// <summary>Time from the deprecated endpoints; empty otherwise.</summary>
    public string CreatedAt { get; internal set; } = "";

    /// <summary>Time from the deprecated endpoints; empty otherwise.</summary>
    public string UpdatedAt { get; internal set; } = "";

    /// <summary>UUID from the deprecated endpoints; empty otherwise.</summary>
    [Field("ID")] public string Id { get; internal set; } = "";

    /// <summary>Description. Optional.</summary>
    public string Description { get; internal set; } = "";

    /// <summary>Empty, except in requests.</summary>
    public string SourcePartition { get; internal set; } = "";

    /// <summary>Always <see cref="DefaultNamespace"/>, except in requests.</summary>
    [Field("SourceNS", FieldStyle.Shown)] public string SourceNamespace { get; internal set; } = "";

    /// <summary>The calling service, or <c>*</c> for all.</summary>
    [Field(FieldStyle.Shown)] public string SourceName { get; internal set; } = "";

    /// <summary>Empty, except in requests.</summary>
    public string DestinationPartition { get; internal set; } = "";

    /// <summary>Always <see cref="DefaultNamespace"/>, except in requests.</summary>
    [Field("DestinationNS", FieldStyle.Shown)] public string DestinationNamespace { get; internal set; } = "";

    /// <summary>The called service, or <c>*</c> for all.</summary>
    [Field(FieldStyle.Shown)] public string DestinationName { get; internal set; } = "";

    /// <summary>The peer that the caller belongs to; empty for this cluster.</summary>
    public string SourcePeer { get; internal set; } = "";

    /// <summary>Empty, except in requests.</summary>
    public string SourceSamenessGroup { get; internal set; } = "";

    /// <summary>The only type is <see cref="IntentionSource.ConsulType"/>.</summary>
    [Field(FieldStyle.Shown)] public string SourceType { get; internal set; } = "";

    /// <summary>allow or deny; empty with <see cref="Permissions"/>.</summary>
    public string Action { get; internal set; } = "";

    /// <summary>Rules for single requests, tried in order; null if it decides about connections.</summary>
    public IReadOnlyList<IntentionPermission>? Permissions { get; internal set; }

    /// <summary>Tokens that all requests need. Optional.</summary>
    [Field("JWT")] public IntentionJwt? Jwt { get; internal set; }

    /// <summary>The client's own pairs; null if there are none.</summary>
    public IReadOnlyDictionary<string, string>? Meta { get; internal set; }

    /// <summary>See <see cref="ServiceIntentions.PrecedenceOf"/>.</summary>
    [Field(FieldStyle.Shown)] public long Precedence { get; internal set; }

    /// <summary>Changes with the content. Only intentions with an <see cref="Id"/> have one.</summary>
    public string Hash { get; private set; } = "";

    /// <summary>Index of the entry's creation; 0 unless it was given to <see cref="At"/>.</summary>
    [Field(FieldStyle.Shown)] public long CreateIndex { get; private set; }

    /// <summary>Index of the entry's last change; 0 unless it was given to <see cref="At"/>.</summary>
    [Field(FieldStyle.Shown)] public long ModifyIndex { get; private set; }

    /// <summary>True if the action is to allow. False for intentions with <see cref="Permissions"/>.</summary>
    public bool Allows => Action == "allow";

    /// <summary>Its own <see cref="Jwt"/>, and those of its permissions.</summary>
    public IEnumerable<IntentionJwt?> AllJwts => (Permissions ?? []).Select(static permission => permission.Jwt).Prepend(Jwt);

    /// <summary>Returns the intention of one source.</summary>
    public static Intention Of(ServiceIntentions entry, IntentionSource source)
    {
        bool isLegacy = source.LegacyId.Length > 0;
        var intention = new Intention
        {
            Id = source.LegacyId,
            Description = source.Description,
            SourceNamespace = DefaultNamespace,
            SourceName = source.Name,
            SourcePeer = source.Peer,
            SourceType = source.Type,
            DestinationNamespace = DefaultNamespace,
            DestinationName = entry.Name,
            Action = source.Action,
            Permissions = source.Permissions,
            Jwt = entry.Jwt,
            Meta = isLegacy ? source.LegacyMeta : entry.Meta,
            Precedence = source.Precedence,
            CreatedAt = source.LegacyCreateTime,
            UpdatedAt = source.LegacyUpdateTime,
        };
        if (isLegacy)
            intention.Hash = Convert.ToBase64String(Blake2b.Hash256(CompactJson.BytesOf(intention.Write)));
        return intention;
    }

    /// <summary>Reads an intention from a document. Problems are reported to the reader.</summary>
    /// <param name="document">The document, as <see cref="GoJsonReader.ReadAny"/> gives it.</param>
    /// <param name="reader">Collects the problems.</param>
    public static Intention Read(object? document, DocumentReader reader) => Fields.Read(document, "", reader)!;

    /// <summary>Reads the value of one name in an answer of <c>/v1/connect/intentions/match</c>.</summary>
    public static IReadOnlyList<Intention> ReadAll(object? documents)
    {
        var reader = new DocumentReader(DocumentSource.State);
        return [.. Documents.Items(documents).Select(document => Read(document, reader))];
    }

    /// <summary>Writes the intention as an object.</summary>
    public void Write(GoJsonWriter json) => Fields.Write(json, this, FieldStyle.Shown);

    /// <summary>Returns the intention with the indexes of its entry.</summary>
    public Intention At(long createIndex, long modifyIndex)
    {
        var indexed = (Intention)MemberwiseClone();
        (indexed.CreateIndex, indexed.ModifyIndex) = (createIndex, modifyIndex);
        return indexed;
    }

    /// <summary>Returns the intention between other services, without an id.</summary>
    public Intention Named(string source, string destination)
    {
        var named = (Intention)MemberwiseClone();
        (named.SourceName, named.DestinationName, named.Id) = (source, destination, "");
        return named;
    }

    /// <summary>Returns the intention with an id and the time of a write.</summary>
    public Intention Identified(string id, string time)
    {
        var identified = (Intention)MemberwiseClone();
        (identified.Id, identified.CreatedAt, identified.UpdatedAt) = (id, time, time);
        return identified;
    }

    /// <summary>The form of reasons and logs: <c>default/web => default/db (Precedence: 9, Action: ALLOW)</c>.</summary>
    public override string ToString()
    {
        string id = Id.Length > 0 ? $"ID: {Id}, " : "";
        string effect = Permissions is { } permissions ? $"Permissions: {permissions.Count}" : $"Action: {Action.ToUpperInvariant()}";
        return $"{DefaultNamespace}/{SourceName} => {DefaultNamespace}/{DestinationName} ({id}Precedence: {Precedence}, {effect})";
    }
}
