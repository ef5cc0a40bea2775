using System.Net;
using System.Text.Json;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>Many readers at a real server whose heap admission has filled (http-core 1.9).</summary>
public sealed class FullHeapReaderTests
{
    private const int Nodes = 60;
    private const int InstancesOfNode = 20;

    private static readonly string[] s_lists =
    [
        "health/service/web", "health/service/web?near=n1", "health/service/web?filter=Node.Node==n1", "catalog/service/web",
        "health/checks/web", "health/state/any?filter=ServiceName==web", "health/services?format=prometheus", "catalog/services",
        "catalog/nodes", "internal/ui/node/n1", "internal/ui/services", "internal/ui/services?filter=Service.Port==80",
        "internal/ui/catalog-overview", "query/q/execute", "internal/ui/live?once&topic=services&topic=service:web",
    ];

    [Fact]
    public async Task Two_hundred_readers_get_whole_lists_from_a_full_heap_of_96_MiB_with_64_cores()
    {
        using var directory = new TemporaryDirectory();
        string address = Loopback.FreshAddress();
        string[] flags = ["-server", "-bootstrap", $"-data-dir={directory.Path}", $"-bind={address}", $"-client={address}"];
        using var server = AgentProcess.LaunchAgent(
            address, [.. flags, "-hcl=limits { http_max_conns_per_client = 1000 }"],
            ("DOTNET_GCHeapHardLimit", $"{96 << 20:X}"), ("DOTNET_PROCESSOR_COUNT", "64"));
        await FillAsync(server);
        using var handler = new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.GZip };
        using var gzip = new HttpClient(handler) { BaseAddress = server.Http.BaseAddress };

        long[] lengths = await Task.WhenAll(
            Enumerable.Range(0, 200).Select(i => LengthAsync(i % 2 == 0 ? gzip : server.Http, s_lists[i % s_lists.Length])));

        Assert.InRange(lengths[0], Nodes * InstancesOfNode * 2000, long.MaxValue);
        Assert.Equal(lengths.Select((_, i) => lengths[i % s_lists.Length]), lengths);
        Assert.True(await server.PutAsync("/v1/kv/started", "1"), server.Output);
    }

    /// <summary>One large service, then checks of other nodes until the server refuses them.</summary>
    private static async Task FillAsync(AgentProcess server)
    {
        await server.WaitAsync(() => server.PutAsync("/v1/kv/started", ""), "accepted write");
        using var query = new StringContent("""{"Name":"q","Service":{"Service":"web"}}""");
        using HttpResponseMessage created = await server.Http.PostAsync("/v1/query", query);
        int node = 0;
        while (await server.PutAsync("/v1/txn", JsonSerializer.Serialize(OperationsOf($"n{node}", hasService: node < Nodes))))
            node++;
        await server.WaitAsync(() => Task.FromResult(server.Output.Contains("low on memory", StringComparison.Ordinal)), "refusal");
    }

    private static IEnumerable<object> OperationsOf(string node, bool hasService)
    {
        string output = new('o', hasService ? 2000 : 4000);
        yield return new { Node = new { Verb = "set", Node = new { Node = node, Address = "127.0.0.1" } } };
        for (int i = 0; i < InstancesOfNode; i++)
        {
            string id = hasService ? $"web{i}" : "";
            if (hasService)
                yield return new { Service = new { Verb = "set", Node = node, Service = new { ID = id, Service = "web", Port = 80 } } };
            var check = new { Node = node, CheckID = $"c{i}", Name = "c", ServiceID = id, Status = "passing", Output = output };
            yield return new { Check = new { Verb = "set", Check = check } };
        }
    }

    /// <summary>A body that is cut off throws.</summary>
    private static async Task<long> LengthAsync(HttpClient http, string list)
    {
        using HttpResponseMessage answer = await http.GetAsync($"/v1/{list}", HttpCompletionOption.ResponseHeadersRead);
        if (!answer.IsSuccessStatusCode)
            Assert.Fail($"{list}: {(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}");
        await using Stream body = await answer.Content.ReadAsStreamAsync();
        byte[] buffer = new byte[64 * 1024];
        long length = 0;
        while (await body.ReadAsync(buffer) is > 0 and int read)
            length += read;
        return length;
    }
}
