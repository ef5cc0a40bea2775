namespace Praetor.Api.Http;

/// <summary>Result of a read.</summary>
/// <param name="Status">HTTP status.</param>
/// <param name="Text">Text of an error; null for a JSON body or none.</param>
public readonly record struct ReadOutcome(int Status, string? Text)
{
    /// <summary>200 with what was written to the JSON writer.</summary>
    public static ReadOutcome Found => new(200, null);

    /// <summary>404 without body, with index headers.</summary>
    public static ReadOutcome NotFoundEmpty => new(404, null);

    /// <summary>A list was given up, because it is too long to be held. It must be sent in pieces.</summary>
    public static ReadOutcome TooLong => new(0, null);

    /// <summary>An error text with index headers.</summary>
    public static ReadOutcome Refused(int status, string text) => new(status, text);
}
