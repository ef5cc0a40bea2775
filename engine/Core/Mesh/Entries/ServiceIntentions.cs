using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>
/// Says which services may call a service through the mesh, and optionally which HTTP requests they may send. The entry has the name of the
/// called service, or <c>*</c> for all services. If no intention matches a call, the default policy decides: the agent setting
/// <c>default_intention_policy</c>, or else <c>acl.default_policy</c> (mesh 4.8).
/// </summary>
public sealed partial class ServiceIntentions() : ConfigEntry(Description), IDocument
{
    /// <summary>Any service.</summary>
    public const string Wildcard = "*";

    /// <summary>The kind.</summary>
    public static readonly EntryKind<ServiceIntentions> Description = new("service-intentions", EntryRights.Intentions, Fields);

    /// <summary>
    /// The callers, each with what it may do. At least one is required, and none may be listed twice. Their order does not matter: a named
    /// caller always takes precedence over <c>*</c>.
    /// </summary>
    /// <remarks>Stored by descending precedence.</remarks>
    [Field(FieldStyle.Shown)] public IReadOnlyList<IntentionSource>? Sources { get; internal set; }

    /// <summary>
    /// A JSON Web Token (JWT) that requests need before any source of this entry allows them. It takes effect only if the default policy is
    /// to deny. A <c>tcp</c> service then accepts no connections from these sources, since a connection carries no token.
    /// </summary>
    [Field("JWT")] public IntentionJwt? Jwt { get; internal set; }

    /// <summary>Names of all token providers that the entry refers to.</summary>
    internal IEnumerable<string> ReferencedProviders => (Sources ?? [])
        .SelectMany(static source => source.Permissions ?? []).Select(static permission => permission.Jwt).Prepend(Jwt)
        .SelectMany(static jwt => jwt?.Providers ?? []).Select(static provider => provider.Name).Distinct(StringComparer.Ordinal);

    /// <summary>Returns the entry with other sources, as they are given.</summary>
    internal ServiceIntentions With(IReadOnlyList<IntentionSource>? sources) =>
        new() { Name = Name, Meta = Meta, Jwt = Jwt, Sources = sources };

    internal override void Normalize()
    {
        foreach (IntentionSource source in Sources ?? [])
            source.Normalize(Name);
        Sources = Sources?.OrderByDescending(static source => source.Precedence).ToArray();
    }

    /// <summary>The higher, the earlier an intention decides (mesh 2).</summary>
    public static int PrecedenceOf(string source, string destination) => (source == Wildcard, destination == Wildcard) switch
    {
        (false, false) => 9,
        (true, false) => 8,
        (false, true) => 6,
        _ => 5,
    };

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        ValidateWildcard("Name", Name, problems);
        Jwt?.Validate(problems);
        problems.AddIf(Sources is null, "At least one source is required");
        var seen = new HashSet<(string, string)>();
        for (int i = 0; i < Sources?.Count; i++)
        {
            IntentionSource source = Sources[i];
            source.Validate($"Sources[{i}]", Name == Wildcard, problems);
            if (seen.Add((source.Peer, source.Name)))
                continue;
            problems.Add(source.Peer.Length == 0
                ? $"Sources[{i}] defines {GoQuote.Quote(source.Name)} more than once"
                : $"Sources[{i}] defines peer({GoQuote.Quote(source.Peer)}) {GoQuote.Quote(source.Name)} more than once");
        }
    }

    internal static void ValidateWildcard(string field, string name, EntryProblems problems) =>
        problems.AddIf(name.Contains('*', StringComparison.Ordinal) && name != Wildcard, $"{field}: wildcard character '*' cannot be used with partial values");
}

/// <summary>A caller and what it may do.</summary>
public sealed partial class IntentionSource : IDocument
{
    /// <summary>The only type.</summary>
    public const string ConsulType = "consul";

    private const int MaxDescription = 512;

    /// <summary>
    /// The calling service, or <c>*</c> for all; a partial wildcard such as <c>web-*</c> is refused. It is required, and its case must be
    /// that of the caller's registration.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Name { get; internal set; } = "";

    /// <summary>
    /// Whether the caller may call the service: <c>allow</c> or <c>deny</c>. Exactly one of <c>Action</c> and <c>Permissions</c> is
    /// required.
    /// </summary>
    public string Action { get; internal set; } = "";

