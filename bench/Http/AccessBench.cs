using System.Globalization;
using System.Text;
using BenchmarkDotNet.Attributes;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;

namespace Praetor.Bench.Http;

/// <summary>
/// The same requests without access control and with a token of twenty policies. Budget: the difference is less than 5 % of what a request takes on a socket,
/// which is 12 us for a GET.
/// </summary>
[MemoryDiagnoser]
[ShortRunJob]
public class AccessBench
{
    private const string Secret = "8f246b77-f3e1-ff88-5b48-8ec93abf3e05";

    private readonly byte[] _body = Encoding.UTF8.GetBytes(new string('x', 128));
    private ServerRuntime _runtime = null!;
    private MemoryConnection _connection = null!;

    /// <summary>Access control is on.</summary>
    [Params(false, true)]
    public bool IsOn { get; set; }

    [GlobalSetup]
    public async Task StartAsync()
    {
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
        var options = new ServerOptions { ServerId = "bench", RpcAddress = "127.0.0.1:8300", Bootstrap = true };
        _runtime = ServerRuntime.Start(options, stores, TimeProvider.System, NullLogger.Instance);
        await _runtime.ReadAsync(ReadConsistency.Default, CancellationToken.None);
        await ApplyAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode());
        string[] policies = [.. Enumerable.Range(0, 20).Select(static i => i.ToString(CultureInfo.InvariantCulture))];
        foreach (string id in policies)
            await ApplyAsync(new SetPolicy(new AclPolicyRecord { Id = id, Name = id, Rules = RulesOf(id) }, AclWrite.Put).Encode());
        await ApplyAsync(new SetToken(new AclToken { AccessorId = "a", SecretId = Secret, PolicyIds = policies }, AclWrite.Put).Encode());

        var routes = new RouteTable();
        KvEndpoints.Map(routes);
        CatalogEndpoints.Map(routes);
        HealthEndpoints.Map(routes);
        var services = new ApiServices(_runtime, new HttpOptions(), TimeProvider.System, NullLoggerFactory.Instance)
        {
            Callers = IsOn ? new StateCallers(() => _runtime.Root, "dc1", allowsByDefault: false, TimeProvider.System) : null,
        };
        _connection = new MemoryConnection(new HttpServer(services, routes), Secret);
        for (int i = 0; i < 50; i++)
        {
            _connection.Send("PUT", "/v1/catalog/register", Encoding.UTF8.GetBytes($$$"""
                {"Node":"node{{{i}}}","Address":"10.0.0.{{{i}}}","Service":{"Service":"web0","Port":80},
                 "Check":{"CheckID":"serfHealth","Status":"passing"}}
                """));
        }

        Put();
    }

    [GlobalCleanup]
    public async Task StopAsync() => await _runtime.DisposeAsync();

    [Benchmark]
    public int Get() => _connection.Send("GET", "/v1/kv/app0/key");

    [Benchmark]
    public int Put() => _connection.Send("PUT", "/v1/kv/app0/key", _body);

    [Benchmark]
    public int Health() => _connection.Send("GET", "/v1/health/service/web0?passing");

    /// <summary>Rules for names of their own, with a right to see all nodes and to register them.</summary>
    private static string RulesOf(string id) => $$"""
        service "web{{id}}" { policy = "write" }
        key_prefix "app{{id}}/" { policy = "write" }
        node_prefix "node" { policy = "write" }
        node_prefix "" { policy = "read" }
        """;

    private async Task ApplyAsync(CommandBuffer command) => await _runtime.ProposeAsync(command, CancellationToken.None);
}
