using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>What the leader found out about an API gateway or a route (mesh 4.11).</summary>
public sealed partial class EntryStatus : IDocument
{
    /// <summary>The conditions; null until the leader has looked at the entry.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<EntryCondition>? Conditions { get; internal set; }
}

/// <summary>One finding.</summary>
public sealed partial class EntryCondition : IDocument
{
    /// <summary>What it is about, such as <c>Accepted</c>.</summary>
    [Field(FieldStyle.Shown)] public string Type { get; internal set; } = "";

    /// <summary>True or False.</summary>
    [Field(FieldStyle.Shown)] public string Status { get; internal set; } = "";

    /// <summary>Reason in one word.</summary>
    [Field(FieldStyle.Shown)] public string Reason { get; internal set; } = "";

    /// <summary>Reason in a sentence.</summary>
    [Field(FieldStyle.Shown)] public string Message { get; internal set; } = "";

    /// <summary>The listener or the gateway that it is about. Optional: the whole entry.</summary>
    public EntryReference? Resource { get; internal set; }

    /// <summary>Time of the last change (RFC 3339).</summary>
    public string LastTransitionTime { get; internal set; } = "";
}
