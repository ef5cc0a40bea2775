using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Mesh.Entries;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>Config entries of the configuration files (mesh 3).</summary>
public sealed class BootstrapDutyTests
{
    [Fact]
    public async Task A_leader_writes_missing_entries_once_and_names_those_it_cannot_write()
    {
        var options = new ServerOptions { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true };
        await using ServerRuntime server = ServerRuntime.Start(options, new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore()), TimeProvider.System, NullLogger.Instance);
        Assert.True(await server.WaitForLeaderAsync(TimeSpan.FromSeconds(30), CancellationToken.None));
        await server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Supported).Encode(), CancellationToken.None);
        var writes = new EntryWrites(server);
        await writes.ApplyAsync(static _ => EntryChange.Set(Defaults("web", "http")), null);
        var log = new RecordedLog();
        using var stop = new CancellationTokenSource();
        // The last one comes after the one that fails.
        Task duty = new BootstrapDuty(server, static () => [Defaults("web", "grpc"), Defaults("bad", "x"), Defaults("api", "grpc")], TimeProvider.System, log).RunAsync(stop.Token);

        while (ProtocolOf(server, "api") is null)
            await Task.Delay(10, TestContext.Current.CancellationToken);
        Assert.Equal("http", ProtocolOf(server, "web"));
        Assert.True(log.Contains("kind=service-defaults name=\"bad\" error=1 error occurred:\n\t* invalid value for protocol: x\n\n"));
        await writes.ApplyAsync(static _ => EntryChange.Delete(ServiceDefaults.Description, "api"), null);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => duty);
        Assert.Null(ProtocolOf(server, "api"));
    }

    private static string? ProtocolOf(ServerRuntime server, string name) => server.Root.ConfigEntries.Find(ServiceDefaults.Description, name)?.Protocol;

    private static ConfigEntry Defaults(string name, string protocol) => EntryTexts.Read(EntryTexts.Document("service-defaults", $"'Name':'{name}','Protocol':'{protocol}'"));
}
