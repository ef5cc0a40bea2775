namespace Praetor.Api.Config;

/// <summary>TLS of each interface, after the defaults were applied (config 5.6).</summary>
public sealed record TlsSettings(TlsInterfaceSettings InternalRpc, TlsInterfaceSettings Https, TlsInterfaceSettings Grpc, bool VerifyServerHostname)
{
    private static readonly string[] s_versions = ["TLS_AUTO", "TLSv1_0", "TLSv1_1", "TLSv1_2", "TLSv1_3"];

    private static readonly string[] s_cipherEnds =
        ["CHACHA20_POLY1305_SHA256", "AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "AES_128_CBC_SHA", "AES_256_CBC_SHA"];

    internal static TlsSettings Read(ConfigReader keys)
    {
        var verifyHostname = Flag(keys, "internal_rpc", "verify_server_hostname");
        var rpc = ReadInterface(keys, "internal_rpc");
        // The name in a certificate proves nothing unless the certificate is verified.
        return new TlsSettings(rpc with { VerifyOutgoing = rpc.VerifyOutgoing || verifyHostname }, ReadInterface(keys, "https"),
            ReadInterface(keys, "grpc") with { VerifyOutgoing = false }, verifyHostname);
    }

    /// <summary>Refuses keys in a stanza where they have no meaning.</summary>
    internal static string? CheckPlacement(ConfigReader keys)
    {
        if (keys.IsSet("tls.grpc.verify_outgoing"))
            return "verify_outgoing is not valid in the tls.grpc stanza";
        if (keys.IsSet("tls.https.verify_server_hostname") || keys.IsSet("tls.grpc.verify_server_hostname"))
            return "verify_server_hostname is only valid in the tls.defaults and tls.internal_rpc stanzas";
        if (keys.IsSet("tls.defaults.use_auto_cert") || keys.IsSet("tls.https.use_auto_cert") || keys.IsSet("tls.internal_rpc.use_auto_cert"))
            return "use_auto_cert is only valid in the tls.grpc stanza";
        var grpcHasCertificate = keys.IsSet("tls.grpc.cert_file") || keys.IsSet("tls.defaults.cert_file");
        return keys.Integer("ports.grpc") > 0 && !keys.IsSet("ports.grpc_tls") && grpcHasCertificate
            ? "the `ports.grpc` listener no longer supports TLS. "
                + "gRPC has a certificate, so set `ports.grpc_tls`: to a port for TLS, or to -1 for plain text only"
            : null;
    }

    /// <summary>Reports unknown versions, cipher suites and curves.</summary>
    internal static void ReportValues(ConfigReader keys)
    {
        foreach (var name in new[] { "defaults", "internal_rpc", "https", "grpc" })
        {
            var version = keys.Text($"tls.{name}.tls_min_version");
            if (version.Length > 0 && !s_versions.Contains(version))
            {
                keys.Report($"tls.{name}.tls_min_version: invalid TLS version: no matching TLS version found for {version}, "
                    + $"please specify one of [{string.Join(", ", s_versions)}]");
            }

            ReportCurves(keys, $"tls.{name}.tls_ecdh_curves");
            var suites = Suites(keys.Text($"tls.{name}.tls_cipher_suites"));
            if (suites.Length > 0 && Text(keys, name, "tls_min_version") == "TLSv1_3")
                keys.Report($"tls.{name}.tls_cipher_suites: TLS 1.3 cipher suites are not configurable");
            foreach (var suite in suites.Where(static suite => !s_cipherEnds.Any(end => suite == "TLS_ECDHE_ECDSA_WITH_" + end || suite == "TLS_ECDHE_RSA_WITH_" + end)))
                keys.Report($"tls.{name}.tls_cipher_suites: invalid TLS cipher suites: no matching Consul Agent TLS cipher suite found for {suite}");
        }
    }

    /// <summary>SslStream has no setting for curves. OpenSSL takes them from its own file, for all connections of a process.</summary>
    private static void ReportCurves(ConfigReader keys, string path)
    {
        IReadOnlyList<string> known = Core.Mesh.Entries.TlsSettings.KnownCurves;
        string[] curves = Suites(keys.Text(path));
        foreach (string curve in curves)
        {
            if (!known.Contains(curve))
                keys.Report($"{path}: invalid curve {curve}, please specify any of [{string.Join(", ", known)}]");
        }

        if (curves.Length > 0)
        {
            keys.Warnings.NoEffect(path, $"{path} has no effect: the system's TLS library chooses the curves. "
                + "To limit them for the whole agent, set Groups in the file that OPENSSL_CONF names");
        }
    }

    private static TlsInterfaceSettings ReadInterface(ConfigReader keys, string name) => new(
        Text(keys, name, "ca_file"), Text(keys, name, "ca_path"), Text(keys, name, "cert_file"), Text(keys, name, "key_file"),
        Text(keys, name, "tls_min_version", "TLSv1_2"), Suites(Text(keys, name, "tls_cipher_suites")),
        Flag(keys, name, "verify_incoming"), Flag(keys, name, "verify_outgoing"), keys.Flag($"tls.{name}.use_auto_cert"));

    private static string[] Suites(string text) => text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static string Text(ConfigReader keys, string name, string key, string unset = "") => keys.Text($"tls.{name}.{key}", keys.Text($"tls.defaults.{key}", unset));

    private static bool Flag(ConfigReader keys, string name, string key) => keys.Flag($"tls.{name}.{key}", keys.Flag($"tls.defaults.{key}"));
}

/// <summary>TLS of one interface. Without names of cipher suites, the platform chooses.</summary>
public sealed record TlsInterfaceSettings(
    string CaFile, string CaPath, string CertFile, string KeyFile, string MinVersion, IReadOnlyList<string> CipherSuites, bool VerifyIncoming, bool VerifyOutgoing, bool UseAutoCert);
