namespace Praetor.Core.Ports;

/// <summary>Why a server and a client agent get no connection. Wire format: existing values never change.</summary>
public enum RefusalCause : byte
{
    /// <summary>The connection has ended in or after the TLS handshake, as it does if the agent does not trust the server.</summary>
    Handshake = 0,

    /// <summary>The server does not trust the agent's certificate.</summary>
    UntrustedCertificate = 1,

    /// <summary>That certificate has expired, or is not yet valid.</summary>
    CertificateDates = 2,

    /// <summary>The agent has sent no certificate, or uses no TLS.</summary>
    NoCertificate = 3,

    /// <summary>Its hello names another protocol version, datacenter or server, or has the server's own id.</summary>
    Hello = 4,

    /// <summary>Its address has too many connections.</summary>
    TooManyConnections = 5,

    /// <summary>It has asked for a certificate, and may not have one.</summary>
    Enrollment = 6,
}
