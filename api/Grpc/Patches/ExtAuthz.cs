using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Grpc.Xds.Accepted;
using static Praetor.Api.Grpc.Patches.Shapes;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Has another program decide about each request or connection.</summary>
internal sealed class ExtAuthz : Extension
{
    public const string Name = "builtin/ext-authz";

    public const string LocalCluster = "local_ext_authz";

    private static readonly string[] s_responseLists =
    [
        "AllowedUpstreamHeaders", "AllowedUpstreamHeadersToAppend", "AllowedClientHeaders", "AllowedClientHeadersOnSuccess",
        "DynamicMetadataFromHeaders",
    ];

    private readonly bool _isInbound;
    private readonly FilterPlace _place;
    private readonly GrpcTarget? _grpc;
    private readonly CallTarget _target;
    private readonly JsonObject? _httpService;
    private readonly JsonObject _common;
    private readonly JsonObject _httpOnly;

    public ExtAuthz(Arguments arguments, bool isRequired)
    {
        _isInbound = arguments.IsInbound("ListenerType", "inbound");
        _place = FilterPlace.Of(arguments.Part("InsertOptions"));
        Arguments config = arguments.NeedPart("Config");
        Arguments? grpc = config.Part("GrpcService"), http = config.Part("HttpService");
        if (grpc is null == http is null)
            throw arguments.Error("Config", "needs either GrpcService or HttpService");
        _grpc = grpc is null ? null : new GrpcTarget(grpc, grpc.Duration("Timeout"));
        _target = _grpc?.Target ?? new CallTarget(http!, http!.Duration("Timeout"));
        Arguments? request = http?.Part("AuthorizationRequest");
        _httpService = http is null ? null : Message(
            ("pathPrefix", PathPrefix(http)),
            ("authorizationRequest", request is null ? null : Message(("headersToAdd", ExtensionParts.Headers(request, "HeadersToAdd")))),
            ("authorizationResponse", Response(http.Part("AuthorizationResponse"))));
        _common = Message(
            ("statPrefix", config.Text("StatPrefix", "response")),
            ("transportApiVersion", "V3"),
            ("failureModeAllow", config.Flag("FailureModeAllow", usual: !isRequired)),
            ("includePeerCertificate", config.Flag("IncludePeerCertificate")),
            ("bootstrapMetadataLabelsKey", config.Text("BootstrapMetadataLabelsKey")));
        _httpOnly = Message(
            ("allowedHeaders", Patterns([.. config.Parts("AllowedHeaders"), .. request?.Parts("AllowedHeaders") ?? []])),
            ("clearRouteCache", config.Flag("ClearRouteCache")),
            ("metadataContextNamespaces", Messages.Strings(config.Texts("MetadataContextNamespaces"))),
            ("statusOnError", Status(config)),
            ("withRequestBody", Body(config.Part("WithRequestBody"))));
    }

    public override string? Upstream => _target.Upstream;

    public override void Apply(EnvoyResources resources, Roles roles, string service)
    {
        foreach (JsonObject listener in roles.Listeners(resources, _isInbound))
        {
            foreach (JsonObject chain in OpenChains(listener))
            {
                // The plain chain of permissive mTLS has no requests to ask about.
                bool isPermissive = _isInbound && chain["transportSocket"] is null && Managers(listener).Any();
                if (ManagerOf(chain) is { } manager)
                    _place.InsertHttp(manager, HttpFilter(resources, roles));
                else if (!isPermissive)
                    GuardConnections(chain, resources, roles);
            }
        }
    }

    private void GuardConnections(JsonObject chain, EnvoyResources resources, Roles roles)
    {
        if (_grpc is null)
        {
            const string Problem = "Config.HttpService cannot decide about TCP connections";
            // Among the upstreams there may well be some of each protocol.
            resources.Problems.Add(_isInbound ? throw new FormatException(Problem) : Problem);
            return;
        }

        foreach ((string field, _) in _httpOnly)
            resources.Problems.Add($"Config.{char.ToUpperInvariant(field[0])}{field[1..]} has no effect on TCP connections");
        JsonObject config = _common.Copy();
        config["grpcService"] = _grpc.ServiceIn(resources, roles, LocalCluster);
        _place.InsertNetwork(
            chain, Named("envoy.filters.network.ext_authz", "envoy.extensions.filters.network.ext_authz.v3.ExtAuthz", config));
    }

