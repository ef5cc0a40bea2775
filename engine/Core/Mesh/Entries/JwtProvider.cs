using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries;

/// <summary>An issuer of JSON web tokens that intentions can require (mesh 4.12).</summary>
public sealed partial class JwtProvider() : ConfigEntry(Description), IDocument
{
    private const long DefaultClockSkewSeconds = 30;

    /// <summary>The kind.</summary>
    public static readonly EntryKind<JwtProvider> Description = new("jwt-provider", EntryRights.AnyService, Fields);

    /// <summary>Required issuer; empty for any.</summary>
    public string Issuer { get; internal set; } = "";

    /// <summary>Accepted audiences; null for any.</summary>
    public IReadOnlyList<string>? Audiences { get; internal set; }

    /// <summary>Keys that tokens are verified with.</summary>
    [Field("JSONWebKeySet")] public JwtKeySet? JsonWebKeySet { get; internal set; }

    /// <summary>Where requests have their token; null for the default.</summary>
    public IReadOnlyList<JwtLocation>? Locations { get; internal set; }

    /// <summary>How the service receives the verified token. Optional.</summary>
    public JwtForwarding? Forwarding { get; internal set; }

    /// <summary>Tolerated difference of clocks.</summary>
    [Field(Default = "30")] public long ClockSkewSeconds { get; internal set; }

    /// <summary>Cache of verified tokens. Optional.</summary>
    public JwtCache? CacheConfig { get; internal set; }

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
    /// <summary>A header. Optional.</summary>
    public JwtHeaderLocation? Header { get; internal set; }

    /// <summary>A query parameter. Optional.</summary>
    public JwtNamedLocation? QueryParam { get; internal set; }

    /// <summary>A cookie. Optional.</summary>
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
    /// <summary>Name of the header.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>Text before the token, such as <c>Bearer </c>. Optional.</summary>
    public string ValuePrefix { get; internal set; } = "";

    /// <summary>True if the service receives the header, too.</summary>
    public bool Forward { get; internal set; }
}

/// <summary>A query parameter or cookie with a token.</summary>
public sealed partial class JwtNamedLocation : IDocument
{
    /// <summary>Its name.</summary>
    public string Name { get; internal set; } = "";
}

/// <summary>How the service receives the verified token.</summary>
public sealed partial class JwtForwarding : IDocument
{
    /// <summary>Name of the header.</summary>
    public string HeaderName { get; internal set; } = "";

    /// <summary>True if the base64 text in it is padded.</summary>
    [Field(FieldStyle.Shown)] public bool PadForwardPayloadHeader { get; internal set; }
}

/// <summary>Cache of verified tokens.</summary>
public sealed partial class JwtCache : IDocument
{
    /// <summary>Maximum number of tokens; 0 for the default.</summary>
    [Field(Default = "100")] public long Size { get; internal set; }
}
