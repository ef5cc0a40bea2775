using Praetor.Api.Grpc.Patches;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Sends an override with a new name first under the name of what it replaces, and renames it once Envoy has accepted that. Only Envoy
/// finds some faults, and by then it would have removed the listener or left the cluster that worked. For one caller at a time.
/// </summary>
internal sealed class OverrideTrial(IConfiguredStream client)
{
    private List<Names> _all = [];
    private State? _state;

    /// <summary>Gives a configuration to the stream.</summary>
    /// <param name="built">Its overrides have their own names.</param>
    /// <param name="build">Makes the same with other names.</param>
    public EnvoyConfiguration Configure(EnvoyConfiguration built, Func<OverrideNaming, EnvoyConfiguration> build)
    {
        List<Names> all = [];
        foreach ((XdsType type, string generated, string own) in built.Overrides)
        {
            Names? last = _all.Find(each => each.Type == type && each.Generated == generated);
            bool isRenamed = last is not null && IsAccepted(type, client.Held(type, last.Own));
            string?[] earlier = isRenamed ? [last!.Own] : [last?.Before, last?.Own];
            string? before = Array.Find(earlier, name => name is not null && client.Held(type, name) is not null);
            all.Add(new(type, generated, own, before ?? generated));
        }

        List<Names> tried = all.FindAll(each => each.Own != each.Before && !IsAccepted(each.Type, client.Held(each.Type, each.Own)));
        string TrialName(XdsType type, string generated, string own) =>
            tried.Find(each => each.Type == type && each.Generated == generated)?.Before ?? own;
        // An override may have taken the name that another one would be tried under.
        tried.RemoveAll(each => all.Exists(other => other.Type == each.Type && other.Own == each.Before));
        EnvoyConfiguration? Trial() => tried.Count == 0 ? null : build(TrialName).Keeping(built.Kept);
        EnvoyConfiguration? trial = Trial();
        // A user's JSON may name a cluster by the name that it lacks during a trial, so that calls would lead nowhere.
        if (trial is not null && tried.RemoveAll(each => each.Type == XdsType.Cluster && trial.NamedClusters.Contains(each.Own)) > 0)
            trial = Trial();
        _all = all;
        _state = trial is null ? null : new(tried, built, trial);
        if (!Review())
            client.Configure(built.Resources, built.StandIns, built.Unknown);
        // Endpoints that were sent alone would be missing in both lists.
        return built with { IsPatched = built.IsPatched || _state is not null };
    }

    /// <summary>Drops a trial under way, whose configurations must not be sent any more.</summary>
    public void End() => _state = null;

    /// <summary>Begins or ends a trial if it is time. Returns true if it has.</summary>
    /// <param name="next">A request that the stream is about to take. It may tell what Envoy has from an earlier stream.</param>
    public bool Review(DeltaRequest? next = null)
    {
        if (_state is not { } state)
            return false;
        string? Held(XdsType type, string name) =>
            (next?.TypeUrl == type.Url() ? next.InitialVersions.GetValueOrDefault(name) : null) ?? client.Held(type, name);
        bool IsUnproven(Names names) => !IsAccepted(names.Type, Held(names.Type, names.Own))
            && Held(names.Type, names.Before) is { } version
            && !state.Trial.Resources.Any(each => each.Type == names.Type && each.Name == names.Before && each.Version == version);
        state.IsRefused |= state.IsProven && client.Status().Any(status =>
            state.Tried.Exists(each => each.Type == status.Type && status.Absent.Contains(each.Own)));
        bool tries = state.IsRefused || (!state.IsProven && state.Tried.Exists(IsUnproven));
        if (tries == state.IsTrying)
            return false;
        (state.IsTrying, state.IsProven) = (tries, !tries);
        EnvoyConfiguration chosen = tries ? state.Trial : state.Final;
        client.Configure(chosen.Resources, chosen.StandIns, chosen.Unknown);
        return true;
    }

    /// <summary>
    /// A cluster that is only on its way proves nothing: after a reconnect it may have left under its own name before the trial began. A
    /// listener that is on its way has taken the port of its predecessor.
    /// </summary>
    private static bool IsAccepted(XdsType type, string? held) => held is not null && (held.Length > 0 || type != XdsType.Cluster);

    private sealed record Names(XdsType Type, string Generated, string Own, string Before);

    private sealed record State(List<Names> Tried, EnvoyConfiguration Final, EnvoyConfiguration Trial)
    {
        public bool IsTrying { get; set; }

        public bool IsProven { get; set; }

        /// <summary>Envoy has taken the trial but not the renaming, so the old name stays.</summary>
        public bool IsRefused { get; set; }
    }
}
