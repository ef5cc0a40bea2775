using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds.Accepted;
using Praetor.Api.Proxy;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Envoy;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>What all parts of one translation share: its input, and the resources so far. Use once.</summary>
internal sealed class Translation(ProxySetup setup, string envoyVersion)
{
    private const int MaxParameterBytes = 1024;

    private readonly Dictionary<string, string?> _expressions = [];
    private readonly Dictionary<string, JsonObject> _routes = [];
    private readonly HashSet<string> _reported = [];
    private readonly EnvoyRelease _release = EnvoyRelease.Of(envoyVersion);

    public ProxySetup Setup => setup;

    public ProxyPlan Plan => setup.Plan;

    public PlanEnvoy Envoy { get; } = setup.Plan.Envoy ?? new PlanEnvoy();

    public EnvoyResources Resources { get; } = new();

    public EnvoySettings Settings => field ??= new EnvoySettings(Envoy.ConfigJson, Report);

    public Formats Formats => field ??= new Formats(_release.Is140, Report) { IsForRequests = true };

    public Formats ConnectionFormats => field ??= new Formats(_release.Is140, Report);

    public JwtProviders Tokens => field ??= new JwtProviders(this);

    public void Report(string problem)
    {
        if (_reported.Add(problem))
            Resources.Problems.Add(problem);
    }

    /// <summary>Returns the source of endpoints. At a time-out Envoy puts an empty cluster in the place of one that works.</summary>
    public JsonObject Ads() =>
        OwnStream().With(("initialFetchTimeout", Duration(Settings.Number("xds_fetch_timeout_ms") * NanosecondsPerMillisecond)));

    /// <summary>True if Envoy takes a regular expression, or if it is empty. With a wrong one it would keep its old rules.</summary>
    public bool Compiles(string expression)
    {
        if (!_expressions.TryGetValue(expression, out string? fault))
            _expressions.Add(expression, fault = expression.Length == 0 ? null : Expressions.FaultOf(expression, _release));
        if (fault is not null)
            Report($"{GoQuote.Quote(expression)} {fault}: its route is left out, its permission denies all");
        return fault is null;
    }

    /// <summary>True if Envoy takes the name of a query parameter to look for.</summary>
    public bool IsParameter(string name)
    {
        bool isValid = Encoding.UTF8.GetByteCount(name) is > 0 and <= MaxParameterBytes;
        if (!isValid)
            Report($"a route is left out: for Envoy the name of a query parameter has 1 to {MaxParameterBytes} bytes");
        return isValid;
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
}
