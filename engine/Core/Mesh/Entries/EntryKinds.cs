using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries;

/// <summary>All kinds of config entries. A new kind is a file of its own and a line here.</summary>
public static class EntryKinds
{
    /// <summary>All kinds, in the order in which lists of all kinds show them.</summary>
    public static IReadOnlyList<EntryKind> All { get; } =
    [
        ServiceDefaults.Description,
        ProxyDefaults.Description,
        ServiceRouter.Description,
        ServiceSplitter.Description,
        ServiceResolver.Description,
        IngressGateway.Description,
        TerminatingGateway.Description,
        ServiceIntentions.Description,
        MeshSettings.Description,
        ExportedServices.Description,
        SamenessGroup.Description,
        ApiGateway.Description,
        BoundApiGateway.Description,
        HttpRoute.Description,
        TcpRoute.Description,
        InlineCertificate.Description,
        FileSystemCertificate.Description,
        JwtProvider.Description,
    ];

    private const int MaxMetaPairs = 64;
    private const int MaxMetaKey = 128;
    private const int MaxMetaValue = 512;

    private static readonly Dictionary<string, EntryKind> s_byName = All.ToDictionary(static kind => kind.Name, StringComparer.Ordinal);

    /// <summary>Finds a kind by its exact name, or null.</summary>
    public static EntryKind? Find(string name) => s_byName.GetValueOrDefault(name);

    /// <summary>
    /// Reads an entry from a document of any source and brings it to its stored form. It is not validated yet.
    /// </summary>
    /// <param name="document">The document, as <see cref="GoJsonReader.ReadAny"/> gives it.</param>
    /// <param name="source">Its origin.</param>
    /// <param name="refusal">The text for the client (mesh 3.1), without prefix.</param>
    public static ConfigEntry? Read(object? document, DocumentSource source, out string refusal) =>
        Read(document, new DocumentReader(source), out refusal);

    /// <summary>The same with a new reader, which tells more about a refusal.</summary>
    public static ConfigEntry? Read(object? document, DocumentReader reader, out string refusal)
    {
        refusal = "";
        if (document is not SortedList<string, object?> members)
        {
            refusal = $"'' expected a map, got '{Documents.TypeName(document)}'";
            return null;
        }

        if (!members.TryGetValue("Kind", out object? given) && !members.TryGetValue("kind", out given))
            refusal = "Payload does not contain a kind/Kind key at the top level";
        else if (given is not string name)
            refusal = "Kind value in payload is not a string";
        else if (Find(name) is not { } kind)
            (refusal, reader.NeedsEnterprise) = ($"invalid config entry kind: {name}", name == "control-plane-request-limit");
        else
        {
            ConfigEntry entry = kind.Read(members, reader);
            if (kind.OnlyName is { } only && (entry.Name.Length == 0 || kind.IsNameless))
                entry.Name = only;
            refusal = MultiError.Of(reader.Problems);
            entry.Normalize();
            return refusal.Length == 0 ? entry : null;
        }

        return null;
    }

    /// <summary>Returns what is wrong with an entry on its own, or null.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="compiles">False to leave out whether expressions are correct, which takes time.</param>
    public static string? Refusal(ConfigEntry entry, bool compiles = true) => Refusal(entry, new EntryProblems(compiles));

    /// <summary>The same with a new list of problems, which tells more about a refusal.</summary>
    public static string? Refusal(ConfigEntry entry, EntryProblems problems)
    {
        ValidateMeta(entry.Meta, problems);
        entry.Validate(problems);
        return problems.Texts.Count == 0 ? null : entry.Kind.ReportsAll ? MultiError.Of(problems.Texts) : problems.Texts[0];
    }

    internal static void ValidateMeta(IReadOnlyDictionary<string, string>? meta, EntryProblems problems)
    {
        problems.AddIf(meta?.Count > MaxMetaPairs, $"Meta exceeds maximum element count {MaxMetaPairs}");
        foreach ((string key, string value) in meta ?? new Dictionary<string, string>())
        {
            problems.AddIf(key.Length > MaxMetaKey, $"Meta key {Codec.GoQuote.Quote(key)} exceeds maximum length {MaxMetaKey}");
            problems.AddIf(value.Length > MaxMetaValue, $"Meta value for key {Codec.GoQuote.Quote(key)} exceeds maximum length {MaxMetaValue}");
        }
    }
}
