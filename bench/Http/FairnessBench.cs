using BenchmarkDotNet.Attributes;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Fairness;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Runtime.Acl;

namespace Praetor.Bench.Http;

/// <summary>A request with a token and an empty answer, without and with the gate. Budget: the difference is below 1 % of a GET on a socket, which is 150 ns.</summary>
[MemoryDiagnoser]
public class FairnessBench : ICallerResolver
{
    private readonly Caller _caller = new("accessor", Authorizer.Everything);
    private MemoryConnection _connection = null!;

    /// <summary>Requests pass the gate.</summary>
    [Params(false, true)]
    public bool IsOn { get; set; }

    [GlobalSetup]
    public void Start()
    {
        var routes = new RouteTable();
        routes.Map("GET", "/v1/kv/", static request => request.RespondStatusAsync(200), RouteRules.State);
        FairGate? gate = IsOn ? new FairGate(new ClientTable(TimeProvider.System, new ThreadWaitProbe(), NullLogger.Instance)) : null;
        var services = new ApiServices(null, new HttpOptions(), TimeProvider.System, NullLoggerFactory.Instance)
        {
            Callers = this,
            Fairness = gate,
        };
        _connection = new MemoryConnection(new HttpServer(services, routes), "8f246b77-f3e1-ff88-5b48-8ec93abf3e05");
    }

    [Benchmark]
    public int Get() => _connection.Send("GET", "/v1/kv/a");

    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) => new(_caller);
}
