using System.Globalization;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Proxies;

namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>The obstacles that proxies report, for a leader of an older release, whose explanation has no verdict. Use once.</summary>
/// <param name="callers">The reports of the caller's proxies.</param>
/// <param name="proxies">The reports of all proxies on the way.</param>
internal sealed class LiveObstacles(List<JsonElement> callers, List<JsonElement> proxies)
{
    private readonly List<string> _obstacles = [];
    private bool _hasOpenPart;
    private bool _hasClosedPart;

    /// <summary>True if an object has this flag set.</summary>
    public static bool IsSet(JsonElement item, string flag) => item.Field(flag).ValueKind == JsonValueKind.True;

    /// <summary>The terminating gateways that the servers' explanation leads to.</summary>
    public static List<string> GatewaysOf(JsonElement call)
    {
        var names = new List<string>();
        foreach (JsonElement part in call.Field("Parts").Elements())
            names.AddRange(part.Field("Instances").Elements().Select(static instance => instance.Text("Gateway")));
        return names.FindAll(static name => name.Length > 0);
    }

    /// <summary>Returns the servers' explanation with these obstacles.</summary>
    public JsonDocument AddTo(JsonElement call, string source, string destination)
    {
        _obstacles.AddRange(call.Field("Obstacles").Elements().Select(static obstacle => obstacle.AsText()));
        bool canCall = CanCall(source, destination);
        _obstacles.AddRange(proxies.FindAll(EnvoyText.IsEnvoy).ConvertAll(ObstacleOf).OfType<string>());
        string parts = $"[{string.Join(',', call.Field("Parts").Elements().Select(Judged))}]";
        return JsonDocument.Parse(Replaced(call, name => name switch
        {
            "Arrives" when !canCall || (_hasClosedPart && !_hasOpenPart) => "false",
            "Parts" => parts,
            "Obstacles" when _obstacles.Count > 0 => CompactJson.Of(json => json.StringList([.. _obstacles.Distinct()])),
            _ => null,
        }));
    }

    private bool CanCall(string source, string destination)
    {
        string upstream = destination.Split(':', '/') is ["peer", string peer, string service] ? $"{service}?peer={peer}" : destination;
        List<JsonElement> live = callers.FindAll(static proxy => !EnvoyText.IsEnvoy(proxy) || IsSet(proxy.Field("Envoy"), "Connected"));
        if (live.Count > 0 && live.TrueForAll(proxy => HasProblem(proxy, ProblemKind.Bind, upstream)))
            _obstacles.Add("the caller's proxies report that they cannot listen for this upstream");
        else if (live.Count > 0 && live.TrueForAll(proxy => LacksCertificate(proxy, source)))
            _obstacles.Add($"the caller's proxies report that they have no certificate for {source}");
        else
            return true;
        return false;
    }

    /// <summary>This never changes the verdict, because an Envoy keeps using its last accepted configuration.</summary>
    private string? ObstacleOf(JsonElement proxy)
    {
        JsonElement envoy = proxy.Field("Envoy");
        string name = CliOutput.Plain(NameOf(proxy));
        if (IsSet(envoy, "Connected"))
            return EnvoyText.HasRefused(envoy) ? $"the Envoy of {name} has refused a part of its configuration" : null;
        bool isReplaced = proxies.Exists(other => !EnvoyText.IsEnvoy(other) && NameOf(other) == NameOf(proxy));
        return isReplaced ? null : $"the Envoy of {name} is not connected, so it learns of no change";
    }

    /// <summary>A part does not arrive if none of its healthy instances has the certificate of the service.</summary>
    private string Judged(JsonElement part)
    {
        string service = part.Text("Service");
        (int healthy, int lacking) = (0, 0);
        foreach (JsonElement instance in part.Field("Instances").Elements())
        {
            if (!IsSet(instance, "Healthy"))
                continue;
            healthy++;
            if (!proxies.Exists(proxy => NameOf(proxy) == NameOf(instance) && LacksCertificate(proxy, service)))
                continue;
            lacking++;
            _obstacles.Add($"{NameOf(instance)} reports that it has no certificate for {service}");
        }

        bool isClosed = lacking > 0 && lacking == healthy;
        bool hasRequests = double.TryParse(part.Text("Percent"), CultureInfo.InvariantCulture, out double percent) && percent > 0;
        _hasClosedPart |= isClosed;
        _hasOpenPart |= !isClosed && hasRequests && IsSet(part, "Arrives");
        return Replaced(part, name => isClosed && name == "Arrives" ? "false" : null);
    }

    private static string NameOf(JsonElement proxy) => $"{proxy.Text("Node")}/{proxy.Text("ID")}";

    /// <summary>A proxy that cannot renew a certificate reports the same problem, but still has the old one.</summary>
    private static bool LacksCertificate(JsonElement proxy, string service) =>
        HasProblem(proxy, ProblemKind.Certificate, $"leaf/{service}") && proxy.Field("Certificates").Text($"leaf/{service}").Length == 0;

    private static bool HasProblem(JsonElement proxy, ProblemKind kind, string id) => proxy.Field("Problems").Elements()
        .Select(static text => ProblemJson.OfOlderRelease(text.AsText()))
        .Any(problem => problem.Kind == kind && $"{problem.Subject}:".StartsWith($"{id}:", StringComparison.OrdinalIgnoreCase));

    /// <summary>An object as JSON, with other values for the members that <paramref name="valueOf"/> knows.</summary>
    public static string Replaced(JsonElement item, Func<string, string?> valueOf)
    {
        string TextOf(JsonMember member) => $"\"{member.Name}\":{valueOf(member.Name) ?? member.Value.GetRawText()}";
        return $"{{{string.Join(',', item.Members().Select(TextOf))}}}";
    }
}
