using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Who may call a service (mesh 4.8). The name of the entry is the destination, or <c>*</c>.</summary>
public sealed partial class ServiceIntentions() : ConfigEntry(Description), IDocument
{
    /// <summary>Any service.</summary>
    public const string Wildcard = "*";

    /// <summary>The kind.</summary>
    public static readonly EntryKind<ServiceIntentions> Description = new("service-intentions", EntryRights.Intentions, Fields);

    /// <summary>The callers, the most exact first; null if there are none, which is refused.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<IntentionSource>? Sources { get; internal set; }

    /// <summary>Tokens that all requests need. Optional.</summary>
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

    /// <summary>The service, or <c>*</c>.</summary>
    [Field(FieldStyle.Shown)] public string Name { get; internal set; } = "";

    /// <summary>allow or deny; empty with <see cref="Permissions"/>.</summary>
    public string Action { get; internal set; } = "";

    /// <summary>Rules for single requests, tried in order; null if there are none.</summary>
    public IReadOnlyList<IntentionPermission>? Permissions { get; internal set; }

    /// <summary>See <see cref="ServiceIntentions.PrecedenceOf"/>. Computed.</summary>
    [Field(FieldStyle.Shown)] public long Precedence { get; internal set; }

    /// <summary>Id from the deprecated endpoints; empty otherwise.</summary>
    [Field("LegacyID", FieldStyle.FromServers)] public string LegacyId { get; internal set; } = "";

    /// <summary>consul.</summary>
    [Field(FieldStyle.Shown)] public string Type { get; internal set; } = "";

    /// <summary>Description. Optional.</summary>
    public string Description { get; internal set; } = "";

    /// <summary>Pairs from the deprecated endpoints; null if there are none.</summary>
    public IReadOnlyDictionary<string, string>? LegacyMeta { get; internal set; }

    /// <summary>Time from the deprecated endpoints; empty otherwise.</summary>
    [Field(FieldStyle.FromServers)] public string LegacyCreateTime { get; internal set; } = "";

    /// <summary>Time from the deprecated endpoints; empty otherwise.</summary>
    [Field(FieldStyle.FromServers)] public string LegacyUpdateTime { get; internal set; } = "";

    /// <summary>The peer that the caller belongs to; empty for this cluster.</summary>
    public string Peer { get; internal set; } = "";

    /// <summary>Always refused.</summary>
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
