using Praetor.Api.MeshTopics;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.ProxyConfig;

/// <summary>The listeners that a sidecar gets for exposed checks.</summary>
public sealed class NodeFactsTests
{
    [Fact]
    public void An_exposed_path_keeps_a_port_that_a_check_has_too()
    {
        PlanListener path = PlanListener.Exposing(new ExposePath(21500, "/metrics", 8080, "http", false), "0.0.0.0", "local_app");
        ProxyPlan plan = Scene.Sidecar().Setup().Plan;
        var facts = new NodeFacts("192.0.2.1", [], [new(21500, "/up", 8080, "http", true)]);

        ProxyPlan exposed = facts.Expose(plan with { Listeners = [.. plan.Listeners, path] });

        Assert.Same(path, Assert.Single(exposed.Listeners, static listener => listener.Port == 21500));
    }
}
