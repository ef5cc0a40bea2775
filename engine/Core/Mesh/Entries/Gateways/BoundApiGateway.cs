using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>The routes and certificates that the leader found for an API gateway (mesh 4.11). Clients only read it.</summary>
public sealed partial class BoundApiGateway() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<BoundApiGateway> Description = new("bound-api-gateway", EntryRights.ServersOnly, Fields);

    /// <summary>The listeners; null if there are none.</summary>
    public IReadOnlyList<BoundApiListener>? Listeners { get; internal set; }

    /// <summary>The routes to each service; null if there are none.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<EntryReference>?>? Services { get; internal set; }

    internal override void Validate(EntryProblems problems) => problems.AddIf(Name.Length == 0, "Name is required");
}

/// <summary>The routes and certificates of one listener.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class BoundApiListener : IDocument
{
    /// <summary>Name of the listener.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>Routes; null if there are none.</summary>
    public IReadOnlyList<EntryReference>? Routes { get; internal set; }

    /// <summary>Certificates; null if there are none.</summary>
    public IReadOnlyList<EntryReference>? Certificates { get; internal set; }
}
