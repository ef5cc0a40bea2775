using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Agent;

/// <summary>One suite for the disk and its in-memory twin, then what only the disk has.</summary>
public sealed class AgentStoreTests
{
    private static readonly byte[] s_one = "{\"a\":1}"u8.ToArray();
    private static readonly byte[] s_two = "{\"a\":2}"u8.ToArray();

    private static IAgentStore Open(bool onDisk, TemporaryDirectory directory) =>
        onDisk ? new FileAgentStore(directory.Path, NullLogger.Instance) : new MemoryAgentStore(isPersistent: true);

    private static string[] Texts(IAgentStore store, AgentFileKind kind) => [.. store.Load(kind).Select(static each => Encoding.UTF8.GetString(each.Json)).Order(StringComparer.Ordinal)];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_newest_document_of_an_id_is_kept(bool onDisk)
    {
        using var directory = new TemporaryDirectory();
        await using IAgentStore store = Open(onDisk, directory);
        store.Put(AgentFileKind.Service, "web", s_one);
        store.Put(AgentFileKind.Service, "web", s_two);
        store.Put(AgentFileKind.Service, "api", s_one);
        await store.FlushAsync();
        Assert.Equal(["{\"a\":1}", "{\"a\":2}"], Texts(store, AgentFileKind.Service));
    }

    [Fact]
    public async Task A_document_that_the_next_start_would_not_read_is_refused()
    {
        using var directory = new TemporaryDirectory();
        await using IAgentStore store = Open(onDisk: true, directory);

        store.Put(AgentFileKind.Check, "c", new byte[FileAgentStore.MaxFileBytes + 1]);

        await Assert.ThrowsAsync<IOException>(async () => await store.FlushAsync());
        Assert.Empty(store.Load(AgentFileKind.Check));
    }

    [Fact]
    public async Task A_start_does_not_write_the_files_of_its_checks_again()
    {
        var store = new MemoryAgentStore(isPersistent: true);
        await using (AgentHarness first = await AgentHarness.StartAsync(store: store))
            await first.RegisterAsync(AgentHarness.Service("web", AgentHarness.Ttl(id: "c")));
        byte[] written = Assert.Single(store.Load(AgentFileKind.Check)).Json;

        await using AgentHarness second = await AgentHarness.StartAsync(store: store);

        Assert.Equal("web", second.Check("c").Record.ServiceId);
        Assert.Same(written, Assert.Single(store.Load(AgentFileKind.Check)).Json);
    }

    [Fact]
    public void A_restored_check_keeps_each_text_once()
    {
        var record = new CheckRecord { CheckId = "disk", Name = "disk", Notes = "notes" };
        var spec = new CheckSpec { CheckId = "disk", Name = "disk", Notes = "notes" };

        StoredCheck read = AgentFiles.DecodeCheck(AgentFiles.Encode(new StoredCheck(record, spec, "")));

        Assert.All([read.Record.Name, read.Spec!.CheckId, read.Spec.Name], text => Assert.Same(read.Record.CheckId, text));
        Assert.Same(read.Record.Notes, read.Spec.Notes);
    }

    [Fact]
    public void Settings_of_a_proxy_may_be_nested_deeply()
    {
        string deep = $"{{\"a\":{new string('[', 900)}{new string(']', 900)}}}";
        var record = new ServiceRecord { Id = "p", Name = "p", Proxy = new ServiceProxy { DestinationServiceName = "web", ConfigJson = deep } };

        StoredService read = AgentFiles.DecodeService(AgentFiles.Encode(new StoredService(record, "", false)));

        Assert.Equal(deep, read.Record.Proxy!.ConfigJson);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Kinds_are_kept_apart_and_removed_documents_are_gone(bool onDisk)
    {
        using var directory = new TemporaryDirectory();
        await using IAgentStore store = Open(onDisk, directory);
        foreach (AgentFileKind kind in Enum.GetValues<AgentFileKind>())
            store.Put(kind, "x", s_one);
        await store.FlushAsync();
        store.Remove(AgentFileKind.Check, "x");
        store.Remove(AgentFileKind.Check, "never there");
        await store.FlushAsync();
        Assert.Equal([1, 0, 1], Enum.GetValues<AgentFileKind>().Select(kind => store.Load(kind).Count()));
    }

    [Theory]
    [InlineData(AgentFileKind.Service, "services")]
    [InlineData(AgentFileKind.Check, "checks")]
    [InlineData(AgentFileKind.CheckState, "checks/state")]
    public async Task A_file_is_named_by_the_hash_of_its_id(AgentFileKind kind, string folder)
    {
        using var directory = new TemporaryDirectory();
        await using var store = new FileAgentStore(directory.Path, NullLogger.Instance);
        store.Put(kind, "web", s_one);
        await store.FlushAsync();
        string file = Assert.Single(Directory.GetFiles(Path.Combine(directory.Path, folder)));
        Assert.Equal("73e7f8ad7152f3cd30ad2d4095e5096da3dfd7f8dc1a1ae0f50b20f3ba96ef4c".Length, Path.GetFileName(file).Length);
        Assert.Equal(Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData("web"u8)), Path.GetFileName(file));
    }

