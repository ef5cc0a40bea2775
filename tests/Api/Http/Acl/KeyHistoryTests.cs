using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>What keys once were is as secret as what they are.</summary>
public sealed class KeyHistoryTests : IAsyncLifetime
{
    private RealCallers _callers = null!;

    public async ValueTask InitializeAsync()
    {
        _callers = await RealCallers.StartAsync();
        await _callers.AddPolicyAsync("own", """key_prefix "own/" { policy = "write" }""");
        await _callers.AddPolicyAsync("all", """key_prefix "" { policy = "write" }""");
        await _callers.AddTokenAsync("alice", ["own"]);
        await _callers.AddTokenAsync("root", ["all"]);
        Assert.Equal(200, (await _callers.SendAsync("root", "PUT", "/v1/kv/secret", "hunter2")).Status);
        Assert.Equal(200, (await _callers.SendAsync("root", "PUT", "/v1/kv/secret", "changed")).Status);
    }

    public ValueTask DisposeAsync() => _callers.DisposeAsync();

    [Theory]
    [InlineData("GET", "history")]
    [InlineData("GET", "recurse&history")]
    [InlineData("GET", "history&recurse&at=1")]
    [InlineData("GET", "at=1")]
    [InlineData("DELETE", "purge")]
    [InlineData("DELETE", "purge&recurse")]
    public async Task The_past_of_a_key_needs_the_right_to_the_key(string method, string query)
    {
        Assert.Equal(403, (await _callers.SendAsync("alice", method, $"/v1/kv/secret?{query}")).Status);
    }
}
