using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Api.Proxy;
using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Envoy;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>What all parts of one translation share: its input, and the resources so far. Use once.</summary>
internal sealed partial class Translation(ProxySetup setup, string envoyVersion)
{
    private readonly Dictionary<string, bool> _expressions = [];
    private readonly Dictionary<string, JsonObject> _routes = [];
    private readonly HashSet<string> _reported = [];
    private readonly bool _is140 = Version.TryParse(envoyVersion.Split('-')[0], out Version? version) && version >= new Version(1, 40);

    public ProxySetup Setup => setup;

    public ProxyPlan Plan => setup.Plan;

    public PlanEnvoy Envoy { get; } = setup.Plan.Envoy ?? new PlanEnvoy();

    public EnvoyResources Resources { get; } = new();

    public EnvoySettings Settings => field ??= new EnvoySettings(Envoy.ConfigJson, Report);

    public Formats Formats => field ??= new Formats(_is140, Report);

    public JwtProviders Tokens => field ??= new JwtProviders(this);

    public void Report(string problem)
    {
        if (_reported.Add(problem))
            Resources.Problems.Add(problem);
    }

    /// <summary>Returns the source of resources that come over the proxy's own stream.</summary>
    public JsonObject Ads() => Message(
        ("ads", Message()),
        ("resourceApiVersion", "V3"),
        ("initialFetchTimeout",
            Settings.Number("xds_fetch_timeout_ms") is { } ms ? Duration(ms * NanosecondsPerMillisecond) ?? "0s" : null));

    /// <summary>True if Envoy takes a regular expression, or if it is empty. With a wrong one it would keep its old rules.</summary>
    public bool Compiles(string expression)
    {
        if (!_expressions.TryGetValue(expression, out bool compiles))
        {
            compiles = expression.Length == 0
                || (GoRegex.TryCompile(expression, out _, out _) && !(_is140 && EscapeBeyondByte().IsMatch(expression)));
            _expressions.Add(expression, compiles);
        }

        if (!compiles)
            Report($"{GoQuote.Quote(expression)} is no regular expression: its route is left out, its permission denies all");
        return compiles;
    }

    /// <summary>True if Envoy takes the name of a header to look for. No request has a header with another name.</summary>
    public bool IsHeader(string name)
    {
        bool isValid = name.Length > 0 && !name.AsSpan().ContainsAny('\0', '\r', '\n');
        if (!isValid)
            Report($"{GoQuote.Quote(name)} is no name of a header: its route or hash is left out, its permission denies all");
        return isValid;
    }

    /// <summary>Adds routes for discovery, and returns their name. It gets a number if other routes have it already.</summary>
    public string AddRoutes(JsonObject routes)
    {
        string wanted = (string)routes["name"]!, name = wanted;
        for (int number = 2; _routes.TryGetValue(name, out JsonObject? known); number++)
        {
            if (JsonNode.DeepEquals(known, routes))
                return name;
            routes["name"] = name = $"{wanted}~{number}";
        }

        _routes.Add(name, routes);
        Resources.Routes.Add(routes);
        return name;
    }

    /// <summary>Envoy 1.40 reads expressions as bytes, and refuses an escape above FF.</summary>
    [GeneratedRegex(@"(?<!\\)(?:\\\\)*\\(?:x\{0*[1-9A-Fa-f][0-9A-Fa-f]{2,}\}|[4-7][0-7]{2})")]
    private static partial Regex EscapeBeyondByte();
}
