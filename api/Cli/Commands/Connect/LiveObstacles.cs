using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Mesh.Proxies;

namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>The obstacles that proxies report, for a leader of an older release, whose explanation has no verdict. Use once.</summary>
/// <param name="callers">The reports of the caller's proxies.</param>
/// <param name="proxies">The reports of all proxies on the way.</param>
/// <param name="call">Gets the obstacles.</param>
internal sealed class LiveObstacles(List<JsonElement> callers, List<JsonElement> proxies, ExplainedCall call)
{
    public void Add(string source, string destination)
    {
        call.Arrives &= CanCall(source, destination);
        call.Obstacles.AddRange(proxies.FindAll(EnvoyText.IsEnvoy).ConvertAll(ObstacleOf).OfType<string>());
        call.Closed.AddRange(call.Parts.Where(IsClosed).Select(static part => part.Text("Target")));
        call.Arrives &= call.Closed.Count == 0 || call.Parts.Exists(
            part => part.IsSet("Arrives") && part.Text("Percent") != "0" && !call.Closed.Contains(part.Text("Target")));
    }

    private bool CanCall(string source, string destination)
    {
        string upstream = destination.Split(':', '/') is ["peer", string peer, string service] ? $"{service}?peer={peer}" : destination;
        List<JsonElement> live = callers.FindAll(static proxy => !EnvoyText.IsEnvoy(proxy) || proxy.Field("Envoy").IsSet("Connected"));
        if (live.Count > 0 && live.TrueForAll(proxy => HasProblem(proxy, ProblemKind.Bind, upstream)))
            call.Obstacles.Add("the caller's proxies report that they cannot listen for this upstream");
        else if (live.Count > 0 && live.TrueForAll(proxy => LacksCertificate(proxy, source)))
            call.Obstacles.Add($"the caller's proxies report that they have no certificate for {source}");
        else
            return true;
        return false;
    }

    /// <summary>This never changes the verdict, because an Envoy keeps using its last accepted configuration.</summary>
    private string? ObstacleOf(JsonElement proxy)
    {
        JsonElement envoy = proxy.Field("Envoy");
        string name = CliOutput.Plain(NameOf(proxy));
        if (envoy.IsSet("Connected"))
            return EnvoyText.HasRefused(envoy) ? $"the Envoy of {name} has refused a part of its configuration" : null;
        bool isReplaced = proxies.Exists(other => !EnvoyText.IsEnvoy(other) && NameOf(other) == NameOf(proxy));
        return isReplaced ? null : $"the Envoy of {name} is not connected, so it learns of no change";
    }

    /// <summary>A part does not arrive if none of its healthy instances has the certificate of the service.</summary>
    private bool IsClosed(JsonElement part)
    {
        string service = part.Text("Service");
        List<string> healthy = [.. part.Field("Instances").Elements().Where(static each => each.IsSet("Healthy")).Select(NameOf)];
        List<string> lacking = healthy.FindAll(name => proxies.Exists(proxy => NameOf(proxy) == name && LacksCertificate(proxy, service)));
        call.Obstacles.AddRange(lacking.Select(name => $"{name} reports that it has no certificate for {service}"));
        return lacking.Count > 0 && lacking.Count == healthy.Count;
    }

    private static string NameOf(JsonElement proxy) => $"{proxy.Text("Node")}/{proxy.Text("ID")}";

    /// <summary>A proxy that cannot renew a certificate reports the same problem, but still has the old one.</summary>
    private static bool LacksCertificate(JsonElement proxy, string service) =>
        HasProblem(proxy, ProblemKind.Certificate, $"leaf/{service}") && proxy.Field("Certificates").Text($"leaf/{service}").Length == 0;

    private static bool HasProblem(JsonElement proxy, ProblemKind kind, string id) => proxy.Field("Problems").Elements()
        .Select(static text => ProblemJson.OfOlderRelease(text.AsText()))
        .Any(problem => problem.Kind == kind && $"{problem.Subject}:".StartsWith($"{id}:", StringComparison.OrdinalIgnoreCase));
}
