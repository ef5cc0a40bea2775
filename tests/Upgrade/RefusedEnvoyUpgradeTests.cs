using Grpc.Core;
using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Executable;
using Praetor.Tests.Grpc.Ads;

namespace Praetor.Tests.Upgrade;

/// <summary>One Envoy whose token ends, at a client agent that is upgraded and later restarted (dataplane 11.5).</summary>
public sealed class RefusedEnvoyUpgradeTests
{
    private const string Management = "0a0a0a0a-0000-4000-8000-000000000001";
    private const string Secret = "0a0a0a0a-0000-4000-8000-000000000003", Accessor = "0a0a0a0a-0000-4000-8000-000000000004";
    private const int Client = 3;

    private readonly Dictionary<(XdsType Type, string Name), NamedResource> _held = [];

    [Fact]
    public async Task Neither_an_upgrade_nor_a_restart_closes_it_and_a_deny_does()
    {
        string? previous = Environment.GetEnvironmentVariable("PRAETOR_PREVIOUS");
        Assert.SkipWhen(string.IsNullOrEmpty(previous), "PRAETOR_PREVIOUS is not set: run .ci/upgrade");
        await using ClusterOfProcesses cluster = await ClusterOfProcesses.StartAsync(
            program: previous, token: Management, ofClients: "-hcl=leave_on_terminate = false, ports { grpc = 8502 }");
        AgentProcess Agent() => cluster.Agents[Client];
        await PutAsync(Agent(), "/v1/config", "{'Kind':'service-defaults','Name':'db','Protocol':'http'}");
        await IntendAsync(Agent(), "allow");
        await PutAsync(Agent(), "/v1/agent/service/register", "{'Name':'db','Port':1,'Connect':{'SidecarService':{}}}");
        await CreateTokenAsync(Agent());
        await using (ScriptedEnvoy old = Connect(Agent()))
        {
            await old.StartAsync();
            await old.UntilAsync(() => _held.Values.Count(static each => AccessMark.In(each.Version) is not null) == 2);
        }

        string listener = TextOfListeners();

        await DeleteTokenAsync(Agent());
        cluster.Program = null;
        for (int agent = 0; agent <= Client; agent++)
            await RestartAsync(cluster, agent);
        await using (await ReconnectAsync(Agent(), "Watched"))
            Assert.Equal(listener, TextOfListeners());

        await RestartAsync(cluster, Client);
        await using ScriptedEnvoy marked = await ReconnectAsync(Agent(), "Watched");
        await IntendAsync(Agent(), "deny");
        List<DeltaDiscoveryResponse> closing = await marked.UntilAsync(() => marked.Names(XdsType.Listener).Length == 0);
        Assert.Equal([XdsType.Route.Url(), XdsType.Listener.Url()], closing.Select(static each => each.TypeUrl));
    }

    private static async Task PutAsync(AgentProcess agent, string path, string json) =>
        Assert.True(await agent.PutAsync(path, json.Replace('\'', '"')), json);

    private static Task IntendAsync(AgentProcess agent, string action) =>
        PutAsync(agent, "/v1/connect/intentions/exact?source=web&destination=db", $"{{'Action':'{action}'}}");

    private static Task CreateTokenAsync(AgentProcess agent) => PutAsync(agent, "/v1/acl/token",
        $"{{'SecretID':'{Secret}','AccessorID':'{Accessor}','ServiceIdentities':[{{'ServiceName':'db'}}]}}");

    private static async Task DeleteTokenAsync(AgentProcess agent)
    {
        using HttpResponseMessage answer = await agent.Http.DeleteAsync($"/v1/acl/token/{Accessor}");
        answer.EnsureSuccessStatusCode();
    }

    private static async Task RestartAsync(ClusterOfProcesses cluster, int agent)
    {
        await cluster.Agents[agent].TerminateAsync();
        cluster.Start(agent);
        await cluster.WaitUntilWholeAsync();
    }

    private ScriptedEnvoy Connect(AgentProcess agent) => new($"http://{agent.Address}:8502", "db-sidecar-proxy", Secret) { Held = _held };

    private string TextOfListeners() => string.Concat(
        _held.Where(static each => each.Key.Type == XdsType.Listener).Select(static each => ScriptedEnvoy.TextOf(each.Value)));

    /// <summary>Lists what the Envoy has, and waits until the leader knows what protects it.</summary>
    private async Task<ScriptedEnvoy> ReconnectAsync(AgentProcess agent, string protection)
    {
        ScriptedEnvoy envoy = Connect(agent);
        await envoy.SubscribeAsync(XdsType.Cluster);
        await envoy.SubscribeAsync(XdsType.Listener);
        await envoy.SubscribeAsync(XdsType.Route, envoy.Names(XdsType.Route));
        await agent.WaitAsync(async () => (await agent.Http.GetStringAsync("/v1/internal/mesh/live/db"))
            .Contains($"\"Protection\":\"{protection}\"", StringComparison.Ordinal), $"the protection {protection}");
        return envoy;
    }
}
