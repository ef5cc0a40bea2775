namespace Praetor.Runtime.Agent.Checks.Dialing;

/// <summary>A connection that could not be made; the message is the text that the check's output shows.</summary>
internal sealed class DialException(string message, DialFailure kind = DialFailure.Other) : Exception(message)
{
    public DialFailure Kind => kind;

    /// <summary>The one inside an exception of the HTTP handler, if there is one.</summary>
    public static DialException? Find(Exception? error) => error is null ? null : error as DialException ?? Find(error.InnerException);
}

/// <summary>The failures that probes word in their own way.</summary>
internal enum DialFailure
{
    Other,
    Refused,
    Handshake,
    NotTls,
    Certificate,
    Protocol,
}
