using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Routing;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Proxy.Listeners;

/// <summary>What one plan says about a listener.</summary>
internal sealed record ListenerRules(PlanListener Plan, Entrance[] Entrances, AccessLog? Log)
{
    /// <summary>Where it listens. Listeners of two plans with the same place share one socket.</summary>
    public string Place => Plan.SocketPath.Length > 0 ? Plan.SocketPath : Plan.Port == 0 ? Plan.Name : $"{Plan.Address}:{Plan.Port}";

    /// <summary>Set for the calls of a pod that follows routes. What it knows goes before all conditions of entrances.</summary>
    public PodRouter? Pods { get; init; }

    /// <summary>True if the server name decides. Only then may the proxy wait for the client, because in some protocols the server speaks first.</summary>
    public bool NeedsServerName(Connection connection) =>
        Array.Find(Entrances, entrance => entrance.FitsAddresses(connection)) is { } first
        && (first.Plan.IsByServerName || first.Plan.ServerNames.Count > 0 || (first.IsPublicTls && Entrances.Length > 1))
        && Pods?.EntranceFor(connection.OriginalDestination) is null;

    /// <summary>True if the client may be a plain one, which waits for the server.</summary>
    public bool IsAtSharedPort(Connection connection) =>
        Array.Exists(Entrances, each => (Plan.SharesPort(each.Plan) || IsPlainInto(each)) && each.FitsAddresses(connection));

    /// <summary>Returns the entrance of a connection; null for none.</summary>
    public Entrance? Find(Connection connection)
    {
        if (Pods?.EntranceFor(connection.OriginalDestination) is { } routed)
            return routed;
        Func<string, bool> fits = pattern => HostRoutes.Fits(connection.ServerName, pattern);
        Entrance? first = Array.Find(Entrances, entrance => entrance.FitsAddresses(connection) && (entrance.Plan.ServerNames.Count == 0 || entrance.Plan.ServerNames.Any(fits)));
        if (first?.LacksPort(connection.ServerName) == true)
            return null;
        if (first is not { IsPublicTls: true } || Entrances.Length == 1)
            return first;
        // Of several certificates the client gets the one for its name, otherwise the gateway's leaf (dataplane 7.3). Only the proxy knows the names in files.
        Entrance[] offers = Array.FindAll(Entrances, entrance => entrance.IsPublicTls && entrance.FitsAddresses(connection) && entrance.Tls!.Credential is not null);
        Entrance[] given = Array.FindAll(offers, static entrance => !entrance.Plan.Tls!.Certificate.StartsWith("leaf/", StringComparison.Ordinal));
        return Array.Find(given, entrance => entrance.Tls!.Credential!.HostNames.Contains(connection.ServerName, StringComparer.OrdinalIgnoreCase))
            ?? Array.Find(given, entrance => entrance.Tls!.Credential!.HostNames.Any(fits))
            ?? offers.Except(given).FirstOrDefault() ?? first;
    }

    /// <summary>True for the entrance of plain callers to the other ports of a permissive pod.</summary>
    private bool IsPlainInto(Entrance entrance) => Plan is { IsInbound: true, IsTransparent: true } && entrance.Tls is null;
}