    /// <summary>
    /// Rules for single HTTP requests: the first that matches decides, and if none does, the default policy decides. The destination must
    /// be a named service with the protocol <c>http</c>, <c>http2</c> or <c>grpc</c>. It cannot be combined with <c>Action</c>.
    /// </summary>
    public IReadOnlyList<IntentionPermission>? Permissions { get; internal set; }

    /// <summary>
    /// Set by the servers. Of the intentions that match a call, the one with the highest precedence decides: 9 if both services are named,
    /// 8 if the source is <c>*</c>, 6 if the destination is <c>*</c>, and 5 if both are.
    /// </summary>
    [Field(FieldStyle.Shown)] public long Precedence { get; internal set; }

    /// <summary>
    /// Set by the servers. It is the intention's UUID. Only intentions that were created with the deprecated
    /// <c>POST /v1/connect/intentions</c> have it.
    /// </summary>
    [Field("LegacyID", FieldStyle.FromServers)] public string LegacyId { get; internal set; } = "";

    /// <summary>The kind of the source. The only value is <c>consul</c>, a service of the mesh.</summary>
    /// <value>consul</value>
    [Field(FieldStyle.Shown)] public string Type { get; internal set; } = "";

    /// <summary>A note for people, of up to 512 characters. It has no effect on traffic.</summary>
    public string Description { get; internal set; } = "";

    /// <summary>
    /// The <c>Meta</c> of an intention that was created with the deprecated <c>POST /v1/connect/intentions</c>. It is refused when you
    /// write the entry.
    /// </summary>
    public IReadOnlyDictionary<string, string>? LegacyMeta { get; internal set; }

    /// <summary>
    /// Set by the servers. It is the time at which the intention was created. Only intentions that were created with the deprecated
    /// <c>POST /v1/connect/intentions</c> have it.
    /// </summary>
    [Field(FieldStyle.FromServers)] public string LegacyCreateTime { get; internal set; } = "";

    /// <summary>
    /// Set by the servers. It is the time of the intention's last change. Only intentions that were created with the deprecated
    /// <c>POST /v1/connect/intentions</c> have it.
    /// </summary>
    [Field(FieldStyle.FromServers)] public string LegacyUpdateTime { get; internal set; } = "";

    /// <summary>
    /// The peer that the calling service belongs to; <c>*</c> is refused. Without it, the source is a service of this cluster, in any of
    /// its datacenters.
    /// </summary>
    public string Peer { get; internal set; } = "";

    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    public string SamenessGroup { get; internal set; } = "";

    internal IntentionSource Copy() => (IntentionSource)MemberwiseClone();

    internal void Normalize(string destination)
    {
        Precedence = ServiceIntentions.PrecedenceOf(Name, destination);
        if (Type.Length == 0)
            Type = ConsulType;
        foreach (IntentionPermission permission in Permissions ?? [])
            permission.Http?.Normalize();
    }

    internal void Validate(string path, bool isForAll, EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, $"{path}.Name is required");
        ServiceIntentions.ValidateWildcard($"{path}.Name", Name, problems);
        // The text ends with a space (mesh 4.8).
        problems.AddIfEnterprise(SamenessGroup.Length > 0, path, ".SamenessGroup: Sameness groups are a Consul Enterprise feature. ");
        problems.AddIf(Peer.Contains('*', StringComparison.Ordinal), $"{path}.Peer: cannot use wildcard '*' in peer");
        problems.AddIf(Description.Length > MaxDescription, $"{path}.Description exceeds maximum length {MaxDescription}");
        problems.AddIf(LegacyId.Length == 0 && LegacyMeta is not null, $"{path}.LegacyMeta must be omitted");
        if (Permissions is null)
            problems.AddIf(Action is not ("allow" or "deny"), $"{path}.Action must be set to 'allow' or 'deny'");
        else
            problems.AddIf(Action.Length > 0, $"{path}.Action must be omitted if Permissions are specified");
        problems.AddIf(isForAll && Permissions is not null, $"{path}.Permissions cannot be specified on intentions with wildcarded destinations");
        problems.AddIf(Type != ConsulType, $"{path}.Type must be set to 'consul'");
        problems.CheckCount($"{path}.Permissions", Permissions);
        for (int i = 0; i < Permissions?.Count; i++)
            Permissions[i].Validate($"{path}.Permissions[{i}]", problems);
    }
}
