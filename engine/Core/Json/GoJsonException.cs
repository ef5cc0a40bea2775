namespace Praetor.Core.Json;

/// <summary>
/// A request body that was refused. The message is the text clients expect (http-agent 1.3); the endpoint puts its own prefix before
/// it and answers 400.
/// </summary>
public sealed class GoJsonException(string message) : Exception(message)
{
    /// <summary>True if the text ends before its value does.</summary>
    public bool IsTruncated { get; init; }

    /// <summary>The name of the field, if that is unknown.</summary>
    public string? UnknownField { get; init; }

    /// <summary>The text with what clients are told about a field for namespaces.</summary>
    public string ClientText => UnknownField == "Namespace" ? $"{Message} - Namespaces are a Consul Enterprise feature" : Message;

    /// <summary>The text that Go has for a whole file, and not for a stream.</summary>
    public string FileText => IsTruncated ? "unexpected end of JSON input" : Message;
}
