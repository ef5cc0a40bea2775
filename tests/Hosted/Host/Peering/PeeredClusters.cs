using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Peering;

/// <summary>Two clusters that know nothing of each other, both called dc1. Each test peers them under a name of its own. West is used through a client agent.</summary>
public sealed class PeeredClusters : IAsyncLifetime
{
    private AgentCluster[] _clusters = [];

    internal HostedAgent East => _clusters[0].Agents[0];

    internal HostedAgent West => _clusters[1].Agents[1];

    public async ValueTask InitializeAsync()
    {
        _clusters = await Task.WhenAll(AgentCluster.StartAsync(servers: 1), AgentCluster.StartAsync(servers: 1, clients: 1));
        await Task.WhenAll(East.TokenAsync("waiting"), West.TokenAsync("waiting"));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentCluster cluster in _clusters)
            await cluster.DisposeAsync();
    }
}

/// <summary>What operators do with peerings.</summary>
internal static class PeeringSteps
{
    /// <summary>Waits until a new cluster has its authority, and its servers in the catalog.</summary>
    public static async Task<string> TokenAsync(this HostedAgent agent, string name, params string[] addresses)
    {
        Reply? reply = null;
        await agent.UntilAsync(async () => (reply = await agent.SendAsync("POST", "/v1/peering/token", JsonSerializer.Serialize(new { PeerName = name, ServerExternalAddresses = addresses }))).Status == 200, "token");
        return JsonDocument.Parse(reply!.Bytes).RootElement.GetProperty("PeeringToken").GetString()!;
    }

    public static async Task<string> EstablishAsync(this HostedAgent agent, string name, string token) =>
        Line(await agent.SendAsync("POST", "/v1/peering/establish", JsonSerializer.Serialize(new { PeerName = name, PeeringToken = token })));

    /// <summary>Peers two clusters under one name, and returns the used token.</summary>
    public static async Task<string> DialAsync(this HostedAgent dialer, HostedAgent acceptor, string name, params string[] addresses)
    {
        string token = await acceptor.TokenAsync(name, addresses);
        string answer = await dialer.EstablishAsync(name, token);
        Assert.True(answer == "200 {}", answer);
        await Task.WhenAll(dialer.UntilStateAsync(name, "ACTIVE"), acceptor.UntilStateAsync(name, "ACTIVE"));
        return token;
    }

    public static Task UntilStateAsync(this HostedAgent agent, string name, string state) => agent.UntilBodyAsync($"/v1/peering/{name}", $"\"State\":\"{state}\"");

    /// <summary>Registers web with a check on the node n1, and exports it to this peer alone.</summary>
    public static async Task ExportWebAsync(this HostedAgent agent, string peer, string status = "passing")
    {
        Assert.Equal("200 true", Line(await agent.SendAsync("PUT", "/v1/catalog/register", $$$"""
            {"Node": "n1", "Address": "10.0.0.1", "Service": {"Service": "web"}, "Check": {"CheckID": "c", "ServiceID": "web", "Status": "{{{status}}}", "Output": "private"}}
            """)));
        Assert.Equal("200 true", Line(await agent.SendAsync("PUT", "/v1/config", $$"""{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{"Peer": "{{peer}}"}]}]}""")));
    }

    /// <summary>Waits until the imported instances of web have exactly these checks, each as id=status.</summary>
    public static Task UntilWebAsync(this HostedAgent agent, string peer, string checks) => agent.UntilAsync(async () => checks == string.Join(' ',
        (await agent.JsonAsync($"/v1/health/service/web?peer={peer}&stale")).EnumerateArray().SelectMany(static row => row.GetProperty("Checks").EnumerateArray())
            .Select(static check => $"{check.GetProperty("CheckID")}={check.GetProperty("Status")}")), $"checks '{checks}'");

    public static string Line(Reply reply) => $"{reply.Status} {reply.Body}".Trim();
}
