using Praetor.Api.Grpc.Ads;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Grpc.Simulation;

/// <summary>What the agent of a proxy has.</summary>
/// <param name="IsRegistered">The registration of the proxy.</param>
/// <param name="HasServers">A server that answers.</param>
/// <param name="HasKept">The inputs of an earlier configuration. They are followed, so they are as new as the last write.</param>
internal sealed record ModelAgent(bool IsRegistered = true, bool HasServers = true, bool HasKept = false);

/// <summary>The agent's end of one stream: the product's presence, choice of patches, trial and stream, joined as in its feed.</summary>
internal sealed class ModelFeed : IConfiguredStream
{
    private readonly DeltaStream _stream = new();
    private readonly WorkingPatches _patches = new();
    private readonly ProxyPresence _presence = new();
    private readonly OverrideTrial _trial;
    private readonly Action<XdsStep> _write;
    private readonly Faults _faults;

    public ModelFeed(Action<XdsStep> write, Faults faults)
    {
        _trial = new(this);
        _write = write;
        _faults = faults;
    }

    /// <summary>What the stream was last given; null for nothing.</summary>
    public IReadOnlyList<XdsResource>? Resources { get; private set; }

    public void Update(MeshSettings settings, ModelAgent agent, long nowMs)
    {
        bool mayTakeKept = _faults.HasFlag(Faults.OpensOnlyWithServers) ? Resources is null : _presence.MayTakeKept;
        if (agent.IsRegistered && (agent.HasServers || (agent.HasKept && mayTakeKept)))
            Build(settings);
        Presence before = _presence.State;
        _presence.Step(agent.IsRegistered, nowMs);
        if (_presence.State != Presence.Forgotten || before == Presence.Forgotten)
            return;
        _trial.End();
        _write(_stream.CloseGuarded(RealForms.Shared.ClosedRoutes));
    }

    public void Receive(DeltaRequest request)
    {
        if (_faults.HasFlag(Faults.ClosesByName))
            request = request with { InitialVersions = request.InitialVersions.ToDictionary(static each => each.Key, MarkedByName) };
        if (_faults.HasFlag(Faults.OverridesWithoutTags))
            request = request with { InitialVersions = request.InitialVersions.ToDictionary(static each => each.Key, WithoutTag) };
        if (request.InitialVersions.Count > 0)
            _trial.Review(request);
        _write(_stream.Receive(request));
        _trial.Review();
    }

    public void Configure(
        IReadOnlyList<XdsResource> resources, Func<OlderRoutes, XdsResource?>? standIns = null, IReadOnlyList<string>? unknown = null)
    {
        Resources = resources;
        _write(_stream.Configure(resources, standIns, unknown));
    }

    public string? Held(XdsType type, string name) => _stream.Held(type, name);

    public IReadOnlyList<XdsStatus> Status() => _stream.Status();

    private static string MarkedByName(KeyValuePair<string, string> held) =>
        held.Key.StartsWith("default:", StringComparison.Ordinal) ? $"named/{held.Value}" : held.Value;

    private static string WithoutTag(KeyValuePair<string, string> held) =>
        XdsResource.TagIn(held.Value) is { } tag ? held.Value[..^tag.Length] + new string('f', tag.Length) : held.Value;

    private void Build(MeshSettings settings)
    {
        if (settings.IsBroken && _faults.HasFlag(Faults.BrokenPatchStops))
            return;
        (EnvoyConfiguration built, PlanEnvoy patches) =
            _patches.Choose(RealForms.SetupOf(settings).Plan.Envoy!, each => RealForms.Built(settings, _faults, each));
        if (built.Kept.Count > 0 && _faults.HasFlag(Faults.BrokenGuardCloses))
            built = RealForms.Built(settings, _faults, patches);
        _trial.Configure(built, naming => RealForms.Built(settings, _faults, patches, naming));
        _presence.NoteConfigured();
    }
}
