using Praetor.Core.State.Catalog;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>The annotation <c>connect-service-upstreams</c> (kubernetes 6.2). Pure.</summary>
internal static class PodUpstreams
{
    private const int MaxUpstreams = 1000;

    /// <summary>Returns null if one has another form, or if two have one port.</summary>
    public static ServiceUpstream[]? Parse(string text)
    {
        string[] items = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        ServiceUpstream[] upstreams = [.. items.Take(MaxUpstreams).Select(Of).OfType<ServiceUpstream>()
            .Where(static upstream => upstream is { DestinationName.Length: > 0, LocalBindPort: > 0 })
            .DistinctBy(static upstream => upstream.LocalBindPort)];
        return upstreams.Length == items.Length ? upstreams : null;
    }

    private static ServiceUpstream? Of(string item) => item.Split(':', StringSplitOptions.TrimEntries) switch
    {
        ["prepared_query", var query, var port] => At(query, port) with { DestinationType = "prepared_query" },
        [var name, var port, var datacenter] when !name.Contains('.', StringComparison.Ordinal) =>
            At(name, port) with { Datacenter = datacenter },
        [var target, var port] => target.Split('.') switch
        {
            [var name] => At(name, port),
            [var name, "svc"] => At(name, port),
            [var name, "svc", var datacenter, "dc"] => At(name, port) with { Datacenter = datacenter },
            [var name, "svc", var peer, "peer"] => At(name, port) with { DestinationPeer = peer },
            _ => null,
        },
        _ => null,
    };

    private static ServiceUpstream At(string name, string port) =>
        new() { DestinationType = "service", DestinationName = name, LocalBindPort = Annotations.PortOf(port) };
}
