using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Mesh.Entries;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>Writes of config entries that arrive while another is on its way to the log (mesh 3).</summary>
public sealed class EntryTurnTests : IAsyncLifetime
{
    private readonly ManualResetEventSlim _disk = new(initialState: true);
    private ServerRuntime _server = null!;
    private EntryWrites _writes = null!;
    private Task<CommandResult> _first = null!;
    private long _indexBefore;

    public async ValueTask InitializeAsync()
    {
        var options = new ServerOptions { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true };
        var log = new FailingLog(new MemoryLog()) { OnAppend = _disk.Wait };
        var stores = new ServerStores(log, new MemoryRecordHeap(), new MemorySnapshotStore());
        _server = ServerRuntime.Start(options, stores, TimeProvider.System, NullLogger.Instance);
        Assert.True(await _server.WaitForLeaderAsync(TimeSpan.FromSeconds(30), CancellationToken.None));
        await _server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Supported).Encode(), CancellationToken.None);
        _indexBefore = _server.Root.Index;
        _writes = new EntryWrites(_server);
    }

    public async ValueTask DisposeAsync()
    {
        _disk.Set();
        await _server.DisposeAsync();
        _disk.Dispose();
    }

    [Fact]
    public async Task Each_takes_one_log_entry()
    {
        await HoldFirstWriteAsync();
        Task[] others = [.. Enumerable.Range(1, 10).Select(number => _writes.ApplyAsync(_ => Resolver(number), null))];
        _disk.Set();

        await Task.WhenAll([_first, .. others]);

        Assert.Equal(_indexBefore + 11, _server.Root.Index);
    }

    [Fact]
    public async Task A_refusal_does_not_wait()
    {
        await HoldFirstWriteAsync();

        Assert.Equal("no", (await _writes.ApplyAsync(static _ => EntryChange.Refuse("no"), null)).Refusal);
    }

    [Fact]
    public async Task Those_behind_a_write_that_finds_no_leader_fail_with_it()
    {
        await HoldFirstWriteAsync();
        Task second = _writes.ApplyAsync(root => root.Index == _indexBefore ? Resolver(1) : throw new NoLeaderException(), null);
        Task third = _writes.ApplyAsync(static _ => Resolver(2), null);
        _disk.Set();

        await Assert.ThrowsAsync<NoLeaderException>(() => second);
        await Assert.ThrowsAsync<NoLeaderException>(() => third);
        Assert.True((await _writes.ApplyAsync(static _ => Resolver(2), null)).IsApplied);
    }

    /// <summary>After one read, a lone leader answers the next at once. So each write is in the queue when its call returns.</summary>
    private async Task HoldFirstWriteAsync()
    {
        await _server.ReadAsync(ReadConsistency.Default, CancellationToken.None);
        _disk.Reset();
        _first = _writes.ApplyAsync(static _ => Resolver(0), null);
    }

    private static EntryChange Resolver(int number) =>
        EntryChange.Set(EntryTexts.Read($$"""{"Kind":"service-resolver","Name":"s{{number}}"}"""));
}
