using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Identities;

/// <summary>
/// Settings of the certificate authority, of all providers (mesh 1.2). They are kept as the document that a client wrote; this is its meaning. Immutable after reading.
/// </summary>
[Field(FieldStyle.OneWord)]
public sealed partial class AuthoritySettings : IDocument
{
    private const long Hour = 3600 * GoDuration.Second;

    /// <summary>Shown in place of a secret. Written back, it stands for the stored secret.</summary>
    private const string Hidden = "hidden";

    /// <summary>Keys whose values are secrets, in any case and at any depth.</summary>
    private static readonly HashSet<string> s_secrets = new(StringComparer.OrdinalIgnoreCase)
    {
        "PrivateKey", "Token", "secret_id", "jwt", "password", "totp", "secret_key", "session_token", "web_identity_token", "pkcs7",
        "signature", "nonce", "iam_request_headers", "identity_request_url", "identity_request_headers", "request_headers", "authorization",
    };

    /// <summary>Lifetime of leaf certificates, in nanoseconds.</summary>
    [Field("LeafCertTTL")] public long LeafTtlNs { get; private set; } = 72 * Hour;

    /// <summary>Lifetime of intermediate certificates, in nanoseconds.</summary>
    [Field("IntermediateCertTTL")] public long IntermediateTtlNs { get; private set; } = 8760 * Hour;

    /// <summary>Lifetime of new roots, in nanoseconds.</summary>
    [Field("RootCertTTL")] public long RootTtlNs { get; private set; } = 87600 * Hour;

    /// <summary>Type of new keys: <c>ec</c> or <c>rsa</c>.</summary>
    [Field("PrivateKeyType")] public string KeyType { get; private set; } = "ec";

    /// <summary>Length of new keys in bits.</summary>
    [Field("PrivateKeyBits")] public long KeyBits { get; private set; } = 256;

    /// <summary>Certificates that a server signs per second; 0 for no limit.</summary>
    [Field("CSRMaxPerSecond")] public double MaxPerSecond { get; private set; } = 50;

    /// <summary>Certificates that a server signs at the same time, if there is no limit per second; 0 for no limit.</summary>
    [Field("CSRMaxConcurrent")] public long MaxConcurrent { get; private set; }

    /// <summary>True if the rules for lifetimes and keys do not apply.</summary>
    public bool SkipValidate { get; private set; }

    /// <summary>The root's key in PEM; empty for a new one. Secret.</summary>
    public string PrivateKey { get; private set; } = "";

    /// <summary>The root in PEM; empty for a new one.</summary>
    [Field("RootCert")] public string RootCertificate { get; private set; } = "";

    /// <summary>Vault: URL of the server.</summary>
    public string Address { get; private set; } = "";

    /// <summary>Vault: token. Secret.</summary>
    public string Token { get; private set; } = "";

    /// <summary>Vault: how to log in without a token. Optional.</summary>
    [Field("AuthMethod")] public VaultLogin? Login { get; private set; }

    /// <summary>Vault: path of the root's PKI engine.</summary>
    [Field("RootPKIPath")] public string RootPath { get; private set; } = "";

    /// <summary>Vault: namespace of the root's PKI engine.</summary>
    [Field("RootPKINamespace")] public string RootNamespace { get; private set; } = "";

    /// <summary>Vault: path of the PKI engine that signs leaf certificates.</summary>
    [Field("IntermediatePKIPath")] public string IntermediatePath { get; private set; } = "";

    /// <summary>Vault: namespace of the PKI engine that signs leaf certificates.</summary>
    [Field("IntermediatePKINamespace")] public string IntermediateNamespace { get; private set; } = "";

    /// <summary>Vault: namespace of all requests without their own.</summary>
    public string Namespace { get; private set; } = "";

    /// <summary>Vault: file with the authorities that its certificate must come from.</summary>
    [Field("CAFile")] public string CaFile { get; private set; } = "";

    /// <summary>Vault: folder with such files.</summary>
    [Field("CAPath")] public string CaPath { get; private set; } = "";

