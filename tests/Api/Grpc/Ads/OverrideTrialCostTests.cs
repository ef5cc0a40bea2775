using Praetor.Api.Grpc.Ads;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>What a trial remembers of earlier overrides. It asks the stream about each of them in every configuration.</summary>
public sealed class OverrideTrialCostTests
{
    private readonly HoldingStream _stream = new();
    private readonly OverrideTrial _trial;

    public OverrideTrialCostTests() => _trial = new(_stream);

    [Fact]
    public void An_override_whose_listener_moves_a_hundred_times_costs_as_much_as_after_one_move()
    {
        int[] questions = [.. Enumerable.Range(9000, 101).Select(port => QuestionsFor(port, "own"))];

        Assert.Equal(questions[1], questions[^1]);
    }

    [Fact]
    public void Overrides_that_have_left_the_configuration_and_Envoy_are_forgotten()
    {
        int[] questions = [.. Enumerable.Range(9000, 101).Select(port => QuestionsFor(port, $"own-{port}"))];

        Assert.Equal(questions[1], questions[^1]);
    }

    /// <summary>Configures one override of a listener, which Envoy has already, and returns how often the stream was asked.</summary>
    private int QuestionsFor(int port, string own)
    {
        var built = new EnvoyConfiguration([new(XdsType.Listener, own, new byte[1])], [], IsPatched: false)
        {
            Overrides = [new(XdsType.Listener, $"pay:127.0.0.1:{port}", own)],
        };
        _stream.Name = own;
        _stream.Questions = 0;
        _trial.Configure(built, _ => built);
        return _stream.Questions;
    }

    private sealed class HoldingStream : IConfiguredStream
    {
        /// <summary>Of the only resource that Envoy has.</summary>
        public string Name { get; set; } = "";

        public int Questions { get; set; }

        public void Configure(
            IReadOnlyList<XdsResource> resources, Func<OlderRoutes, XdsResource?>? standIns, IReadOnlyList<string>? unknown)
        {
        }

        public string? Held(XdsType type, string name)
        {
            Questions++;
            return name == Name ? "version" : null;
        }

        public IReadOnlyList<XdsStatus> Status() => [];
    }
}
