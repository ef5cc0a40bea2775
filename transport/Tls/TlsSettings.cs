namespace Praetor.Transport.Tls;

/// <summary>The tls stanza for connections between nodes (gossip-raft 8.1). Files are PEM.</summary>
public sealed record TlsSettings
{
    /// <summary>ca_file: one or more CA certificates. Optional.</summary>
    public string CaFile { get; init; } = "";

    /// <summary>ca_path: such a file, or a folder of them with its subfolders. Optional.</summary>
    public string CaPath { get; init; } = "";

    /// <summary>cert_file: this node's certificate, followed by its intermediates. Optional.</summary>
    public string CertFile { get; init; } = "";

    /// <summary>key_file: the certificate's private key.</summary>
    public string KeyFile { get; init; } = "";

    /// <summary>True if the servers issue a certificate to this node, so that it needs no file (datacenters 7).</summary>
    public bool ExpectsCertificate { get; init; }

    /// <summary>verify_incoming: refuse plain connections and callers without a certificate of the CA.</summary>
    public bool VerifyIncoming { get; init; }

    /// <summary>verify_outgoing: connect with TLS and verify the server's chain.</summary>
    public bool VerifyOutgoing { get; init; }

    /// <summary>
    /// verify_server_hostname: the server's certificate must carry <see cref="ServerHostname"/>; implies <see cref="VerifyOutgoing"/>.
    /// </summary>
    public bool VerifyServerHostname { get; init; }

    /// <summary>tls_min_version: TLS_AUTO or TLSv1_0 to TLSv1_3.</summary>
    public string MinVersion { get; init; } = "TLSv1_2";

    /// <summary>tls_cipher_suites by name; empty selects the platform's default.</summary>
    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    /// <summary>Datacenter of the servers.</summary>
    public string Datacenter { get; init; } = "dc1";

    /// <summary>DNS domain without leading or trailing dot.</summary>
    public string Domain { get; init; } = "consul";

    /// <summary>The name in the certificates of servers: <c>server.dc.domain</c>.</summary>
    public string ServerHostname => $"server.{Datacenter}.{Domain}";

    /// <summary>True if this node connects with TLS.</summary>
    public bool IsOutgoing => VerifyOutgoing || VerifyServerHostname;

    /// <summary>Returns what these settings need and do not name, or null. Reads no file.</summary>
    public string? Lack(bool hasAuthorities)
    {
        if ((CertFile.Length == 0) != (KeyFile.Length == 0))
            return "Failed to load cert/key pair: cert_file and key_file must be set together";
        if (VerifyIncoming && !hasAuthorities)
            return "VerifyIncoming set but no CA certificates were provided";
        if (VerifyIncoming && CertFile.Length == 0 && !ExpectsCertificate)
            return "VerifyIncoming requires either a Cert and Key pair in the configuration file, or auto_encrypt/auto_config be enabled";
        return IsOutgoing && !hasAuthorities ? "VerifyOutgoing set but no CA certificates were provided" : null;
    }
}
