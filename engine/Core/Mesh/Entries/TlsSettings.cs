using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Versions and cipher suites of TLS connections (mesh 4.6, 4.9).</summary>
public sealed partial class TlsSettings : IDocument
{
    private const string Auto = "TLS_AUTO";
    private const string Newest = "TLSv1_3";

    /// <summary>In ascending order.</summary>
    private static readonly string[] s_versions = [Auto, "TLSv1_0", "TLSv1_1", "TLSv1_2", Newest];

    /// <summary>The curves that can be named, here and in the configuration of an agent.</summary>
    public static IReadOnlyList<string> KnownCurves { get; } = ["X25519MLKEM768", "X25519", "P-256", "P-384", "P-521"];

    private static readonly HashSet<string> s_cipherSuites =
    [
        .. new[] { "ECDHE_ECDSA", "ECDHE_RSA", "RSA" }.SelectMany(static exchange => new[]
        {
            $"TLS_{exchange}_WITH_AES_128_CBC_SHA",
            $"TLS_{exchange}_WITH_AES_256_CBC_SHA",
            $"TLS_{exchange}_WITH_AES_128_GCM_SHA256",
            $"TLS_{exchange}_WITH_AES_256_GCM_SHA384",
        }),
        "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
        "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
    ];

    /// <summary>
    /// The oldest TLS version to allow: <c>TLS_AUTO</c> (the proxy's choice), <c>TLSv1_0</c>, <c>TLSv1_1</c>, <c>TLSv1_2</c> or
    /// <c>TLSv1_3</c>. The built-in proxy never uses a version below 1.2.
    /// </summary>
    /// <value>TLSv1_2</value>
    [Field("TLSMinVersion")] public string MinVersion { get; internal set; } = "";

    /// <summary>The newest TLS version to allow, with the same values as the minimum version. It must not be older than that one.</summary>
    /// <value>TLSv1_3</value>
    [Field("TLSMaxVersion")] public string MaxVersion { get; internal set; } = "";

    /// <summary>
    /// The cipher suites for TLS 1.2 and older: <c>TLS_ECDHE_ECDSA_WITH_</c>, <c>TLS_ECDHE_RSA_WITH_</c> or <c>TLS_RSA_WITH_</c>, followed
    /// by <c>AES_128_GCM_SHA256</c>, <c>AES_256_GCM_SHA384</c>, <c>AES_128_CBC_SHA</c>, <c>AES_256_CBC_SHA</c> or, with ECDHE only,
    /// <c>CHACHA20_POLY1305_SHA256</c>. The list is refused if the minimum version is <c>TLSv1_3</c>. The built-in proxy applies it only on
    /// Linux.
    /// </summary>
    public IReadOnlyList<string>? CipherSuites { get; internal set; }

    /// <summary>
    /// The curves for the key exchange, the preferred one first: <c>X25519MLKEM768</c>, <c>X25519</c>, <c>P-256</c>, <c>P-384</c> or
    /// <c>P-521</c>, each at most once. It has an effect only in Envoy.
    /// </summary>
    [Field("ECDHCurves")] public IReadOnlyList<string>? Curves { get; internal set; }

    /// <summary>Reports unknown names and combinations that no connection can use.</summary>
    internal static void Validate(string prefix, string minVersion, string maxVersion, IReadOnlyList<string>? cipherSuites, EntryProblems problems)
    {
        foreach (string version in new[] { minVersion, maxVersion })
        {
            problems.AddIf(version.Length > 0 && !s_versions.Contains(version),
                $"{prefix}no matching TLS version found for {version}, please specify one of [{string.Join(", ", s_versions)}]");
        }

        // 0 and -1: no bound.
        int min = Array.IndexOf(s_versions, minVersion);
        int max = Array.IndexOf(s_versions, maxVersion);
        problems.AddIf(min > 0 && max > 0 && max < min, $"{prefix}configuring max version {maxVersion} less than the configured min version {minVersion} is invalid");
        if (cipherSuites is null)
            return;
        problems.AddIf(minVersion == Newest,
            $"{prefix}configuring CipherSuites is only applicable to connections negotiated with TLS 1.2 or earlier, TLSMinVersion is set to {minVersion}");
        string[] unknown = [.. cipherSuites.Where(static suite => !s_cipherSuites.Contains(suite))];
        problems.AddIf(unknown.Length > 0, $"{prefix}no matching Envoy TLS cipher suite found for {string.Join(',', unknown)}");
    }

    internal void Validate(string prefix, EntryProblems problems)
    {
        Validate(prefix, MinVersion, MaxVersion, CipherSuites, problems);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (string curve in Curves ?? [])
        {
            problems.AddIf(!KnownCurves.Contains(curve),
                $"{prefix}no matching ECDH curve found for {curve}, please specify one of [{string.Join(", ", KnownCurves)}]");
            problems.AddIf(!seen.Add(curve), $"{prefix}ECDH curve {curve} is listed twice");
        }
    }
}
