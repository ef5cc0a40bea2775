using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>What the leader found out about an API gateway or a route (mesh 4.11).</summary>
public sealed partial class EntryStatus : IDocument
{
    /// <summary>Set by the servers. It lists their findings about the entry, which appear shortly after a write.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<EntryCondition>? Conditions { get; internal set; }
}

/// <summary>One finding.</summary>
public sealed partial class EntryCondition : IDocument
{
    /// <summary>
    /// Set by the servers. It says what was checked: <c>Accepted</c> (the entry is valid), <c>ResolvedRefs</c> (a listener's certificates
    /// exist), <c>Bound</c> (a route is attached to a gateway) or <c>Conflicted</c> (routes compete for a port or a match).
    /// </summary>
    [Field(FieldStyle.Shown)] public string Type { get; internal set; } = "";

    /// <summary>
    /// Set by the servers. It is <c>True</c> or <c>False</c>. All is well if <c>Conflicted</c> is false and the other types are true.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Status { get; internal set; } = "";

    /// <summary>
    /// Set by the servers. It gives the cause in one word. Faults are <c>InvalidCertificates</c>, <c>InvalidCertificateRef</c>,
    /// <c>RouteConflict</c>, <c>InvalidDiscoveryChain</c>, <c>NoUpstreamServicesTargeted</c>, <c>GatewayNotFound</c> and
    /// <c>FailedToBind</c>.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Reason { get; internal set; } = "";

    /// <summary>Set by the servers. It explains the cause in a sentence.</summary>
    [Field(FieldStyle.Shown)] public string Message { get; internal set; } = "";

    /// <summary>
    /// Set by the servers. It names the gateway, listener or route that the finding is about, if that is not the whole entry.
    /// </summary>
    public EntryReference? Resource { get; internal set; }

    /// <summary>Set by the servers. It is the time at which the finding last changed, in RFC 3339 format.</summary>
    public string LastTransitionTime { get; internal set; } = "";
}
