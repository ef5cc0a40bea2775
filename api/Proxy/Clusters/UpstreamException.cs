using System.Security.Authentication;

namespace Praetor.Api.Proxy.Clusters;

/// <summary>Why an upstream gave no response.</summary>
internal enum Failure
{
    Connect,
    ConnectTimeout,
    Reset,
    RefusedStream,
    Protocol,

    /// <summary>The instance has answered the start of HTTP/2 with something else.</summary>
    NoHttp2,
}

/// <summary>An instance could not be reached, or gave no response.</summary>
internal sealed class UpstreamException(Failure failure, string message, AuthenticationException? ofTls = null) : IOException(message)
{
    public Failure Failure => failure;

    /// <summary>True if the instance has seen nothing of the request.</summary>
    public bool IsOfConnect => failure is Failure.Connect or Failure.ConnectTimeout;

    /// <summary>What went wrong in the TLS handshake; null if the failure was elsewhere.</summary>
    public string? TlsReason => ofTls?.Message;

    /// <summary>True if the connection has ended within the handshake, without an objection from either side.</summary>
    public bool IsHandshakeCut => ofTls?.InnerException is IOException;

    /// <summary>True if the instance has accepted the connection, and TLS has then failed or taken too long.</summary>
    public bool IsOfHandshake { get; init; }

    /// <summary>True if the host name of the instance does not resolve.</summary>
    public bool IsUnresolved { get; init; }

    public UpstreamException Copy() => new(failure, Message, ofTls) { IsUnresolved = IsUnresolved, IsOfHandshake = IsOfHandshake };
}
