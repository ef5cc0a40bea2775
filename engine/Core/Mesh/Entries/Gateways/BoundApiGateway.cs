using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>
/// Shows which routes and certificates are attached to each listener of the API gateway of the same name. The servers write this entry, and
/// you can only read it. It helps to find out why a route gets no traffic (mesh 4.11).
/// </summary>
public sealed partial class BoundApiGateway() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<BoundApiGateway> Description = new("bound-api-gateway", EntryRights.ServersOnly, Fields);

    /// <summary>Set by the servers. It lists the gateway's listeners, each with what is attached to it.</summary>
    public IReadOnlyList<BoundApiListener>? Listeners { get; internal set; }

    /// <summary>Set by the servers. It maps each service that the gateway reaches to the routes that lead there.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<EntryReference>?>? Services { get; internal set; }

    internal override void Validate(EntryProblems problems) => problems.AddIf(Name.Length == 0, "Name is required");
}

/// <summary>The routes and certificates of one listener.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class BoundApiListener : IDocument
{
    /// <summary>Set by the servers. It is the listener's name in the <c>api-gateway</c> entry.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>Set by the servers. It lists the routes that are attached to the listener.</summary>
    public IReadOnlyList<EntryReference>? Routes { get; internal set; }

    /// <summary>Set by the servers. It lists the certificate entries that were found for the listener.</summary>
    public IReadOnlyList<EntryReference>? Certificates { get; internal set; }
}
