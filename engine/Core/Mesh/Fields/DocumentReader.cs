using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Fields;

/// <summary>
/// Collects what is wrong with a document while <see cref="ObjectFields{T}"/> reads it. Use once; not thread-safe.
/// </summary>
/// <param name="source">Where the document comes from.</param>
public sealed class DocumentReader(DocumentSource source)
{
    private readonly List<FieldProblem> _problems = [];

    /// <summary>Where the document comes from.</summary>
    internal DocumentSource Source { get; } = source;

    /// <summary>All problems, in the order of the document.</summary>
    public IReadOnlyList<string> Problems => _problems.Count == 0 ? [] : _problems.ConvertAll(static problem => problem.Text);

    /// <summary>The same with their fields.</summary>
    public IReadOnlyList<FieldProblem> Fields => _problems;

    /// <summary>True if the document has a kind or a field that only Consul Enterprise knows.</summary>
    public bool NeedsEnterprise { get; internal set; }

    /// <summary>Reports a key that does not exist (mesh 3.1). In the state it is a field of a newer release, and no problem.</summary>
    internal void Unknown(string path, string key)
    {
        if (Source == DocumentSource.State)
            return;
        bool isNamespace = key.EndsWith("namespace", StringComparison.OrdinalIgnoreCase);
        NeedsEnterprise |= isNamespace || key.EndsWith("partition", StringComparison.OrdinalIgnoreCase);
        _problems.Add(new(path,
            Source == DocumentSource.StrictBody ? $"json: unknown field {GoQuote.Quote(key)}"
            : isNamespace ? $"invalid config key {GoQuote.Quote(path)}, namespaces are a consul enterprise feature"
            : $"invalid config key {GoQuote.Quote(path)}", UnknownKey: key));
    }

    /// <summary>Reports a field of Consul Enterprise, unless it sets nothing.</summary>
    internal void RefuseContent(string path, object? value)
    {
        if (Source == DocumentSource.State || !Documents.HasContent(value))
            return;
        NeedsEnterprise = true;
        _problems.Add(new(path, $"{GoQuote.Quote(path)} is a consul enterprise feature", NeedsEnterprise: true));
    }

    /// <summary>Reports a value of another type.</summary>
    internal void WrongType(string path, string expected, object? value) =>
        _problems.Add(new(path, $"'{path}' expected {expected}, got '{Documents.TypeName(value)}'"));

    /// <summary>Reports a value that has the right type but cannot be read.</summary>
    internal void Unreadable(string path, string reason) => _problems.Add(new(path, $"error decoding '{path}': {reason}"));
}

/// <summary>What is wrong with one field of a document.</summary>
public sealed record FieldProblem(string Path, string Text, string? UnknownKey = null, bool NeedsEnterprise = false);

/// <summary>Origin of a document, which decides about the names that it may use.</summary>
public enum DocumentSource
{
    /// <summary>A client of the HTTP API.</summary>
    Client,

    /// <summary>A file that a person wrote, which may write all names with underscores.</summary>
    File,

    /// <summary>The body of a request that must use the names exactly as answers show them, in any case.</summary>
    StrictBody,

    /// <summary>The log or a snapshot: also fields that only servers set are read.</summary>
    State,
}
