using Praetor.Core.State;

namespace Praetor.Tests.Http.Acl;

/// <summary>Rights to leases and fences (leases 3).</summary>
public sealed class LeaseRightsTests
{
    [Theory]
    [InlineData("kv/own?ttl=1h", "", 200)]
    [InlineData("kv/seen?ttl=1h", "", 403)]
    [InlineData("kv/own?fence=1&fence-key=seen", "", 409)]
    [InlineData("kv/own?fence=1&fence-key=secret", "", 403)]
    [InlineData("kv/seen?fence=1&fence-key=own", "", 403)]
    [InlineData("txn?fence=1&fence-key=secret", """[{"KV":{"Verb":"set","Key":"own"}}]""", 403)]
    [InlineData("catalog/register", """{"Node":"n","Address":"a","Lease":"1h","Service":{"Service":"web"}}""", 200)]
    [InlineData("catalog/register", """{"Node":"n","Address":"a","Lease":"1h","Service":{"Service":"db"}}""", 403)]
    [InlineData("catalog/register", """{"Node":"n","Address":"a","Lease":"1h"}""", 403)]
    [InlineData("catalog/register", """{"Node":"n","Address":"a"}""", 403)]
    [InlineData("catalog/register", """{"Node":"plain","Address":"a","Lease":"1h"}""", 403)]
    public async Task A_lease_needs_the_right_to_write_its_object_and_a_fence_to_read_its_lock(string target, string body, int status)
    {
        await using RealCallers callers = await RealCallers.StartAsync();
        await callers.Server.Runtime.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), default);
        await callers.AddPolicyAsync("app", """key "own" { policy = "write" } key "seen" { policy = "read" } service "web" { policy = "write" }""");
        await callers.AddPolicyAsync("nodes", """node_prefix "" { policy = "write" }""");
        await callers.AddTokenAsync("app", ["app"]);
        await callers.AddTokenAsync("nodes", ["nodes"]);
        foreach (string node in new[] { """{"Node":"n","Address":"a","Lease":"1h"}""", """{"Node":"plain","Address":"a"}""" })
            Assert.Equal(200, (await callers.SendAsync("nodes", "PUT", "/v1/catalog/register", node)).Status);

        Assert.Equal(status, (await callers.SendAsync("app", "PUT", $"/v1/{target}", body)).Status);
    }
}
