namespace Praetor.Transport.Http1;

/// <summary>A message breaks the rules of HTTP. The text never quotes the message, so it is fit for an answer and for the log.</summary>
public sealed class BadMessageException(string message, int status = 400) : IOException(message)
{
    /// <summary>The answer, if the message is a request.</summary>
    public int Status => status;
}
