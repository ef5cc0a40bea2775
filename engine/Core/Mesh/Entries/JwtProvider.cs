using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries;

/// <summary>
/// Describes an issuer of JSON Web Tokens (JWTs): where its public keys are, and where requests carry its tokens. The entry enforces
/// nothing on its own; intentions and API gateways name it to require a valid token. It cannot be deleted while an intention names it
/// (mesh 4.12).
/// </summary>
public sealed partial class JwtProvider() : ConfigEntry(Description), IDocument
{
    private const long DefaultClockSkewSeconds = 30;

    /// <summary>The kind.</summary>
    public static readonly EntryKind<JwtProvider> Description = new("jwt-provider", EntryRights.AnyService, Fields);

    /// <summary>The value that a token's <c>iss</c> claim must have. Without it, any issuer is accepted.</summary>
    public string Issuer { get; internal set; } = "";

    /// <summary>
    /// The accepted audiences: a token's <c>aud</c> claim must contain one of them. Without the list, any audience is accepted.
    /// </summary>
    public IReadOnlyList<string>? Audiences { get; internal set; }

    /// <summary>
    /// The public keys that the signatures of tokens are verified with. It is required. Only Envoy takes shared secrets (keys of the type
    /// <c>oct</c>): the built-in proxy refuses every token that is signed with HS256, HS384 or HS512.
    /// </summary>
    [Field("JSONWebKeySet")] public JwtKeySet? JsonWebKeySet { get; internal set; }

    /// <summary>
    /// Where a proxy looks for the token in a request; each element has exactly one of <c>Header</c>, <c>QueryParam</c> and <c>Cookie</c>.
    /// Without the list, it looks after <c>Bearer</c> in the <c>Authorization</c> header, and in the query parameter <c>access_token</c>.
    /// </summary>
    public IReadOnlyList<JwtLocation>? Locations { get; internal set; }

    /// <summary>
    /// Passes the payload of a verified token to the service in a header, so that the service can read the claims without verifying them
    /// again.
    /// </summary>
    public JwtForwarding? Forwarding { get; internal set; }

    /// <summary>
    /// By how many seconds a token may be expired or not yet valid, to allow for clocks that differ. <c>0</c> selects the default.
    /// </summary>
    [Field(Default = "30")] public long ClockSkewSeconds { get; internal set; }

    /// <summary>Each proxy's cache of verified tokens, which saves checking a signature for every request.</summary>
    public JwtCache? CacheConfig { get; internal set; }

    /// <inheritdoc/>
    public override IEnumerable<string> Warnings() => JsonWebKeySet?.Local?.HasSharedSecret() == true
        ? ["The JWKS has a shared secret (kty \"oct\"), which only Envoy uses. The built-in proxy refuses every token that is signed with "
            + "HS256, HS384 or HS512. Sign with RS256, ES256 or EdDSA."]
        : [];

    internal override void Normalize()
    {
        if (ClockSkewSeconds == 0)
            ClockSkewSeconds = DefaultClockSkewSeconds;
    }

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        if (JsonWebKeySet is null)
            problems.Add("JSONWebKeySet is required");
        else
            JsonWebKeySet.Validate(problems);

        // Clients see the problems of all locations as one.
        var locations = new EntryProblems();
        foreach (JwtLocation location in Locations ?? [])
            location.Validate(locations);
        problems.AddIf(locations.Texts.Count > 0, MultiError.Of(locations.Texts));
        problems.AddIf(Forwarding is { HeaderName: "" }, "Header name required for forwarding config");
    }
}

/// <summary>One place of a token in a request: a header, a query parameter or a cookie.</summary>
public sealed partial class JwtLocation : IDocument
{
    /// <summary>Takes the token from a request header.</summary>
    public JwtHeaderLocation? Header { get; internal set; }

    /// <summary>Takes the token from a query parameter. The parameter is passed on to the service.</summary>
    public JwtNamedLocation? QueryParam { get; internal set; }

    /// <summary>Takes the token from a cookie.</summary>
    public JwtNamedLocation? Cookie { get; internal set; }

    internal void Validate(EntryProblems problems)
    {
        int count = (Header is null ? 0 : 1) + (QueryParam is null ? 0 : 1) + (Cookie is null ? 0 : 1);
        if (count != 1)
        {
            problems.Add("must set exactly one of: JWT location header, query param or cookie");
            return;
        }

        problems.AddIf(Header is { Name: "" }, "JWT location header name must be specified");
        problems.AddIf(QueryParam is { Name: "" }, "JWT location query param name must be specified");
        problems.AddIf(Cookie is { Name: "" }, "JWT location cookie name must be specified");
    }
}

/// <summary>A header with a token.</summary>
public sealed partial class JwtHeaderLocation : IDocument
{
    /// <summary>The name of the header, such as <c>Authorization</c>. It is required.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>The text that precedes the token in the header's value, such as <c>"Bearer "</c> with its space.</summary>
    public string ValuePrefix { get; internal set; } = "";

    /// <summary>Passes the header on to the service. Otherwise the proxy removes a header with a valid token.</summary>
    public bool Forward { get; internal set; }
}

/// <summary>A query parameter or cookie with a token.</summary>
public sealed partial class JwtNamedLocation : IDocument
{
    /// <summary>The name of the query parameter or cookie. It is required.</summary>
    public string Name { get; internal set; } = "";
}

/// <summary>How the service receives the verified token.</summary>
public sealed partial class JwtForwarding : IDocument
{
    /// <summary>
    /// The header in which the service receives the token's payload, encoded in base64url. It is required. Give each provider a header of
    /// its own.
    /// </summary>
    public string HeaderName { get; internal set; } = "";

    /// <summary>Pads the encoded payload with <c>=</c>, for decoders that require padding.</summary>
    [Field(FieldStyle.Shown)] public bool PadForwardPayloadHeader { get; internal set; }
}

/// <summary>Cache of verified tokens.</summary>
public sealed partial class JwtCache : IDocument
{
    /// <summary>The most tokens that the cache holds.</summary>
    [Field(Default = "100")] public long Size { get; internal set; }
}