    /// <summary>Vault: file with a client certificate.</summary>
    public string CertFile { get; private set; } = "";

    /// <summary>Vault: file with the key of the client certificate.</summary>
    public string KeyFile { get; private set; } = "";

    /// <summary>Vault: name in its certificate.</summary>
    [Field("TLSServerName")] public string TlsServerName { get; private set; } = "";

    /// <summary>Vault: true if its certificate is not verified.</summary>
    [Field("TLSSkipVerify")] public bool TlsSkipVerify { get; private set; }

    /// <summary>Lifetime of leaf certificates.</summary>
    public TimeSpan LeafTtl => GoDuration.ToTimeSpan(LeafTtlNs);

    /// <summary>Reads a stored document. Keys without a meaning are ignored.</summary>
    /// <param name="document">A JSON object.</param>
    /// <param name="problem">The first value that has the wrong type; null if there is none.</param>
    public static AuthoritySettings Read(ReadOnlySpan<byte> document, out string? problem)
    {
        var settings = new AuthoritySettings();
        var reader = new DocumentReader(DocumentSource.Client);
        Fields.ReadMembers(settings, MembersOf(document), "", reader, static _ => true);
        problem = reader.Problems.Count > 0 ? reader.Problems[0] : null;
        return settings;
    }

    /// <summary>The document of an agent's file, with the names of the HTTP API. What the file does not set has its default (mesh 1.3).</summary>
    /// <param name="members">The object <c>ca_config</c>. Optional.</param>
    public static byte[] FromFile(SortedList<string, object?>? members)
    {
        SortedList<string, object?> named = Named(members ?? [], Fields.NameOf);
        if (Documents.Members(named.GetValueOrDefault("AuthMethod")) is { } login)
            named["AuthMethod"] = Named(login, VaultLogin.Fields.NameOf);
        named.TryAdd("LeafCertTTL", "72h");
        named.TryAdd("IntermediateCertTTL", "8760h");
        named.TryAdd("RootCertTTL", "87600h");
        return Encode(named);
    }

    /// <summary>
    /// The document of a client's request. Secrets that it shows as hidden are those of the stored document, unless they would be sent to another server: then they are missing.
    /// </summary>
    /// <param name="members">The object in the request. Optional.</param>
    /// <param name="stored">The document in force; empty if there is none.</param>
    public static byte[] FromClient(SortedList<string, object?>? members, ReadOnlySpan<byte> stored)
    {
        byte[] restored = Encode(Restored(members ?? [], MembersOf(stored)));
        return ReceiverOf(restored) == ReceiverOf(stored) ? restored : Encode(Restored(members ?? [], null));
    }

    /// <summary>Returns <c>cluster_id</c> in lower case: empty if a document has none, null if it is no UUID (mesh 1.3).</summary>
    public static string? ClusterIdOf(ReadOnlySpan<byte> document) => Find(MembersOf(document), "cluster_id") switch
    {
        null or "" => "",
        string { Length: 36 } text when Guid.TryParseExact(text, "D", out Guid id) => id.ToString(),
        _ => null,
    };

    /// <summary>A stored document as clients may see it: without its secrets, unless the servers reveal them.</summary>
    public static SortedList<string, object?> Shown(ReadOnlySpan<byte> document, bool reveals = false) =>
        reveals ? MembersOf(document) : Mapped(MembersOf(document), Shown);

    /// <summary>True if both lead to the same key and root (mesh 1.2).</summary>
    public bool HasKeyOf(AuthoritySettings other) =>
        (PrivateKey, RootCertificate, KeyType, KeyBits) == (other.PrivateKey, other.RootCertificate, other.KeyType, other.KeyBits);

