using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.State;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Mesh.Entries;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>The leader binds routes to API gateways (mesh 4.11).</summary>
public sealed class BindingDutyTests
{
    private static readonly string[] s_documents =
    [
        """{"Kind":"service-defaults","Name":"api","Protocol":"http"}""",
        """{"Kind":"api-gateway","Name":"gw","Listeners":[{"Name":"web","Port":80,"Protocol":"http"}]}""",
        """{"Kind":"http-route","Name":"r","Parents":[{"Name":"gw"}],"Rules":[{"Services":[{"Name":"api"}]}]}""",
    ];

    [Fact]
    public async Task A_leader_binds_a_new_route_and_a_client_that_writes_it_again_keeps_its_status()
    {
        await using MeshServer mesh = await MeshServer.StartAsync(isSetUp: false);
        await mesh.Server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Supported).Encode(), CancellationToken.None);
        var writes = new EntryWrites(mesh.Server);
        using var stop = new CancellationTokenSource();
        Task duty = new BindingDuty(mesh.Server, TimeProvider.System, NullLogger.Instance).RunAsync(stop.Token);
        foreach (string document in s_documents)
            Assert.True((await writes.ApplyAsync(_ => EntryChange.Set(EntryTexts.Read(document)), Caller.Unrestricted)).IsApplied);

        while (RouteOf(mesh)?.Status?.Conditions is not [_, { Type: "Bound", Status: "True" }])
            await Task.Delay(10, TestContext.Current.CancellationToken);
        Assert.Equal("r", mesh.Server.Root.ConfigEntries.Find(BoundApiGateway.Description, "gw")?.Listeners?[0].Routes?[0].Name);
        await writes.ApplyAsync(_ => EntryChange.Set(EntryTexts.Read(s_documents[2].Replace("\"Rules\"", "\"Meta\":{\"a\":\"b\"},\"Rules\"", StringComparison.Ordinal))), Caller.Unrestricted);
        Assert.Equal(2, RouteOf(mesh)?.Status?.Conditions?.Count);
        await Assert.ThrowsAsync<PermissionDeniedException>(() => writes.ApplyAsync(static _ => EntryChange.Delete(BoundApiGateway.Description, "gw"), Caller.Unrestricted));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => duty);
    }

    private static HttpRoute? RouteOf(MeshServer mesh) => mesh.Server.Root.ConfigEntries.Find(HttpRoute.Description, "r");
}
