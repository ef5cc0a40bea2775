using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Who may call a service (mesh 4.8). The name of the entry is the destination, or <c>*</c>.</summary>
public sealed class ServiceIntentions : ConfigEntry
{
    /// <summary>Any service.</summary>
    public const string Wildcard = "*";

    /// <summary>The kind.</summary>
    public static readonly EntryKind<ServiceIntentions> Description = new("service-intentions", EntryRights.Intentions, new ObjectFields<ServiceIntentions>()
        .ObjectList("Sources", IntentionSource.Fields, static e => e.Sources, static (e, v) => e.Sources = v, FieldStyle.Shown)
        .Object("JWT", IntentionJwt.Fields, static e => e.Jwt, static (e, v) => e.Jwt = v));

    /// <inheritdoc/>
    public override EntryKind Kind => Description;

    /// <summary>The callers, the most exact first; null if there are none, which is refused.</summary>
    public IReadOnlyList<IntentionSource>? Sources { get; internal set; }

    /// <summary>Tokens that all requests need. Optional.</summary>
    public IntentionJwt? Jwt { get; internal set; }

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
public sealed class IntentionSource
{
    /// <summary>The only type.</summary>
    public const string ConsulType = "consul";

    private const int MaxDescription = 512;

    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<IntentionSource> Fields = new ObjectFields<IntentionSource>()
        .String("Name", static s => s.Name, static (s, v) => s.Name = v, FieldStyle.Shown)
        .String("Action", static s => s.Action, static (s, v) => s.Action = v)
        .ObjectList("Permissions", IntentionPermission.Fields, static s => s.Permissions, static (s, v) => s.Permissions = v)
        .Int("Precedence", static s => s.Precedence, static (s, v) => s.Precedence = v, FieldStyle.Shown)
        .String("LegacyID", static s => s.LegacyId, static (s, v) => s.LegacyId = v, FieldStyle.FromServers)
        .String("Type", static s => s.Type, static (s, v) => s.Type = v, FieldStyle.Shown)
        .String("Description", static s => s.Description, static (s, v) => s.Description = v)
        .StringMap("LegacyMeta", static s => s.LegacyMeta, static (s, v) => s.LegacyMeta = v)
        .String("LegacyCreateTime", static s => s.LegacyCreateTime, static (s, v) => s.LegacyCreateTime = v, FieldStyle.FromServers)
        .String("LegacyUpdateTime", static s => s.LegacyUpdateTime, static (s, v) => s.LegacyUpdateTime = v, FieldStyle.FromServers)
        .String("Peer", static s => s.Peer, static (s, v) => s.Peer = v)
        .String("SamenessGroup", static s => s.SamenessGroup, static (s, v) => s.SamenessGroup = v);

    /// <summary>The service, or <c>*</c>.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>allow or deny; empty with <see cref="Permissions"/>.</summary>
    public string Action { get; internal set; } = "";

    /// <summary>Rules for single requests, tried in order; null if there are none.</summary>
    public IReadOnlyList<IntentionPermission>? Permissions { get; internal set; }

    /// <summary>See <see cref="ServiceIntentions.PrecedenceOf"/>. Computed.</summary>
    public long Precedence { get; internal set; }

    /// <summary>Id from the deprecated endpoints; empty otherwise.</summary>
    public string LegacyId { get; internal set; } = "";

    /// <summary>consul.</summary>
    public string Type { get; internal set; } = "";

    /// <summary>Description. Optional.</summary>
    public string Description { get; internal set; } = "";

    /// <summary>Pairs from the deprecated endpoints; null if there are none.</summary>
    public IReadOnlyDictionary<string, string>? LegacyMeta { get; internal set; }

    /// <summary>Time from the deprecated endpoints; empty otherwise.</summary>
    public string LegacyCreateTime { get; internal set; } = "";

    /// <summary>Time from the deprecated endpoints; empty otherwise.</summary>
    public string LegacyUpdateTime { get; internal set; } = "";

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
        problems.AddIf(SamenessGroup.Length > 0, $"{path}.SamenessGroup: Sameness groups are a Consul Enterprise feature. ");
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