    /// <summary>Returns the first rule that the settings break, in the words of clients; null if there is none (mesh 1.2).</summary>
    public string? Problem()
    {
        if (SkipValidate)
            return null;
        if (RootTtlNs < IntermediateTtlNs)
            return $"root cert TTL is set and is not greater than intermediate cert ttl. root cert ttl: {GoDuration.Format(RootTtlNs)}, intermediate cert ttl: {GoDuration.Format(IntermediateTtlNs)}";
        if (LeafTtlNs < Hour)
            return "leaf cert TTL must be greater or equal than 1h0m0s";
        if (LeafTtlNs > 8760 * Hour)
            return "leaf cert TTL must be less than 8760h0m0s";
        if (IntermediateTtlNs < 3 * Hour)
            return "Intermediate Cert TTL must be greater or equal than 3h";
        if (IntermediateTtlNs < 3 * LeafTtlNs)
            return $"Intermediate Cert TTL must be greater or equal than 3 * LeafCertTTL (>={GoDuration.Format(3 * LeafTtlNs)}).";
        return KeyType switch
        {
            "ec" => KeyBits is 224 or 256 or 384 or 521 ? null : "EC key length must be one of (224, 256, 384, 521) bits",
            "rsa" => KeyBits is 2048 or 4096 ? null : "RSA key length must be 2048 or 4096 bits",
            _ => "private key type must be either 'ec' or 'rsa'",
        };
    }

    /// <summary>Everything that decides which server gets the secrets.</summary>
    private static (string, string, bool, string, string) ReceiverOf(ReadOnlySpan<byte> document)
    {
        AuthoritySettings settings = Read(document, out _);
        return (settings.Address, settings.TlsServerName, settings.TlsSkipVerify, settings.CaFile, settings.CaPath);
    }

    private static byte[] Encode(SortedList<string, object?> members) => CompactJson.BytesOf(json => json.Any(members));

    private static SortedList<string, object?> MembersOf(ReadOnlySpan<byte> document)
    {
        if (document.IsEmpty)
            return [];
        var json = new GoJsonReader(document);
        return json.ReadAny() as SortedList<string, object?> ?? [];
    }

    private static SortedList<string, object?> Named(SortedList<string, object?> members, Func<string, string> nameOf)
    {
        var named = new SortedList<string, object?>(StringComparer.Ordinal);
        foreach ((string key, object? value) in members)
            named[nameOf(key)] = value;
        return named;
    }

    private static object? Shown(string key, object? value) => value switch
    {
        string { Length: > 0 } when s_secrets.Contains(key) => Hidden,
        SortedList<string, object?> inner => Mapped(inner, Shown),
        List<object?> items => items.ConvertAll(item => Shown(key, item)),
        _ => value,
    };

    private static SortedList<string, object?> Restored(SortedList<string, object?> members, SortedList<string, object?>? stored) =>
        Mapped(members, (key, value) => Restored(key, value, Find(stored ?? [], key)));

    private static object? Restored(string key, object? value, object? stored) => value switch
    {
        Hidden when s_secrets.Contains(key) => stored,
        SortedList<string, object?> inner => Restored(inner, stored as SortedList<string, object?>),
        List<object?> items => items.Select((item, index) => Restored(key, item, (stored as List<object?>)?.ElementAtOrDefault(index))).ToList(),
        _ => value,
    };

    private static object? Find(SortedList<string, object?> members, string key) => members.FirstOrDefault(member => string.Equals(member.Key, key, StringComparison.OrdinalIgnoreCase)).Value;

    private static SortedList<string, object?> Mapped(SortedList<string, object?> members, Func<string, object?, object?> map)
    {
        var mapped = new SortedList<string, object?>(members.Count, StringComparer.Ordinal);
        foreach ((string key, object? value) in members)
            mapped.Add(key, map(key, value));
        return mapped;
    }
}

/// <summary>How the servers log in to Vault (mesh 1.2).</summary>
[Field(FieldStyle.OneWord)]
public sealed partial class VaultLogin : IDocument
{
    /// <summary>Type of the auth method.</summary>
    public string Type { get; private set; } = "";

    /// <summary>Path of the auth method; empty for its type.</summary>
    public string MountPath { get; private set; } = "";

    /// <summary>What the auth method needs, as compact JSON. Secret.</summary>
    [Field("Params", Type = nameof(FieldTypes.Json))] public string? Parameters { get; private set; }
}
