using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries;

/// <summary>An issuer of JSON web tokens that intentions can require (mesh 4.12).</summary>
public sealed class JwtProvider : ConfigEntry
{
    private const long DefaultClockSkewSeconds = 30;

    /// <summary>The kind.</summary>
    public static readonly EntryKind<JwtProvider> Description = new("jwt-provider", EntryRights.AnyService, new ObjectFields<JwtProvider>()
        .String("Issuer", static e => e.Issuer, static (e, v) => e.Issuer = v)
        .StringList("Audiences", static e => e.Audiences, static (e, v) => e.Audiences = v)
        .Object("JSONWebKeySet", JwtKeySet.Fields, static e => e.JsonWebKeySet, static (e, v) => e.JsonWebKeySet = v)
        .ObjectList("Locations", JwtLocation.Fields, static e => e.Locations, static (e, v) => e.Locations = v)
        .Object("Forwarding", JwtForwarding.Fields, static e => e.Forwarding, static (e, v) => e.Forwarding = v)
        .Int("ClockSkewSeconds", static e => e.ClockSkewSeconds, static (e, v) => e.ClockSkewSeconds = v).Default("30")
        .Object("CacheConfig", JwtCache.Fields, static e => e.CacheConfig, static (e, v) => e.CacheConfig = v));

    /// <inheritdoc/>
    public override EntryKind Kind => Description;

    /// <summary>Keys that tokens are verified with.</summary>
    public JwtKeySet? JsonWebKeySet { get; internal set; }

    /// <summary>Required issuer; empty for any.</summary>
    public string Issuer { get; internal set; } = "";

    /// <summary>Accepted audiences; null for any.</summary>
    public IReadOnlyList<string>? Audiences { get; internal set; }

    /// <summary>Where requests have their token; null for the default.</summary>
    public IReadOnlyList<JwtLocation>? Locations { get; internal set; }

    /// <summary>How the service receives the verified token. Optional.</summary>
    public JwtForwarding? Forwarding { get; internal set; }

    /// <summary>Tolerated difference of clocks.</summary>
    public long ClockSkewSeconds { get; internal set; }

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
public sealed class JwtLocation
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwtLocation> Fields = new ObjectFields<JwtLocation>()
        .Object("Header", JwtHeaderLocation.Fields, static l => l.Header, static (l, v) => l.Header = v)
        .Object("QueryParam", JwtNamedLocation.Fields, static l => l.QueryParam, static (l, v) => l.QueryParam = v)
        .Object("Cookie", JwtNamedLocation.Fields, static l => l.Cookie, static (l, v) => l.Cookie = v);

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
public sealed class JwtHeaderLocation
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwtHeaderLocation> Fields = new ObjectFields<JwtHeaderLocation>()
        .String("Name", static h => h.Name, static (h, v) => h.Name = v)
        .String("ValuePrefix", static h => h.ValuePrefix, static (h, v) => h.ValuePrefix = v)
        .Bool("Forward", static h => h.Forward, static (h, v) => h.Forward = v);

    /// <summary>Name of the header.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>Text before the token, such as <c>Bearer </c>. Optional.</summary>
    public string ValuePrefix { get; internal set; } = "";

    /// <summary>True if the service receives the header, too.</summary>
    public bool Forward { get; internal set; }
}

/// <summary>A query parameter or cookie with a token.</summary>
public sealed class JwtNamedLocation
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwtNamedLocation> Fields = new ObjectFields<JwtNamedLocation>()
        .String("Name", static l => l.Name, static (l, v) => l.Name = v);

    /// <summary>Its name.</summary>
    public string Name { get; internal set; } = "";
}

/// <summary>How the service receives the verified token.</summary>
public sealed class JwtForwarding
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwtForwarding> Fields = new ObjectFields<JwtForwarding>()
        .String("HeaderName", static f => f.HeaderName, static (f, v) => f.HeaderName = v)
        .Bool("PadForwardPayloadHeader", static f => f.PadForwardPayloadHeader, static (f, v) => f.PadForwardPayloadHeader = v, FieldStyle.Shown);

    /// <summary>Name of the header.</summary>
    public string HeaderName { get; internal set; } = "";

    /// <summary>True if the base64 text in it is padded.</summary>
    public bool PadForwardPayloadHeader { get; internal set; }
}

/// <summary>Cache of verified tokens.</summary>
public sealed class JwtCache
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwtCache> Fields = new ObjectFields<JwtCache>()
        .Int("Size", static c => c.Size, static (c, v) => c.Size = v).Default("100");

    /// <summary>Maximum number of tokens; 0 for the default.</summary>
    public long Size { get; internal set; }
}
