using Praetor.Api.Grpc.Ads;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Grpc.Simulation;

/// <summary>The agent's end of one stream: the product's choice of patches, trial and stream, joined as in its feed.</summary>
internal sealed class ModelFeed : IConfiguredStream
{
    private readonly DeltaStream _stream = new();
    private readonly WorkingPatches _patches = new();
    private readonly OverrideTrial _trial;
    private readonly Action<XdsStep> _write;

    public ModelFeed(Action<XdsStep> write)
    {
        _trial = new(this);
        _write = write;
    }

    public void Configure(MeshSettings settings, Faults faults)
    {
        if (settings.Script == Script.Broken && faults.HasFlag(Faults.BrokenPatchStops))
            return;
        (EnvoyConfiguration built, PlanEnvoy patches) =
            _patches.Choose(RealForms.SetupOf(settings).Plan.Envoy!, each => RealForms.Built(settings, faults, each));
        _trial.Configure(built, naming => RealForms.Built(settings, faults, patches, naming));
    }

    public void Receive(DeltaRequest request)
    {
        if (request.InitialVersions.Count > 0)
            _trial.Review(request);
        _write(_stream.Receive(request));
        _trial.Review();
    }

    public void Configure(
        IReadOnlyList<XdsResource> resources, Func<OlderRoutes, XdsResource?>? standIns = null, IReadOnlyList<string>? unknown = null) =>
        _write(_stream.Configure(resources, standIns, unknown));

    public string? Held(XdsType type, string name) => _stream.Held(type, name);

    public IReadOnlyList<XdsStatus> Status() => _stream.Status();
}
