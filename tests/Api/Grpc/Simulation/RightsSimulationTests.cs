using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Simulation;
using Praetor.Tests.Simulation.Xds;

namespace Praetor.Tests.Grpc.Simulation;

/// <summary>Who may call, and where calls arrive, while a mesh changes. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
[Seeded]
public sealed class RightsSimulationTests
{
    private const int UsualSeeds = 60;

    [Fact]
    public void A_denied_call_never_passes_an_allowed_one_arrives_and_a_deny_holds_on_every_connection() => RunSeeds(Faults.None);

    [Fact]
    public void The_same_holds_if_the_first_listeners_have_the_versions_of_Consul() => RunSeeds(Faults.PlainVersions);

    /// <summary>Each has an order of events that takes thousands of seeds to draw.</summary>
    [Theory]
    [InlineData("a named port goes while an older chain waits for a broken guard", 11406)]
    [InlineData("a refused override follows one that has only just left", 12429)]
    [InlineData("a refused override follows one whose removal is in flight", 13491)]
    [InlineData("a listener loses its tokens during a reconnect", 22409)]
    public void The_same_holds_in_rare_cases(string what, int seed)
    {
        Exception? failure = Record.Exception(new RightsScenario(seed, Faults.None, []).Run);

        Assert.True(failure is null, $"{what}: {failure?.Message}");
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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_call_through_a_gateway_passes_beside_long_streams(bool hasLimits)
    {
        var settings = new MeshSettings(ServiceKinds.ConnectProxy, AllowsByDefault: false) { HasLimits = hasLimits };
        Probes probes = Probes.Of(settings.Kind);

        Assert.Equal("far", probes.Verdicts(settings)[Array.IndexOf(probes.All, new(Probes.FarPort))].Service);
    }

    /// <summary>The first seed selects the kind of proxy: 0 a sidecar, 1 a terminating or mesh gateway, 2 an API gateway.</summary>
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
    [InlineData(Faults.EditedRouteLost, 2, "(lost call|wrong service).*Path = /shop/v1")]
    [InlineData(Faults.BrokenGuardCloses, 0, "(?s)lost call.*Script = Plugin")]
    [InlineData(Faults.BrokenGuardCloses, 0, "(?s)lost call.*Script = Authorizer")]
    [InlineData(Faults.TrialSearchesBytes, 0, "lost call.*missing cluster blue")]
    [InlineData(Faults.OverridesWithoutTags, 0, "lost call.*missing cluster blue")]
    [InlineData(Faults.OpensOnlyWithServers, 0, "lost call")]
    [InlineData(Faults.ClosesByName, 1, "(?s)lost call without a listener.*mesh-gateway")]
    public void Every_fault_is_found(Faults fault, int first, string violation) =>
        Assert.Contains(Enumerable.Range(0, 1000).Select(round => first + (3 * round)), seed =>
            Record.Exception(new RightsScenario(seed, fault, []).Run) is { } found && Regex.IsMatch(found.Message, violation));

    private static void RunSeeds(Faults startsWith)
    {
        Dictionary<string, int> counts = [];
        int seeds = TestRun.Setting("PRAETOR_SIM_SEEDS", UsualSeeds);

        List<string> found = [];
        foreach (int seed in Enumerable.Range(TestRun.Setting("PRAETOR_SIM_FROM", 1), seeds))
        {
            if (Record.Exception(new RightsScenario(seed, Faults.None, counts) { StartsWith = startsWith }.Run) is { } failure)
                found.Add(failure.Message);
        }

        Assert.True(found.Count == 0, string.Join('\n', found));

        TestContext.Current.TestOutputHelper?.WriteLine(string.Join(", ", counts));
        string[] cases =
        [
            "reconnect while warming", "silent break", "quiet while DNS is silent", "open connection that must follow",
            "open connection that may keep its rules", "quiet while a listener warms", "rest with a refused listener",
            "plain verdict on an older listener at work", "call to a forgotten proxy", "configuration from kept inputs",
            "restart of the agent", "restart of Envoy",
        ];
        if (seeds >= UsualSeeds)
            Assert.All(cases, each => Assert.True(counts.GetValueOrDefault(each) > seeds / 10, $"too few cases of {each}"));
    }
}
