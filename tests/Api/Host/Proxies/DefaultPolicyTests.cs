using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Proxies;

/// <summary>A default policy that denies closes the mesh although ACLs are off (mesh 2).</summary>
public sealed class DefaultPolicyTests
{
    private const string Deny = "'acl':{'default_policy':'deny'},";

    [Theory]
    [InlineData(Deny, "")]
    [InlineData("", Deny)]
    [InlineData("", "'default_intention_policy':'deny',")]
    public async Task A_sidecar_denies_if_its_servers_or_its_agent_do(string ofServer, string ofClient)
    {
        using var app = new NamedApp("app");
        await using var cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 1, Settings(ofServer));
        HostedAgent client = await cluster.AddAsync(isServer: false, settings: Settings(ofClient));
        await cluster.WaitUntilWholeAsync();
        await server.EntryAsync("proxy-defaults", "global", "'Config':{'protocol':'http'}");
        await server.EntryAsync("service-intentions", "db",
            "'Sources':[{'Name':'to-db','Permissions':[{'Action':'allow','HTTP':{'PathExact':'/'}}]}]");
        await client.SidecarAsync("db", app.Port);
        int port = await client.CallerAsync("db");
        await client.UntilAnswerAsync(port, "app");

        Assert.Equal("RBAC: access denied", await client.CallAsync(port, "/other"));
        Assert.Equal("""{"Allowed":true}""", (await server.GetAsync("/v1/connect/intentions/check?source=a&destination=db")).Body.Trim());
    }
}
