namespace Praetor.Core;

/// <summary>Why a request was refused.</summary>
public enum Rejection : byte
{
    /// <summary>It was not refused: no server has answered, or the server itself has failed.</summary>
    None,

    /// <summary>It is beyond a limit for now.</summary>
    Busy,

    /// <summary>The HTTP API has another spelling for its path.</summary>
    Redirected,

    /// <summary>It is malformed, or wrong in another way.</summary>
    Invalid,

    /// <summary>The asker may not have it.</summary>
    Forbidden,

    /// <summary>There is no such thing.</summary>
    NotFound,

    /// <summary>Another sender has taken over.</summary>
    Conflict,
}

/// <summary>Why a part of the agent has not got what it asked for. Immutable.</summary>
public sealed record DatacenterFailure(string Text, Rejection Rejection = Rejection.None, FailureKind Kind = FailureKind.Unspecified)
{
    /// <summary>No leader stands behind a watch.</summary>
    public static DatacenterFailure NoLeader { get; } = new("No cluster leader");

    /// <summary>A value that no request can read has no watch.</summary>
    public static DatacenterFailure NoView { get; } = new("the topic has no view");

    /// <summary>True if the token is unknown or lacks a permission.</summary>
    public bool IsOfToken => Kind is FailureKind.UnknownToken or FailureKind.Denied;

    /// <summary>True if the request itself is refused, so that asking again will not help.</summary>
    public bool IsFinal => Rejection is not (Rejection.None or Rejection.Busy);

    /// <summary>The HTTP status for a client or a log. One that a server has sent is passed on as it is.</summary>
    public int Status => ReceivedStatus ?? Rejection switch
    {
        Rejection.Invalid => 400,
        Rejection.Forbidden => 403,
        Rejection.NotFound => 404,
        Rejection.Conflict => 409,
        Rejection.Busy => 429,
        _ => 500,
    };

    private int? ReceivedStatus { get; init; }

    /// <summary>Classifies an answer of the HTTP API. Its kind is known only if this process has made it.</summary>
    public static DatacenterFailure Received(int status, string text, FailureKind? kind) => new(text, status switch
    {
        < 300 or >= 500 => Rejection.None,
        < 400 => Rejection.Redirected,
        403 => Rejection.Forbidden,
        404 => Rejection.NotFound,
        409 => Rejection.Conflict,
        429 => Rejection.Busy,
        _ => Rejection.Invalid,
    }, kind ?? (status >= 400 ? RequestFailure.OfWire(text).Kind : FailureKind.Unspecified))
    { ReceivedStatus = status };
}
