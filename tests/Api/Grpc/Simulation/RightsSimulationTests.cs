using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Simulation;
using Praetor.Tests.Simulation.Xds;

namespace Praetor.Tests.Grpc.Simulation;

/// <summary>Who may call, and where calls arrive, while a mesh changes. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
[Seeded]
public sealed class RightsSimulationTests
{
    private const int UsualSeeds = 60;

    [Theory]
    [InlineData(Faults.None)]
    [InlineData(Faults.Release030)]
    [InlineData(Faults.Release040)]
    public void A_denied_call_never_passes_an_allowed_one_arrives_and_a_deny_holds_on_every_connection(Faults startsWith)
    {
        Dictionary<string, int> counts = [];
        int seeds = TestRun.Setting("PRAETOR_SIM_SEEDS", UsualSeeds);

        foreach (int seed in Enumerable.Range(TestRun.Setting("PRAETOR_SIM_FROM", 1), seeds))
            new RightsScenario(seed, Faults.None, counts) { StartsWith = startsWith }.Run();

        TestContext.Current.TestOutputHelper?.WriteLine(string.Join(", ", counts));
        string[] cases =
        [
            "reconnect while warming", "silent break", "quiet while DNS is silent", "open connection that must follow",
            "open connection that may keep its rules", "quiet while a listener warms", "rest with a refused listener",
            "plain verdict on an older listener at work",
        ];
        if (seeds >= UsualSeeds)
            Assert.All(cases, each => Assert.True(counts.GetValueOrDefault(each) > seeds / 10, $"too few cases of {each}"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void At_a_cold_start_the_first_health_check_has_its_secrets_only_if_another_cluster_asks_for_them(bool asksEarly)
    {
        string own = Scene.Json("{'name':'own','type':'EDS','edsClusterConfig':{'edsConfig':{'ads':{}}},'healthChecks':["
            + "{'timeout':'1s','interval':'1s','unhealthyThreshold':1,'healthyThreshold':1,'tcpHealthCheck':{}}]}");
        string config = new JsonObject { ["envoy_cluster_json"] = own }.ToJsonString();
        Served served =
            RealForms.Of(SidecarScenes.Calling([new() { DestinationName = "db", LocalBindPort = 1, ConfigJson = config }]).Setup());
        (DeltaStream stream, ModelEnvoy envoy) = (new(), new());
        served.Resources.ToList().ForEach(static each => RealForms.Read(each));

        stream.Configure([.. served.Resources.Where(each => asksEarly || each.Name != "early-secrets")]);
        envoy.Connect();
        while (envoy.Outbox.TryDequeue(out DeltaRequest? request))
            stream.Receive(request).Responses.ToList().ForEach(envoy.Receive);

        Assert.Equal(!asksEarly, envoy.Proxy.Active[(XdsType.Cluster, "own")].HasFailedCheck);
    }

    /// <summary>The first seed selects the kind of proxy: 0 a sidecar, 1 a terminating gateway, 2 an API gateway.</summary>
    [Slow]
    [Theory]
    [InlineData(Faults.RulesNotInRoutes, 0, "late deny on an open connection")]
    [InlineData(Faults.RulesNotInRoutes, 1, "late deny on an open connection")]
    [InlineData(Faults.RulesNotInRoutes, 2, "(denied call passes|wrong service) on an open connection.*gives vault")]
    [InlineData(Faults.EndpointsTimeOut, 0, "lost call.*no endpoints")]
    [InlineData(Faults.EndpointsWithoutTarget, 0, "lost call.*wrong identity .* in failover-target")]
    [InlineData(Faults.EndpointsWithoutTarget, 0, "lost call.*wrong identity .* in near")]
    [InlineData(Faults.ConstantName, 0, "denied call passes.*Lines = two")]
    [InlineData(Faults.NoStandIns, 0, "late deny on an open connection")]
    [InlineData(Faults.RoutesBehindClusters, 2, "late deny on a new connection")]
    [InlineData(Faults.ListenersFirst, 0, "denied call passes on a new connection")]
    [InlineData(Faults.NoKeepAlive, 0, "late deny")]
    [InlineData(Faults.WatchedFolder, 2, "abort")]
    [InlineData(Faults.OlderRoutesFrozen, 0, "late plain deny on a new connection")]
    [InlineData(Faults.OlderRoutesFrozen, 2, "deleted or moved route on a new connection")]
    [InlineData(Faults.UnknownPortsAnswer, 0, "a pooled connection stays in the wrong chain")]
    [InlineData(Faults.TrialIgnoresNames, 0, "no convergence|lost call")]
    [InlineData(Faults.BrokenPatchStops, 0, "late deny")]
    public void Every_fault_is_found(Faults fault, int first, string violation) =>
        Assert.Contains(Enumerable.Range(0, 300).Select(round => first + (3 * round)), seed =>
            Record.Exception(new RightsScenario(seed, fault, []).Run) is { } found && Regex.IsMatch(found.Message, violation));
}
