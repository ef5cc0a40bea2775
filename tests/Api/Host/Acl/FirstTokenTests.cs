using System.Text.Json;

namespace Praetor.Tests.Host.Acl;

/// <summary>What a new cluster writes for access control.</summary>
public sealed class FirstTokenTests
{
    [Fact]
    public async Task The_initial_management_token_is_written_after_its_policy()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();

        async Task<long> CreateIndexOf(string path)
        {
            using JsonDocument answer = JsonDocument.Parse((await agent.SendAsync("root", "GET", path)).Body);
            return answer.RootElement.GetProperty("CreateIndex").GetInt64();
        }

        Assert.True(await CreateIndexOf("/v1/acl/policy/name/global-management") < await CreateIndexOf("/v1/acl/token/self"));
    }
}
