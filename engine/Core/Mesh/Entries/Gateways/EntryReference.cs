using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Refers to another config entry, or to a part of it (mesh 4.11).</summary>
[Field(FieldStyle.Shown)]
public sealed partial class EntryReference : IDocument
{
    /// <summary>Kind of the entry.</summary>
    public string Kind { get; internal set; } = "";

    /// <summary>Its name.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>A listener of a gateway; empty for the whole entry.</summary>
    [Field(FieldStyle.OneWord)] public string SectionName { get; internal set; } = "";

    /// <summary>Fills in the kind of those references that have none.</summary>
    internal static void SetKind(IReadOnlyList<EntryReference>? references, string kind)
    {
        foreach (EntryReference reference in references ?? [])
        {
            if (reference.Kind.Length == 0)
                reference.Kind = kind;
        }
    }

    /// <summary>Checks the gateways that a route belongs to.</summary>
    internal static void ValidateParents(IReadOnlyList<EntryReference>? parents, EntryProblems problems)
    {
        problems.CheckCount("Parents", parents);
        var seen = new HashSet<(string, string, string)>();
        foreach (EntryReference parent in parents ?? [])
        {
            problems.AddIf(parent.Kind != ApiGateway.Description.Name, $"unsupported parent kind: {Codec.GoQuote.Quote(parent.Kind)}, must be '{ApiGateway.Description.Name}'");
            problems.AddIf(!seen.Add((parent.Kind, parent.Name, parent.SectionName)), "route parents must be unique");
        }
    }
}
