using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Requests;
using Praetor.Api.Proxy.Routing;
using Praetor.Api.Proxy.Security;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Plans;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>A request of the service a.</summary>
/// <param name="Path">As it is sent.</param>
/// <param name="Lines">Of the header x, separated by line breaks. Optional.</param>
/// <param name="Role">The claim in a valid token of the provider p. Optional.</param>
/// <param name="Host">Its host.</param>
internal sealed record Call(string Path, string? Lines = null, string? Role = null, string Host = "web");

/// <summary>Decides calls by one plan: in the built-in proxy, and in models of Envoy 1.36 and 1.40.</summary>
internal sealed class ThreeProxies
{
    public const string Identity = "spiffe://td.consul/ns/default/dc/dc1/svc/a";

    private static readonly Caller s_caller = NewCaller();

    private readonly PlanParts _parts = new(new ProxyServices(TimeProvider.System, NullLogger.Instance));
    private readonly RequestNormalization? _settings;
    private readonly AccessRules? _access;
    private readonly HostRoutes? _routes;

    public ThreeProxies(Scene scene)
    {
        ProxySetup setup = scene.Setup();
        Resources = ProxyResources.Of(setup);
        _settings = setup.Plan.Http?.Incoming?.RequestNormalization;
        _parts.Compile(new ProxySetup(setup.Plan with { Listeners = [], Clusters = [] }, [], new Dictionary<string, ProxyCertificate>()));
        PlanEntrance[] entrances = [.. setup.Plan.Listeners.SelectMany(static listener => listener.Entrances)];
        if (Array.Find(entrances, static entrance => entrance.Access is not null)?.Access is { } access)
            _access = new AccessRules(access, new MeshTrust([new("", "td.consul", [])]), _parts);
        else
            _routes = new HostRoutes(entrances[0].Hosts!, _parts);
    }

    public EnvoyResources Resources { get; }

    /// <summary>Returns a plus for each proxy that lets the call pass, and a minus for each other one.</summary>
    public string Verdicts(Call call) =>
        string.Concat(new[] { BuiltIn(call), Envoy(call, is140: false), Envoy(call, is140: true) }.Select(static one => one ? "+" : "-"));

    private static string ClaimsOf(Call call) => Scene.Json($"{{'iss':'i','role':'{call.Role}'}}");

    private static Caller NewCaller()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 leaf = new CertificateRequest("CN=any", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));
        return Caller.Of(SpiffeId.OfService("td.consul", "dc1", "a"), [leaf, leaf], null);
    }

    /// <summary>Envoy decodes letters, encodes some signs, and resolves dots. Only 1.40 sees them in front of a semicolon.</summary>
    private static string Normalized(string path, bool is140)
    {
        path = Regex.Replace(path.Replace('\\', '/'), "%[0-9A-Fa-f]{2}|[|{}^\"]|[^ -~]", static found =>
            found.Length == 1 ? Uri.EscapeDataString(found.Value)
            : Uri.UnescapeDataString(found.Value) is var plain && Regex.IsMatch(plain, "^[A-Za-z0-9._~-]$") ? plain : found.Value);
        var kept = new Stack<string>();
        foreach (string segment in (is140 ? Regex.Replace(path, @"(/\.\.?);[^/]*", "$1") : path)[1..].Split('/'))
        {
            if (segment == "..")
                kept.TryPop(out _);
            else if (segment != ".")
                kept.Push(segment);
        }

        return "/" + string.Join('/', kept.Reverse());
    }

    private bool BuiltIn(Call call)
    {
        var request = new RequestHead { Method = "GET", Target = HttpSyntax.BytesOf(call.Path), Host = call.Host };
        foreach (string line in call.Lines?.Split('\n') ?? [])
            request.Headers.Add("X", HttpSyntax.BytesOf(line));
        VerifiedToken[] tokens = call.Role is null ? [] : [new("p", JsonSerializer.Deserialize<JsonElement>(ClaimsOf(call)), "", null!)];
        return new RequestHygiene(_settings).Apply(request) is null && (_access?.Allows(s_caller, null, request, tokens)
            ?? (_routes!.Find(request, out bool isRefused)!.Tokens.All(wanted => AccessRules.Satisfies(wanted, tokens)) && !isRefused));
    }

    private bool Envoy(Call call, bool is140)
    {
        Dictionary<string, string> headers = new() { [":method"] = "GET", ["host"] = call.Host };
        if (call.Lines is not null)
            headers["x"] = call.Lines;
        string written = call.Path.Split('?')[0];
        string path = _settings?.InsecureDisablePathNormalization == true ? written : Normalized(written, is140);
        headers[":path"] = path + call.Path[written.Length..];
        JsonObject? tokens = call.Role is null ? null : new() { ["jwt_payload_p"] = JsonNode.Parse(ClaimsOf(call)) };
        var envoy = new RbacModel(Identity, path, headers, tokens) { Is140 = is140 };
        if (_access is not null)
            return envoy.Passes(AccessTests.RulesOf(Resources));
        JsonNode route = envoy.RouteIn(Resources.Routes[0]["virtualHosts"]![0]!);
        return route["directResponse"] is null && route["typedPerFilterConfig"].All("rbac").All(rbac => envoy.Passes(rbac["rules"]!));
    }
}
