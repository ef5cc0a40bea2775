using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Plans.Envoy;

/// <summary>
/// What a gateway does with <c>X-Forwarded-</c> headers (dataplane 12.2), as changes of headers. Envoy's own setting for it would also
/// replace the protocol that a load balancer has named. Changes cannot depend on the client's address, so no proxy is trusted.
/// </summary>
public static class ForwardedChanges
{
    private const string For = "x-forwarded-for";
    private const string Proto = "x-forwarded-proto";

    /// <summary>Envoy removes headers only by their whole names.</summary>
    private static readonly string[] s_forged =
    [
        For, "forwarded", "x-forwarded-host", "x-forwarded-port", "x-forwarded-prefix", "x-forwarded-scheme", "x-forwarded-server",
        "x-forwarded-ssl", "x-real-ip",
    ];

    /// <summary>Returns the entrance with the changes in each share, where they come before those of the user.</summary>
    public static PlanEntrance AddTo(PlanEntrance entrance, string kind)
    {
        PlanHost OfHost(PlanHost host) => host with
        {
            Routes = [.. host.Routes.Select(route => entrance.TrustedProxies is [] ? Unforged(route) : route).OfType<PlanRoute>()
                .Select(route => route with { Shares = [.. route.Shares.Select(share => OfShare(entrance, host, route, share))] })],
        };
        return entrance.NamesVisitor(kind) ? entrance with { Hosts = [.. entrance.Hosts!.Select(OfHost)] } : entrance;
    }

    /// <summary>Envoy drops these headers after routing, so a route's tests of them are decided here. Null if one fails.</summary>
    private static PlanRoute? Unforged(PlanRoute route)
    {
        RouteHeaderMatch[] tests =
            [.. (route.Match?.Header ?? []).Where(static each => s_forged.Contains(each.Name, StringComparer.OrdinalIgnoreCase))];
        return tests.Length == 0 ? route
            : Array.TrueForAll(tests, static each => each is { Invert: true, Present: true })
                ? route with { Match = route.Match!.Without(tests) }
                : null;
    }

    private static PlanShare OfShare(PlanEntrance entrance, PlanHost host, PlanRoute route, PlanShare share)
    {
        HeaderChanges?[] given = [share.RequestHeaders, route.Settings?.RequestHeaders, host.RequestHeaders];
        SortedList<string, string>? Unless(string name, string value) =>
            Array.Exists(given, each => each?.Changes(name) == true) ? null : new(StringComparer.Ordinal) { [name] = value };
        var own = new HeaderChanges
        {
            Remove = entrance.TrustedProxies is null ? null : s_forged,
            Add = Unless(For, "%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%"),
            Set = entrance.TrustedProxies is null ? null : Unless(Proto, entrance.Tls is null ? "http" : "https"),
        };
        return share with { RequestHeaders = HeaderChanges.Merge(own, share.RequestHeaders) };
    }
}
