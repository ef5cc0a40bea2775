using System.Text;
using Praetor.Api.Grpc.Patches;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// The listeners of the last configuration whose guards worked. A change of the mesh can break a guard that nobody has touched, as when
/// its upstream goes. No build has it then, but Envoy still does. Immutable.
/// </summary>
/// <param name="last">The configuration.</param>
/// <param name="patches">What it was made with.</param>
internal sealed class LastListeners(EnvoyConfiguration last, PlanEnvoy patches)
{
    public PlanEnvoy Patches => patches;

    /// <summary>True if a configuration closes one of these listeners.</summary>
    public bool AreClosedBy(EnvoyConfiguration built) => built.Closed.Any(name => ListenerFor(name) is not null);

    /// <summary>Returns a configuration with these listeners in the place of its closed ones, as far as they obey its intentions.</summary>
    /// <param name="built">The configuration.</param>
    /// <param name="unguarded">The same without its guards. Only its routes are sent, to listeners that have the guards.</param>
    public EnvoyConfiguration KeptIn(EnvoyConfiguration built, EnvoyConfiguration unguarded)
    {
        bool hasSameIntentions = built.Intentions == last.Intentions;
        // No route can take the chain without TLS away.
        bool hasTurnedStrict = last.IsPermissive && !built.IsPermissive;
        foreach (string name in built.Closed.Distinct().Where(each => !(hasTurnedStrict && Roles.IsPublicName(each))))
        {
            XdsResource? successor = unguarded.Find(XdsType.Listener, name);
            if (ListenerFor(name) is not { } listener || !(hasSameIntentions || CanFollow(listener, successor)))
                continue;
            if (successor is not null && AccessMark.In(successor.Version) is { } mark)
                listener = listener.Marked(mark.Text);
            XdsResource[] routes = [.. listener.Children.Select(child => RoutesFor(child, unguarded)).OfType<XdsResource>()];
            built = built.Keeping([listener, .. routes, .. CalledBy(listener)]) with
            {
                Problems = [.. built.Problems.Where(each => each != EnvoyConfiguration.ClosedListener(name))],
                Closed = [.. built.Closed.Where(each => each != name)],
            };
            if (listener.Rules != 0)
                built = built with { StandIns = StandInsBeside(listener, unguarded, hasSameIntentions) };
        }

        return built;
    }

    /// <summary>True if a listener has no intentions, or has them in routes, and has all filters that the new ones read.</summary>
    private static bool CanFollow(XdsResource listener, XdsResource? successor)
    {
        if (listener.Rules == 0)
            return true;
        return listener.Children is [var own, ..] && GuardedRoutes.ArePublic(own) && successor?.Children is [var wanted, ..]
            && !GuardedRoutes.ItemsOf(wanted).Except(GuardedRoutes.ItemsOf(own)).Any();
    }

    /// <summary>The names of its routes list them, so a TCP listener has none.</summary>
    private static string[] GuardsOf(XdsResource listener) => listener.Children is [var routes, ..]
        ? Array.FindAll(GuardedRoutes.ItemsOf(routes), static item => item.Length == GuardedRoutes.DigestLength)
        : [];

    /// <summary>Still older chains may lack the guard, so they cannot simply follow the routes that are made without it.</summary>
    private Func<OlderRoutes, XdsResource?>? StandInsBeside(XdsResource listener, EnvoyConfiguration unguarded, bool hasSameIntentions)
    {
        Func<OlderRoutes, XdsResource?>? behind = unguarded.StandInsBehind?.Invoke(GuardsOf(listener));
        if (!hasSameIntentions)
            return behind;
        // Only the new configuration knows of an entrance that has gone since.
        return older => (unguarded.IsOrphan?.Invoke(older.Name) == true ? behind : last.StandIns)?.Invoke(older);
    }

    private XdsResource? ListenerFor(string generated) => last.Find(XdsType.Listener,
        last.Overrides.FirstOrDefault(each => each.Type == XdsType.Listener && each.Generated == generated)?.Own ?? generated);

    private XdsResource? RoutesFor(string name, EnvoyConfiguration unguarded)
    {
        XdsResource? before = last.Find(XdsType.Route, name);
        return unguarded.Find(XdsType.Route, name) ?? unguarded.StandIns?.Invoke(new(name, before)) ?? before;
    }

    /// <summary>Returns the clusters whose names are in a listener, with their parts. A chance match only keeps one for longer.</summary>
    private IEnumerable<XdsResource> CalledBy(XdsResource listener)
    {
        IEnumerable<XdsResource> WithParts(XdsResource? cluster) => cluster is null ? [] :
        [
            cluster,
            .. cluster.Children.Select(name => last.Find(XdsType.Endpoints, name)).OfType<XdsResource>(),
            .. cluster.Members.Select(name => last.Find(XdsType.Cluster, name)).Where(static each => each?.Members.Count == 0)
                .SelectMany(WithParts),
        ];

        return last.Resources
            .Where(each => each.Type == XdsType.Cluster && listener.Bytes.Span.IndexOf(Encoding.UTF8.GetBytes(each.Name)) >= 0)
            .SelectMany(WithParts);
    }
}
