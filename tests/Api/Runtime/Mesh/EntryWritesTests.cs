using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>Writes of config entries: conditions, conflicts, rights (mesh 3).</summary>
public sealed class EntryWritesTests : IAsyncLifetime
{
    private ServerRuntime _server = null!;
    private EntryWrites _writes = null!;

    public async ValueTask InitializeAsync()
    {
        var options = new ServerOptions { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true };
        _server = ServerRuntime.Start(options, new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore()), TimeProvider.System, NullLogger.Instance);
        Assert.True(await _server.WaitForLeaderAsync(TimeSpan.FromSeconds(30), CancellationToken.None));
        await _server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
        _writes = new EntryWrites(_server);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task Writers_at_the_same_time_lose_no_change()
    {
        const int Writers = 40;
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(number => Task.Run(() => _writes.ApplyAsync(root => Longer(root, number), null))));
        Assert.Equal(Writers, Sources(_server.Root)!.Count);

        // Each writer adds one source to what it finds.
        static EntryChange Longer(StateRoot root, int number)
        {
            string sources = string.Concat((Sources(root) ?? []).Select(source => $$"""{"Name":"{{source.Name}}","Action":"allow"},"""));
            return EntryChange.Set(Entry($$"""{"Kind":"service-intentions","Name":"web","Sources":[{{sources}}{"Name":"s{{number}}","Action":"allow"}]}"""));
        }
    }

    [Fact]
    public async Task An_entry_that_contradicts_others_is_refused() => Assert.Equal(
        "discovery chain \"web\" uses a protocol \"tcp\" that does not permit advanced routing or splitting behavior",
        (await _writes.ApplyAsync(static _ => EntryChange.Set(Entry("""{"Kind":"service-router","Name":"web"}""")), null)).Refusal);

    [Theory]
    [InlineData(null, CommandOutcome.Applied)]
    [InlineData(0L, CommandOutcome.NotApplied)]
    [InlineData(1L, CommandOutcome.NotApplied)]
    public async Task An_entry_changes_only_if_it_has_the_expected_index(long? expected, CommandOutcome outcome)
    {
        await SetAsync("tcp");
        Assert.Equal(outcome, (await SetAsync("http", expected)).Outcome);
        Assert.Equal(outcome, (await _writes.ApplyAsync(_ => EntryChange.Delete(ServiceDefaults.Description, "web", expected), null)).Outcome);
    }

    [Fact]
    public async Task An_equal_entry_is_not_written_whatever_index_is_expected()
    {
        long index = (await SetAsync("http")).Index;
        Assert.True((await SetAsync("HTTP", expected: 1)).IsApplied);
        Assert.Equal(index, _server.Root.Index);
    }

    [Fact]
    public async Task A_missing_entry_is_deleted_without_a_write()
    {
        long before = _server.Root.Index;
        Assert.True((await _writes.ApplyAsync(static _ => EntryChange.Delete(ServiceDefaults.Description, "web", 7), null)).IsApplied);
        Assert.Equal(before, _server.Root.Index);
    }

    [Fact]
    public async Task An_invalid_entry_is_refused_with_its_problems() =>
        Assert.Equal("1 error occurred:\n\t* invalid value for protocol: x\n\n", (await SetAsync("x")).Refusal);

    [Fact]
    public async Task A_change_can_refuse_the_request_and_can_have_nothing_to_write()
    {
        Assert.Equal("no", (await _writes.ApplyAsync(static _ => EntryChange.Refuse("no"), null)).Refusal);
        Assert.True((await _writes.ApplyAsync(static _ => EntryChange.None, null)).IsApplied);
    }

    [Fact]
    public async Task A_client_without_the_right_is_refused_and_the_servers_need_none()
    {
        Caller reader = new RuledCallers(new Dictionary<string, string> { ["t"] = """service "web" { policy = "read" }""" }).CallerOf("t")!;
        PermissionDeniedException denial = await Assert.ThrowsAsync<PermissionDeniedException>(() => _writes.ApplyAsync(_ => EntryChange.Set(Defaults("http")), reader));
        Assert.Equal("Permission denied: token with AccessorID 'accessor-of-t' lacks permission 'service:write' on \"web\"", denial.Message);
        Assert.True((await SetAsync("http")).IsApplied);
    }

    private Task<CommandResult> SetAsync(string protocol, long? expected = null) => _writes.ApplyAsync(_ => EntryChange.Set(Defaults(protocol), expected), null);

    private static IReadOnlyList<IntentionSource>? Sources(StateRoot root) => root.ConfigEntries.Find(ServiceIntentions.Description, "web")?.Sources;

    private static ConfigEntry Defaults(string protocol) => Entry($$"""{"Kind":"service-defaults","Name":"web","Protocol":"{{protocol}}"}""");

    private static ConfigEntry Entry(string json)
    {
        var reader = new GoJsonReader(Encoding.UTF8.GetBytes(json));
        return EntryKinds.Read(reader.ReadAny(), DocumentSource.Client, out string refusal) ?? throw new InvalidOperationException(refusal);
    }

    [Fact]
    public async Task An_entry_with_the_same_name_in_another_case_needs_the_right_to_both()
    {
        Caller writer = new RuledCallers(new Dictionary<string, string> { ["t"] = """service "WEB" { policy = "write" }""" }).CallerOf("t")!;
        Assert.True((await SetAsync("http")).IsApplied);
        PermissionDeniedException denial = await Assert.ThrowsAsync<PermissionDeniedException>(() => _writes.ApplyAsync(_ => EntryChange.Delete(ServiceDefaults.Description, "WEB"), writer));
        Assert.EndsWith("lacks permission 'service:write' on \"web\"", denial.Message, StringComparison.Ordinal);
    }

    /// <summary>Compiling takes time, which callers without rights must not have.</summary>
    [Fact]
    public async Task A_client_without_the_right_does_not_learn_whether_its_expressions_are_correct()
    {
        ConfigEntry router = Entry("""{"Kind":"service-router","Name":"web","Routes":[{"Match":{"HTTP":{"PathRegex":"("}}}]}""");
        ConfigEntry resolver = Entry("""{"Kind":"service-resolver","Name":"web","Subsets":{"v1":{"Filter":"("}}}""");
        foreach (ConfigEntry entry in new[] { router, resolver })
        {
            await Assert.ThrowsAsync<PermissionDeniedException>(() => _writes.ApplyAsync(_ => EntryChange.Set(entry), Caller.Anonymous(allowsByDefault: false)));
            Assert.Contains("is not a valid", (await _writes.ApplyAsync(_ => EntryChange.Set(entry), null)).Refusal, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task One_change_is_checked_at_a_time()
    {
        int running = 0, most = 0;
        await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => Task.Run(() => _writes.ApplyAsync(_ =>
        {
            int now = Interlocked.Increment(ref running);
            most = Math.Max(most, now);
            Thread.SpinWait(100_000);
            Interlocked.Decrement(ref running);
            return EntryChange.None;
        }, null))));
        Assert.Equal(1, most);
    }
}
