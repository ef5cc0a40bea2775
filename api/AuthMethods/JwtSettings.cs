using Praetor.Api.Jwt;

namespace Praetor.Api.AuthMethods;

/// <summary>Settings of an auth method of type <c>jwt</c> (acl 5.5). Leeways are in seconds.</summary>
internal sealed class JwtSettings
{
    private const long NsPerSecond = 1_000_000_000;

    /// <summary>Reads and checks the settings.</summary>
    /// <exception cref="AuthRefusedException">The settings are invalid.</exception>
    public JwtSettings(MethodSettings from)
    {
        PublicKeys = from.Texts("JWTValidationPubKeys");
        KeysUrl = from.Text("JWKSURL");
        KeysAuthorities = from.Text("JWKSCACert");
        ProviderUrl = from.Text("OIDCDiscoveryURL");
        ProviderAuthorities = from.Text("OIDCDiscoveryCACert");
        Algorithms = from.Texts("JWTSupportedAlgs") is { Length: > 0 } algorithms ? algorithms : ["RS256"];
        Issuer = from.Text("BoundIssuer");
        Audiences = from.Texts("BoundAudiences");
        Values = from.Map("ClaimMappings");
        Lists = from.Map("ListClaimMappings");
        ExpirationLeeway = Leeway(from.Number("ExpirationLeeway"), 150);
        NotBeforeLeeway = Leeway(from.Number("NotBeforeLeeway"), 150);
        ClockSkewLeeway = Leeway(from.Number("ClockSkewLeeway"), 60);
        from.ThrowIfWrong();

        if (new[] { PublicKeys.Length, KeysUrl.Length, ProviderUrl.Length }.Count(static length => length > 0) != 1)
            throw new AuthRefusedException(
                "exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for type \"jwt\"");
        if (KeysAuthorities.Length > 0 && KeysUrl.Length == 0)
            throw new AuthRefusedException("'JWKSCACert' should not be set unless 'JWKSURL' is set");
        if (ProviderAuthorities.Length > 0 && ProviderUrl.Length == 0)
            throw new AuthRefusedException("'OIDCDiscoveryCACert' should not be set unless 'OIDCDiscoveryURL' is set");
        if (Array.Find(Algorithms, static name => !VerificationKeys.Algorithms.Contains(name)) is { } unknown)
            throw new AuthRefusedException($"Invalid supported algorithm: {unknown}");
        ThrowIfTwice("ClaimMappings", Values);
        ThrowIfTwice("ListClaimMappings", Lists);
    }

    /// <summary>Keys in PEM form; empty if they are published.</summary>
    public string[] PublicKeys { get; }

    /// <summary>URL of the published keys. Optional.</summary>
    public string KeysUrl { get; }

    /// <summary>Trusted authorities for that URL, in PEM form; empty for those of the system.</summary>
    public string KeysAuthorities { get; }

    /// <summary>URL of the OpenID Connect provider. Optional.</summary>
    public string ProviderUrl { get; }

    /// <summary>Trusted authorities for the provider, in PEM form; empty for those of the system.</summary>
    public string ProviderAuthorities { get; }

    /// <summary>Allowed signature algorithms of the provider.</summary>
    public string[] Algorithms { get; }

    /// <summary>Required issuer of tokens; empty for any.</summary>
    public string Issuer { get; }

    /// <summary>Allowed audiences. A token needs at least one of them.</summary>
    public string[] Audiences { get; }

    /// <summary>Field names for single values, by claim.</summary>
    public SortedList<string, string> Values { get; }

    /// <summary>Field names for lists, by claim.</summary>
    public SortedList<string, string> Lists { get; }

    /// <summary>Lifetime of tokens without an expiration time.</summary>
    public double ExpirationLeeway { get; }

    /// <summary>Time before the expiration from which a token is valid, if it has no start time.</summary>
    public double NotBeforeLeeway { get; }

    /// <summary>Allowed difference between clocks.</summary>
    public double ClockSkewLeeway { get; }

    private static double Leeway(long ns, double unsetSeconds) => ns == 0 ? unsetSeconds : Math.Max(0, ns) / (double)NsPerSecond;

    private static void ThrowIfTwice(string what, SortedList<string, string> names)
    {
        if (names.Values.GroupBy(static name => name).FirstOrDefault(static same => same.Skip(1).Any()) is { } twice)
            throw new AuthRefusedException($"{what} contains multiple mappings for key {Core.Codec.GoQuote.Quote(twice.Key)}");
    }
}
