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
    private static readonly PlanEnvoy s_none = new();

    /// <summary>Has only the settings with overrides, and the proxy's extensions. Null until a build has worked.</summary>
    private PlanEnvoy? _last;

    /// <summary>A hash of the access rules of that build.</summary>
    private int _lastRules;

    /// <summary>Returns the configuration with its faults among the problems, and the patches that it is made with.</summary>
    /// <param name="wanted">Has the patches of the plan.</param>
    /// <param name="build">Makes a configuration with some patches.</param>
    public (EnvoyConfiguration Built, PlanEnvoy Patches) Choose(PlanEnvoy wanted, Func<PlanEnvoy, EnvoyConfiguration> build)
    {
        EnvoyConfiguration built = build(wanted);
        if (built.Faults.Count == 0)
        {
            _last = PatchesOf(wanted);
            _lastRules = RulesOf(built);
            return (built, wanted);
        }

        foreach (PlanEnvoy earlier in Fallbacks(wanted))
        {
            EnvoyConfiguration working = build(earlier);
            // New rules may admit callers only because the missing guard would judge them.
            if (working.Faults.Count > 0 || (LacksGuard(earlier, wanted) && RulesOf(working) != _lastRules))
                continue;
            if (HasAuthorizer(wanted) && !HasAuthorizer(earlier))
                working = working with { Problems = [.. working.Problems, EnvoyConfiguration.WithoutAuthorizer] };
            return (Reported(working, built.Faults, "the settings that have last worked stay in force"), earlier);
        }

        return (Reported(built, built.Faults, "it is left out"), wanted);
    }

    private static int RulesOf(EnvoyConfiguration built) =>
        built.Resources.Where(static each => each.Rules != 0).Aggregate(0, static (hash, each) => HashCode.Combine(hash, each.Rules));

    private static bool HasAuthorizer(PlanEnvoy patches) => patches.Extensions.Any(static each => each.Name == ExtAuthz.Name);

    /// <summary>True if earlier patches lack a required extension that decides about calls, or the wanted public listener.</summary>
    private static bool LacksGuard(PlanEnvoy earlier, PlanEnvoy wanted)
    {
        IEnumerable<EnvoyExtension> guards = wanted.Extensions.Where(static each => each.Required && Extension.IsGuard(each.Name));
        var overrides = new OverrideConfig(wanted.ConfigJson);
        return guards.Except(earlier.Extensions).Any() || (overrides.Has(OverrideKey.PublicListener)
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
