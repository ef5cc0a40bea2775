using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Refers to another config entry, or to a part of it (mesh 4.11).</summary>
[Field(FieldStyle.Shown)]
public sealed partial class EntryReference : IDocument
{
    /// <summary>
    /// The kind of the entry that is referred to. A route's parent is always an <c>api-gateway</c>. A listener's certificate is an
    /// <c>inline-certificate</c> unless you write <c>file-system-certificate</c>.
    /// </summary>
    public string Kind { get; internal set; } = "";

    /// <summary>The name of the entry that is referred to. That entry need not exist yet.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>In a reference to a gateway, the name of one of its listeners. Without it, the reference is to the whole entry.</summary>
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
