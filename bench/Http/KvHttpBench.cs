using System.Text;
using BenchmarkDotNet.Attributes;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Pipeline;
using Praetor.Runtime;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;

namespace Praetor.Bench.Http;

/// <summary>
/// The server from the bytes of a request to those of its answer, without the kernel. Budget: a KV GET allocates nothing, whatever the
/// size of the value.
/// </summary>
[MemoryDiagnoser]
[ShortRunJob]
public class KvHttpBench
{
    private const int Keys = 1000;

    private readonly string[] _targets = [.. Enumerable.Range(0, Keys).Select(i => $"/v1/kv/bench/0/{i}")];
    private readonly byte[] _body = Encoding.UTF8.GetBytes(new string('x', 128));
    private ServerRuntime _runtime = null!;
    private MemoryConnection _connection = null!;
    private int _next;

    /// <summary>Bytes of a value.</summary>
    [Params(128, 4096)]
    public int ValueBytes { get; set; }

    [GlobalSetup]
    public async Task StartAsync()
    {
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
        var options = new ServerOptions { ServerId = "bench", RpcAddress = "127.0.0.1:8300", Bootstrap = true };
        _runtime = ServerRuntime.Start(options, stores, TimeProvider.System, NullLogger.Instance);
        await _runtime.ReadAsync(ReadConsistency.Default, CancellationToken.None);
        var routes = new RouteTable();
        KvEndpoints.Map(routes);
        var services = new ApiServices(_runtime, new HttpOptions(), TimeProvider.System, NullLoggerFactory.Instance);
        _connection = new MemoryConnection(new HttpServer(services, routes));
        byte[] value = Encoding.UTF8.GetBytes(new string('x', ValueBytes));
        foreach (string target in _targets)
            _connection.Send("PUT", target, value);
    }

    [GlobalCleanup]
    public async Task StopAsync() => await _runtime.DisposeAsync();

    private string NextTarget() => _targets[_next++ % Keys];

    [Benchmark]
    public int Get() => _connection.Send("GET", NextTarget());

    [Benchmark]
    public int Get_raw() => _connection.Send("GET", "/v1/kv/bench/0/7?raw");

    [Benchmark]
    public int Get_missing() => _connection.Send("GET", "/v1/kv/bench/none", status: 404);

    [Benchmark]
    public int Put()
    {
        _body[0] = (byte)(_next & 0x7f);
        return _connection.Send("PUT", NextTarget(), _body);
    }
}
