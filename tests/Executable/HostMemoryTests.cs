using System.Net;
using System.Text.Json;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>The heaps of a real server, on imitated hosts.</summary>
public sealed class HostMemoryTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly string _address = Loopback.FreshAddress();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(128L << 20, 1)]
    [InlineData(256L << 30, 64)]
    public async Task Lasting_checks_outlive_a_busy_one_and_a_restart(long memoryBytes, int cores)
    {
        const int Lasting = 20;
        using (AgentProcess first = await StartAsync(memoryBytes, cores))
        {
            for (int i = 0; i < Lasting; i++)
            {
                await RegisterAsync(first, $"lasting-{i}", outputs: 1);
                for (int burst = 0; burst < 10; burst++)
                    await RegisterAsync(first, "busy", outputs: 16);
            }

            Assert.Equal(Lasting + 1, await CountChecksAsync(first));
        }

        using AgentProcess second = await StartAsync(memoryBytes, cores);
        Assert.Equal(Lasting + 1, await CountChecksAsync(second));
    }

    [Fact]
    public async Task Values_beyond_the_memory_of_a_small_host_stay_whole_beside_a_busy_key()
    {
        const int Lasting = 100;
        using AgentProcess server = await StartAsync(96 << 20);
        for (int i = 0; i < Lasting; i++)
        {
            Assert.True(await server.PutAsync($"/v1/kv/{i}", ValueOf(i)));
            Assert.True(await server.PutAsync("/v1/kv/busy", new string('a', 400_000)));
            Assert.True(await server.PutAsync("/v1/kv/busy", new string('b', 400_000)));
        }

        for (int i = 0; i < Lasting; i++)
            Assert.Equal(ValueOf(i), await server.Http.GetStringAsync($"/v1/kv/{i}?raw"));

        static string ValueOf(int key) => new('v', 60_000 + (key * 701));
    }

    [Theory]
    [InlineData(128L << 20, HttpStatusCode.Gone)]
    [InlineData(1L << 30, HttpStatusCode.OK)]
    public async Task A_page_outlasts_24_MB_of_other_writes_if_the_heap_has_room(long memoryBytes, HttpStatusCode expected)
    {
        using AgentProcess server = await StartAsync(memoryBytes);
        Assert.True(await server.PutAsync("/v1/kv/pages/1", "v"));
        using HttpResponseMessage first = await server.Http.GetAsync("/v1/kv/pages/?recurse");
        string index = first.Headers.GetValues("X-Consul-Index").Single();
        // The history in the state keeps only ten of these versions, so the page needs the server's memory.
        for (int i = 0; i < 60; i++)
            Assert.True(await server.PutAsync("/v1/kv/pages/busy", $"{i}{new string('v', 400_000)}"));

        using HttpResponseMessage next = await server.Http.GetAsync($"/v1/kv/pages/?recurse&limit=10&at={index}");

        Assert.Equal(expected, next.StatusCode);
    }

    [Fact]
    public async Task The_catalog_grows_after_the_working_directory_was_removed()
    {
        DirectoryInfo working = Directory.CreateDirectory(Path.Combine(_directory.Path, "working"));
        using AgentProcess server = await StartAsync(1L << 30, through: ["env", "-C", working.FullName]);
        working.Delete();

        for (int i = 0; i < 50; i++)
            await RegisterAsync(server, $"check-{i}", outputs: 1);

        Assert.Equal(50, await CountChecksAsync(server));
    }

    /// <summary>Gives a check so many outputs of 7.5 KB, one after the other.</summary>
    private static async Task RegisterAsync(AgentProcess server, string id, int outputs)
    {
        var checks = Enumerable.Range(0, outputs).Select(i => new { CheckID = id, Name = id, Output = $"{i}{new string('o', 7500)}" });
        string body = JsonSerializer.Serialize(new { Node = "other", Address = "127.0.0.1", Checks = checks });
        Assert.True(await server.PutAsync("/v1/catalog/register", body), server.Output);
    }

    private static async Task<int> CountChecksAsync(AgentProcess server)
    {
        using var checks = JsonDocument.Parse(await server.Http.GetStringAsync("/v1/health/node/other"));
        return checks.RootElement.GetArrayLength();
    }

    private async Task<AgentProcess> StartAsync(long memoryBytes, int cores = 2, string[]? through = null)
    {
        string[] flags = ["-server", "-bootstrap", $"-data-dir={_directory.Path}/data", $"-bind={_address}", $"-client={_address}"];
        string memory = memoryBytes > 1L << 30 ? "DOTNET_GCTotalPhysicalMemory" : "DOTNET_GCHeapHardLimit";
        var server = AgentProcess.LaunchThrough(
            through ?? [], _address, flags, (memory, $"{memoryBytes:X}"), ("DOTNET_PROCESSOR_COUNT", $"{cores}"));
        try
        {
            await server.WaitAsync(() => server.PutAsync("/v1/kv/started", ""), "accepted write");
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }
}
