using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Acl;

/// <summary>Access control after the restore of an archive that has none.</summary>
public sealed class RestoredAccessTests
{
    [Fact]
    public async Task The_management_token_and_the_built_in_policies_are_there_when_the_restore_is_answered()
    {
        await using AgentCluster open = await AgentCluster.StartAsync(servers: 1);
        byte[] archive = (await open.Agents[0].GetAsync("/v1/snapshot")).Bytes;
        await using GuardedAgent guarded = await GuardedAgent.StartAsync();

        Assert.Equal(200, (await guarded.Server.SendAsync("PUT", "/v1/snapshot?token=root", archive)).Status);

        Reply policies = await guarded.SendAsync("root", "GET", "/v1/acl/policies");
        Assert.Equal(200, policies.Status);
        Assert.Contains("global-management", policies.Body, StringComparison.Ordinal);
        Assert.Contains("global-read-only", policies.Body, StringComparison.Ordinal);
    }
}