    [Fact]
    public async Task Another_process_finds_what_was_flushed()
    {
        using var directory = new TemporaryDirectory();
        await using (var store = new FileAgentStore(directory.Path, NullLogger.Instance))
            store.Put(AgentFileKind.Service, "web", s_one);
        await using var again = new FileAgentStore(directory.Path, NullLogger.Instance);
        Assert.Equal(["{\"a\":1}"], Texts(again, AgentFileKind.Service));
    }

    [Fact]
    public async Task The_leftover_of_a_crash_is_no_document()
    {
        using var directory = new TemporaryDirectory();
        await using var store = new FileAgentStore(directory.Path, NullLogger.Instance);
        string leftover = Path.Combine(directory.Path, "services", "abc.tmp");
        await File.WriteAllTextAsync(leftover, "{\"a\"");
        Assert.Empty(store.Load(AgentFileKind.Service));
        Assert.False(File.Exists(leftover));
    }

    [Fact]
    public async Task What_cannot_be_written_is_told_to_who_waits()
    {
        using var directory = new TemporaryDirectory();
        await using var store = new FileAgentStore(directory.Path, NullLogger.Instance);
        PutFileInPlaceOfServices(directory);
        store.Put(AgentFileKind.Service, "web", s_one);
        await Assert.ThrowsAnyAsync<IOException>(async () => await store.FlushAsync());
    }

    [Fact]
    public async Task What_did_not_change_is_not_written_again()
    {
        using var directory = new TemporaryDirectory();
        await using var store = new FileAgentStore(directory.Path, NullLogger.Instance);
        store.Put(AgentFileKind.Service, "web", s_one);
        await store.FlushAsync();
        string file = Assert.Single(Directory.GetFiles(Path.Combine(directory.Path, "services")));
        File.SetLastWriteTimeUtc(file, new DateTime(2001, 1, 1, 0, 0, 0, DateTimeKind.Utc));
        store.Put(AgentFileKind.Service, "web", s_one);
        await store.FlushAsync();
        Assert.Equal(2001, File.GetLastWriteTimeUtc(file).Year);
        store.Put(AgentFileKind.Service, "web", s_two);
        await store.FlushAsync();
        Assert.NotEqual(2001, File.GetLastWriteTimeUtc(file).Year);
    }

    [Fact]
    public async Task A_service_that_cannot_be_kept_is_not_registered()
    {
        using var directory = new TemporaryDirectory();
        await using var store = new FileAgentStore(directory.Path, NullLogger.Instance);
        await using AgentHarness agent = await AgentHarness.StartAsync(store: store);
        PutFileInPlaceOfServices(directory);
        Assert.NotNull(await agent.Agent.RegisterServiceAsync(AgentHarness.Service("web", AgentHarness.Ttl()), "", false, CancellationToken.None));
        Assert.Empty(agent.Agent.Snapshot.Services);
        Assert.Empty(agent.Agent.Snapshot.Checks);
        await agent.SettleAsync();
        Assert.Null(agent.Catalog.Service("web"));
    }

    /// <summary>No service can be written then. A directory that is only missing would be made again.</summary>
    private static void PutFileInPlaceOfServices(TemporaryDirectory directory)
    {
        string services = Path.Combine(directory.Path, "services");
        Directory.Delete(services);
        File.WriteAllText(services, "");
    }
}
