namespace Praetor.Runtime.Agent.Checks.Dialing;

/// <summary>A connection that could not be made; the message is the text that the check's output shows.</summary>
internal sealed class DialException(string message, DialFailure kind = DialFailure.Other) : Exception(message)
{
    public DialFailure Kind => kind;
}

/// <summary>The failures that probes word in their own way.</summary>
internal enum DialFailure
{
    Other,
    Refused,
    Handshake,
    NotTls,
}