    private JsonObject HttpFilter(EnvoyResources resources, Roles roles)
    {
        JsonObject config = _common.Copy();
        foreach ((string field, JsonNode? value) in _httpOnly)
            config[field] = value!.DeepClone();
        // There the public listener puts the name of the caller (dataplane 6.1).
        JsonArray namespaces = config.ListAt("metadataContextNamespaces");
        if (!namespaces.Any(static each => (string?)each == "consul"))
            namespaces.Add((JsonNode)"consul");
        if (_grpc is not null)
        {
            config["grpcService"] = _grpc.ServiceIn(resources, roles, LocalCluster);
        }
        else
        {
            string cluster = _target.ClusterIn(resources, roles, LocalCluster, isGrpc: false);
            config["httpService"] = _httpService!.Copy();
            config["httpService"]!["serverUri"] = Message(("uri", cluster), ("cluster", cluster), ("timeout", _target.Timeout ?? "1s"));
        }

        return Named("envoy.filters.http.ext_authz", "envoy.extensions.filters.http.ext_authz.v3.ExtAuthz", config);
    }

    /// <summary>Adds a missing slash, without which Envoy may refuse the listener.</summary>
    private static string PathPrefix(Arguments http)
    {
        string prefix = http.Text("PathPrefix");
        return prefix is "" or ['/', ..] ? prefix : "/" + prefix;
    }

    private static JsonObject? Response(Arguments? response) =>
        response is null ? null : Message([.. s_responseLists.Select(name => (FieldOf(name), (JsonNode?)Patterns(response.Parts(name))))]);

    private static JsonObject? Patterns(List<Arguments> matchers) =>
        Messages.Repeated(matchers.Select(Pattern)) is { } patterns ? Message(("patterns", patterns)) : null;

    private static JsonObject Pattern(Arguments matcher)
    {
        string[] given = [.. ((string[])["Exact", "Prefix", "Suffix", "Contains", "SafeRegex"])
            .Where(kind => matcher.Text(kind).Length > 0)];
        if (given is not [string kind])
            throw matcher.Error("Exact,", "Prefix, Suffix, Contains or SafeRegex is required, and only one of them");
        string text = matcher.Text(kind);
        bool ignoresCase = matcher.Flag("IgnoreCase");
        matcher.Refuse(kind, kind == "SafeRegex" ? Expressions.FaultOf(text, matcher.Findings.Envoy) : null);
        return kind == "SafeRegex" ? Matchers.Pattern(text, ignoresCase) : Message((FieldOf(kind), text), ("ignoreCase", ignoresCase));
    }

    /// <summary>Envoy accepts only the codes that it has a name for.</summary>
    private static JsonObject? Status(Arguments config) => config.Number("StatusOnError") switch
    {
        null or 0 => null,
        long code and (100 or (>= 200 and <= 208) or 226 or (>= 300 and <= 308 and not 306) or (>= 400 and <= 417)
            or (>= 421 and <= 431 and not (425 or 427 or 430)) or (>= 500 and <= 511 and not 509)) => Message(("code", code)),
        _ => throw config.Error("StatusOnError", "must be a status code of HTTP"),
    };

    private static JsonObject? Body(Arguments? body)
    {
        if (body is null || Array.TrueForAll(["MaxRequestBytes", "AllowPartialMessage", "PackAsBytes"], name => body.Raw(name) is null))
            return null;
        // Consul casts it, so -1 is the largest size.
        long most = (body.Number("MaxRequestBytes", least: long.MinValue) ?? 0) & uint.MaxValue;
        return Message(
            ("maxRequestBytes", most > 0 ? most : throw body.Error("MaxRequestBytes", "is required, and must not be 0")),
            ("allowPartialMessage", body.Flag("AllowPartialMessage")),
            ("packAsBytes", body.Flag("PackAsBytes")));
    }

    private static string FieldOf(string argument) => char.ToLowerInvariant(argument[0]) + argument[1..];
}
