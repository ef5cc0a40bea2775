using Praetor.Api.ProxyConfig;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.ProxyConfig;

/// <summary>Which proxies an agent runs itself (mesh 14).</summary>
public sealed class ProxySourceTests
{
    [Theory]
    [InlineData("web", "", "", true)]
    [InlineData("web", "terraform", "", true)]
    [InlineData("web", "", "external", false)]
    [InlineData("web", "nomad", "", false)]
    [InlineData("_nomad-task-1-group-web-sidecar-proxy", "", "", false)]
    [InlineData("_nomad-task-1-group-web-sidecar-proxy", "nomad", "built-in", true)]
    public void The_agent_leaves_the_proxies_of_others_alone(string id, string source, string proxy, bool runs)
    {
        var meta = new Dictionary<string, string> { ["external-source"] = source, ["proxy"] = proxy };

        Assert.Equal(runs, ProxySource.IsForAgent(new ServiceRecord { Kind = ServiceKinds.ConnectProxy, Id = id, Meta = meta }));
    }
}
