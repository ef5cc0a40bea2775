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

    /// <summary>For each type, the names of the overrides that Envoy has from an earlier stream, by their tags.</summary>
    private Dictionary<XdsType, ILookup<string?, string>>? _inherited;

    /// <summary>Gives the last configuration again. Null unless it has overrides, and Envoy had not yet listed what it has.</summary>
    private Action<DeltaRequest>? _configureAgain;

    /// <summary>Gives a configuration to the stream.</summary>
    /// <param name="built">Its overrides have their own names.</param>
    /// <param name="build">Makes the same with other names.</param>
    /// <param name="next">A request that the stream is about to take. Optional.</param>
    public EnvoyConfiguration Configure(EnvoyConfiguration built, Func<OverrideNaming, EnvoyConfiguration> build, DeltaRequest? next = null)
    {
        List<Names> all = [.. built.Overrides.Select(each => new Names(each.Type, each.Generated, each.Own, NameAtWork(each, next)))];
        List<Names> tried = all.FindAll(each => each.Own != each.Before && !IsAccepted(each.Type, Held(each.Type, each.Own, next)));
        string TrialName(XdsType type, string generated, string own) =>
            tried.Find(each => each.Type == type && each.Generated == generated)?.Before ?? own;
        // Another resource may have taken the name that an override would be tried under.
        tried.RemoveAll(each => built.Find(each.Type, each.Before) is not null);
        EnvoyConfiguration? Trial() => tried.Count == 0 ? null : build(TrialName).Keeping(built.Kept);
        EnvoyConfiguration? trial = Trial();
        // A user's JSON may name a cluster by the name that it lacks during a trial, so that calls would lead nowhere.
        if (trial is not null && tried.RemoveAll(each => each.Type == XdsType.Cluster && trial.NamedClusters.Contains(each.Own)) > 0)
            trial = Trial();
        _all = [.. all, .. Outliving(all, next)];
        _state = trial is null ? null : new(tried, built, trial);
        // Envoy lists its clusters only when none warms, which can be after several configurations.
        bool isEarly = all.Count > 0 && client.Status().Count(static status => status.Type is XdsType.Cluster or XdsType.Listener) < 2;
        _configureAgain = isEarly ? listing => Configure(built, build, listing) : null;
        if (!Turn(next))
            client.Configure(built.Resources, built.StandIns, built.Unknown);
        // Endpoints that were sent alone would be missing in what is kept here.
        return built with { IsPatched = built.IsPatched || _state is not null || isEarly };
    }

    /// <summary>Drops a trial under way, whose configurations must not be sent any more.</summary>
    public void End()
    {
        _state = null;
        _configureAgain = null;
    }

    /// <summary>Begins or ends a trial if it is time.</summary>
    /// <param name="next">A request that the stream is about to take. It may tell what Envoy has from an earlier stream.</param>
    public void Review(DeltaRequest? next = null)
    {
        if (next is not null && NoteInherited(next) && _configureAgain is { } again)
            again(next);
        else
            Turn(next);
    }

    /// <summary>Notes the overrides that the first request of a type lists. Returns true if there are any.</summary>
    public bool NoteInherited(DeltaRequest request)
    {
        ILookup<string?, string> tagged = request.InitialVersions.Where(static each => XdsResource.TagIn(each.Value) is not null)
            .ToLookup(static each => XdsResource.TagIn(each.Value), static each => each.Key);
        return tagged.Count > 0 && XdsTypes.Of(request.TypeUrl) is { } type && (_inherited ??= []).TryAdd(type, tagged);
    }

    /// <summary>The overrides that have left the configuration, while Envoy still has them in place of the generated resources.</summary>
    private IEnumerable<Names> Outliving(List<Names> present, DeltaRequest? next) => _all
        .Where(each => !present.Exists(other => other.Type == each.Type && other.Generated == each.Generated))
        .Select(each => each with { Own = each.Generated, Before = NameAtWork(new(each.Type, each.Generated, each.Generated), next) })
        .Where(each => each.Before != each.Generated && !present.Exists(other => other.Type == each.Type && other.Own == each.Before));

    /// <summary>Returns the name under which Envoy has what an override replaces.</summary>
    private string NameAtWork(OverrideName wanted, DeltaRequest? next)
    {
        (XdsType type, string generated, _) = wanted;
        Names? last = _all.Find(each => each.Type == type && each.Generated == generated);
        if (last is not null && IsAccepted(type, Held(type, last.Own, next)))
            return last.Own;
        string?[] earlier = [last?.Before, last?.Own, .. _inherited?.GetValueOrDefault(type)?[XdsResource.TagOf(generated)] ?? []];
        return Array.Find(earlier, name => name is not null && Held(type, name, next) is not null) ?? generated;
    }

    private string? Held(XdsType type, string name, DeltaRequest? next) =>
        (next?.TypeUrl == type.Url() ? next.InitialVersions.GetValueOrDefault(name) : null) ?? client.Held(type, name);

    /// <summary>Changes between the trial and the final configuration if it is time. Returns true if it has.</summary>
    private bool Turn(DeltaRequest? next)
    {
        if (_state is not { } state)
            return false;
        bool IsUnproven(Names names) => !IsAccepted(names.Type, Held(names.Type, names.Own, next))
            && Held(names.Type, names.Before, next) is { } version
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
