using System.Collections.ObjectModel;

namespace Praetor.Core.Mesh.Xds;

/// <summary>What the requests of both variants of the protocol have.</summary>
public abstract record XdsRequest(string TypeUrl)
{
    /// <summary>Required in the first request of a stream, and ignored later.</summary>
    public XdsNode? Node { get; init; }

    /// <summary>That of the response which this request answers.</summary>
    public string Nonce { get; init; } = "";

    /// <summary>The message of <c>error_detail</c>. Any text, also an empty one, makes the request a NACK.</summary>
    public string? Error { get; init; }
}

/// <summary>A request of the incremental variant, which names changes of the subscription.</summary>
public sealed record DeltaRequest(string TypeUrl) : XdsRequest(TypeUrl)
{
    public IReadOnlyList<string> Subscribe { get; init; } = [];

    public IReadOnlyList<string> Unsubscribe { get; init; } = [];

    /// <summary>The versions that the proxy has from an earlier stream, by name.</summary>
    public IReadOnlyDictionary<string, string> InitialVersions { get; init; } = ReadOnlyDictionary<string, string>.Empty;
}

/// <summary>A request of the state-of-the-world variant, which names the whole subscription.</summary>
public sealed record WorldRequest(string TypeUrl) : XdsRequest(TypeUrl)
{
    public IReadOnlyList<string> Names { get; init; } = [];
}
