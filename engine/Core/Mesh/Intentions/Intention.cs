using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Intentions;

/// <summary>
/// Says whether one service may call another through the mesh. Each intention is one source of a <c>service-intentions</c> entry, shown
/// together with its destination (mesh 2.1).
/// </summary>
/// <remarks>Immutable once it has been read or made.</remarks>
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

    /// <summary>
    /// Set by the servers. It is the time at which the intention was created. Only intentions that were created with the deprecated
    /// <c>POST /v1/connect/intentions</c> have it.
    /// </summary>
    public string CreatedAt { get; internal set; } = "";

    /// <summary>
    /// Set by the servers. It is the time of the intention's last change. Only intentions that were created with the deprecated
    /// <c>POST /v1/connect/intentions</c> have it.
    /// </summary>
    public string UpdatedAt { get; internal set; } = "";

    /// <summary>
    /// Set by the servers. It is the intention's UUID. Only intentions that were created with the deprecated
    /// <c>POST /v1/connect/intentions</c> have it.
    /// </summary>
    [Field("ID")] public string Id { get; internal set; } = "";

    /// <summary>A note for people, of up to 512 characters. It has no effect on traffic.</summary>
    public string Description { get; internal set; } = "";

    /// <summary>Only Consul Enterprise has partitions. Leave it out; answers never have it.</summary>
    public string SourcePartition { get; internal set; } = "";

    /// <summary>Only Consul Enterprise has namespaces. Leave it out; in answers it is always <c>default</c>.</summary>
    [Field("SourceNS", FieldStyle.Shown)] public string SourceNamespace { get; internal set; } = "";

    /// <summary>
    /// The calling service, or <c>*</c> for all. In a write to <c>/v1/connect/intentions/exact</c>, the parameter <c>source</c> takes its
    /// place.
    /// </summary>
    [Field(FieldStyle.Shown)] public string SourceName { get; internal set; } = "";

    /// <summary>Only Consul Enterprise has partitions. Leave it out; answers never have it.</summary>
    public string DestinationPartition { get; internal set; } = "";

    /// <summary>Only Consul Enterprise has namespaces. Leave it out; in answers it is always <c>default</c>.</summary>
    [Field("DestinationNS", FieldStyle.Shown)] public string DestinationNamespace { get; internal set; } = "";

    /// <summary>
    /// The called service, or <c>*</c> for all. In a write to <c>/v1/connect/intentions/exact</c>, the parameter <c>destination</c> takes
    /// its place.
    /// </summary>
    [Field(FieldStyle.Shown)] public string DestinationName { get; internal set; } = "";

    /// <summary>
    /// The peer that the calling service belongs to, if any. The endpoints for intentions refuse to write it: use a
    /// <c>service-intentions</c> entry.
    /// </summary>
    public string SourcePeer { get; internal set; } = "";

    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    public string SourceSamenessGroup { get; internal set; } = "";

    /// <summary>The kind of the source. The only value is <c>consul</c>, a service of the mesh.</summary>
    /// <value>consul</value>
    [Field(FieldStyle.Shown)] public string SourceType { get; internal set; } = "";

    /// <summary>
    /// Whether the source may call the destination: <c>allow</c> or <c>deny</c>. Exactly one of <c>Action</c> and <c>Permissions</c> is
    /// required.
    /// </summary>
    public string Action { get; internal set; } = "";

    /// <summary>
    /// Rules for single HTTP requests: the first that matches decides, and if none does, the default policy decides. The destination must
    /// be a named service with the protocol <c>http</c>, <c>http2</c> or <c>grpc</c>. It cannot be combined with <c>Action</c>.
    /// </summary>
    public IReadOnlyList<IntentionPermission>? Permissions { get; internal set; }

    /// <summary>
    /// The JSON Web Token (JWT) that the destination's <c>service-intentions</c> entry requires of requests. It can be changed only in that
    /// entry.
    /// </summary>
    [Field("JWT")] public IntentionJwt? Jwt { get; internal set; }

    /// <summary>
    /// Your own keys and values. They are those of the destination's <c>service-intentions</c> entry, and can be changed only there. Only
    /// an intention with an <c>ID</c> has its own.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Meta { get; internal set; }

    /// <summary>
    /// Set by the servers. Of the intentions that match a call, the one with the highest precedence decides: 9 if both services are named,
    /// 8 if the source is <c>*</c>, 6 if the destination is <c>*</c>, and 5 if both are.
    /// </summary>
    [Field(FieldStyle.Shown)] public long Precedence { get; internal set; }

    /// <summary>
    /// Set by the servers. It is a digest that changes with the intention's content. Only an intention with an <c>ID</c> has it.
    /// </summary>
    public string Hash { get; private set; } = "";

    /// <summary>Set by the servers. It is the Raft index at which the destination's <c>service-intentions</c> entry was created.</summary>
    /// <remarks>0 unless it was given to <see cref="At"/>.</remarks>
    [Field(FieldStyle.Shown)] public long CreateIndex { get; private set; }

    /// <summary>
    /// Set by the servers. It is the Raft index of the last change to the destination's <c>service-intentions</c> entry, for any of its
    /// sources.
    /// </summary>
    /// <remarks>0 unless it was given to <see cref="At"/>.</remarks>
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
