using Praetor.Api.Grpc.Patches;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Remembers the overrides and extensions that have last worked on one stream, and goes on with these while newer ones are broken. So a
/// mistake in them neither holds back a deny nor closes a running service at once. For one caller at a time.
/// </summary>
internal sealed class WorkingPatches
{
    private const string StayInForce = "the settings that have last worked stay in force";
    private const string LeftOut = "it is left out";

    private static readonly PlanEnvoy s_none = new();

    /// <summary>Has only the settings with overrides, and the proxy's extensions. Null until a build has worked.</summary>
    private PlanEnvoy? _last;

    /// <summary>The intentions of that build.</summary>
    private int _lastIntentions;

    /// <summary>Null unless the last listeners have had guards.</summary>
    private LastListeners? _listeners;

    /// <summary>Returns the configuration with its faults among the problems, and the patches that it is made with.</summary>
    /// <param name="wanted">Has the patches of the plan.</param>
    /// <param name="build">Makes a configuration with some patches.</param>
    public (EnvoyConfiguration Built, PlanEnvoy Patches) Choose(PlanEnvoy wanted, Func<PlanEnvoy, EnvoyConfiguration> build)
    {
        EnvoyConfiguration built = build(wanted);
        if (built.Faults.Count == 0)
        {
            _last = PatchesOf(wanted);
            _lastIntentions = built.Intentions;
            return Remembered(built, wanted);
        }

        // New rules may admit callers only because the missing guard would judge them.
        bool MayServe(PlanEnvoy earlier) => built.Intentions == _lastIntentions || !LacksGuard(earlier, wanted);
        foreach (PlanEnvoy earlier in Fallbacks(wanted).Where(MayServe))
        {
            EnvoyConfiguration working = build(earlier);
            if (working.Faults.Count == 0)
                return Remembered(Reported(Lacking(working, earlier, wanted), built.Faults, StayInForce), earlier);
        }

        if (_listeners?.AreClosedBy(built) != true)
            return Remembered(Reported(built, built.Faults, LeftOut), wanted);
        if (MayServe(_listeners.Patches))
            built = _listeners.KeptIn(built, build(wanted with { Extensions = [.. wanted.Extensions.Except(GuardsOf(wanted))] }));
        return built.Kept.Count == 0
            ? (Reported(built, built.Faults, LeftOut), wanted)
            : (Reported(Lacking(built, _listeners.Patches, wanted), built.Faults, StayInForce), wanted);
    }

    /// <summary>Adds the problem that earlier patches have no authorizer, if the wanted ones do.</summary>
    private static EnvoyConfiguration Lacking(EnvoyConfiguration built, PlanEnvoy earlier, PlanEnvoy wanted) =>
        HasAuthorizer(wanted) && !HasAuthorizer(earlier)
            ? built with { Problems = [.. built.Problems, EnvoyConfiguration.WithoutAuthorizer] }
            : built;

    private static IEnumerable<EnvoyExtension> GuardsOf(PlanEnvoy patches) =>
        patches.Extensions.Where(static each => each.Required && Extension.IsGuard(each.Name));

    private static bool HasAuthorizer(PlanEnvoy patches) => patches.Extensions.Any(static each => each.Name == ExtAuthz.Name);

    /// <summary>True if earlier patches lack a required extension that decides about calls, or the wanted public listener.</summary>
    private static bool LacksGuard(PlanEnvoy earlier, PlanEnvoy wanted)
    {
        var overrides = new OverrideConfig(wanted.ConfigJson);
        return GuardsOf(wanted).Except(earlier.Extensions).Any() || (overrides.Has(OverrideKey.PublicListener)
            && !overrides.HasSame(OverrideKey.PublicListener, new OverrideConfig(earlier.ConfigJson)));
    }

    private static EnvoyConfiguration Reported(EnvoyConfiguration built, IReadOnlyList<string> faults, string outcome)
    {
        IEnumerable<ProxyProblem> broken = faults.Select(fault => new ProxyProblem($"{fault}; {outcome}", ProblemKind.Broken));
        return built with { Problems = [.. broken, .. built.Problems] };
    }

    private static PlanEnvoy PatchesOf(PlanEnvoy envoy)
    {
        PlanUpstream[] upstreams = [.. envoy.Upstreams.Where(static each => !new OverrideConfig(each.ConfigJson).IsEmpty)];
        return upstreams.Length == 0 && envoy.Extensions.Count == 0 && new OverrideConfig(envoy.ConfigJson).IsEmpty
            ? s_none
            : new PlanEnvoy { ConfigJson = envoy.ConfigJson, Extensions = envoy.Extensions, Upstreams = upstreams };
    }

    private (EnvoyConfiguration Built, PlanEnvoy Patches) Remembered(EnvoyConfiguration built, PlanEnvoy patches)
    {
        bool hasGuard = GuardsOf(patches).Any() || built.Overrides.Any(static each => Roles.IsPublicName(each.Generated));
        _listeners = hasGuard ? new(built, PatchesOf(patches)) : null;
        return (built, patches);
    }

    /// <summary>Returns the wanted patches with the last overrides, with the last extensions, and with both.</summary>
    private PlanEnvoy[] Fallbacks(PlanEnvoy wanted)
    {
        if (_last is not { } last)
            return [];
        string ConfigOf(string listener) => last.Upstreams.FirstOrDefault(each => each.Listener == listener)?.ConfigJson ?? "{}";

        PlanEnvoy withOverrides = wanted with
        {
            ConfigJson = last.ConfigJson,
            Upstreams = [.. wanted.Upstreams.Select(each => each with { ConfigJson = ConfigOf(each.Listener) })],
        };
        return [withOverrides, wanted with { Extensions = last.Extensions }, withOverrides with { Extensions = last.Extensions }];
    }
}
