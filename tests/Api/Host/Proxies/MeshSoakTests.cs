using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Praetor.Tests.Support;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Proxies;

/// <summary>
/// Traffic through sidecars and through an ingress, a terminating and two mesh gateways, while instances come and go. Each minute, and once in a short run, the root
/// changes and the leader stops without leaving. PRAETOR_CHAOS_SECONDS makes it last. It runs alone, because it measures the whole process.
/// </summary>
[Collection(Alone.Name)]
public sealed class MeshSoakTests : IAsyncLifetime
{
    private const int DefaultSeconds = 6;

    private readonly ProxyDatacenters _mesh = new() { Servers = 3, DrainTime = "10s" };
    private readonly NamedApp _app = new("app");
    private readonly ConcurrentDictionary<string, int> _answers = [];
    private volatile bool _isOver;
    private int _instances;

    private HostedAgent Node => _mesh.Client;

    public ValueTask InitializeAsync() => _mesh.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        _isOver = true;
        _app.Dispose();
        await _mesh.DisposeAsync();
    }

    [Fact]
    public async Task No_request_fails_and_nothing_grows()
    {
        int seconds = int.TryParse(Environment.GetEnvironmentVariable("PRAETOR_CHAOS_SECONDS"), CultureInfo.InvariantCulture, out int wanted) ? wanted : DefaultSeconds;
        int rounds = Math.Max(1, seconds / 60);
        Dictionary<string, int> ways = await OpenWaysAsync();
        int steady = await Node.SidecarAsync("api.steady", _app.Port);
        foreach (int port in ways.Values)
            await Node.UntilAnswerAsync(port, "app");
        Task traffic = Task.WhenAll(ways.Select(way => DriveAsync(way.Key, way.Value)));
        (long Megabytes, int Handles)? warm = null;

        for (int round = 0; round < rounds; round++)
        {
            var clock = Stopwatch.StartNew();
            string before = await Node.ShownCertificateAsync(steady);
            await Node.RotateRootAsync(round);
            await Node.UntilAsync(async () => await Node.ShownCertificateAsync(steady) is { Length: > 0 } shown && shown != before, "renewed certificate");
            await ReplaceLeaderAsync();
            warm ??= Size();
            do
                await ReplaceInstanceAsync();
            while (clock.Elapsed.TotalSeconds < seconds / rounds);
            TestContext.Current.TestOutputHelper!.WriteLine($"round {round + 1}: {_instances} instances, (MB, handles) {Size()} after {warm}, {string.Join(' ', _answers)}");
        }

        (long megabytes, int handles) = Size();
        _isOver = true;
        await traffic;
        Assert.True(ways.Keys.Select(static way => $"{way}: app").ToHashSet().SetEquals(_answers.Keys), string.Join('\n', _answers));
        Assert.InRange(megabytes, 0, warm!.Value.Megabytes + 24);
        Assert.InRange(handles, 0, warm.Value.Handles + 60);
    }

    private static (long Megabytes, int Handles) Size()
    {
        using var process = Process.GetCurrentProcess();
        // Handles first: a collection closes those that were forgotten.
        int handles = process.HandleCount;
        return (GC.GetTotalMemory(forceFullCollection: true) >> 20, handles);
    }

    private async Task<Dictionary<string, int>> OpenWaysAsync()
    {
        int ingress = NextPort();
        await Node.EntryAsync("service-defaults", "api", "'Protocol':'http'");
        await Node.EntryAsync("service-router", "api", "'Routes':[{'Destination':{'NumRetries':8,'RetryOn':['connect-failure','reset']}}]");
        await Node.EntryAsync("ingress-gateway", "door", $"'Listeners':[{{'Port':{ingress},'Protocol':'http','Services':[{{'Name':'api','Hosts':['*']}}]}}]");
        await Node.EntryAsync("terminating-gateway", "exit", "'Services':[{'Name':'legacy'}]");
        await Node.RegisterAsync("legacy", $"'Address':'127.0.0.1','Port':{_app.Port}");
        await _mesh.Far.SidecarAsync("far", _app.Port);
        await Task.WhenAll(Node.GatewayAsync("ingress", "door"), Node.GatewayAsync("terminating", "exit"), Node.GatewayAsync("mesh", "border"), _mesh.Far.GatewayAsync("mesh", "border"));
        return new Dictionary<string, int>
        {
            ["sidecars"] = await Node.CallerAsync("api"),
            ["ingress"] = ingress,
            ["terminating"] = await Node.CallerAsync("legacy"),
            ["mesh gateway"] = await Node.CallerAsync("far", "'Datacenter':'dc2','MeshGateway':{'Mode':'remote'},"),
        };
    }

    /// <summary>One connection lasts for the whole run; each fourth request takes a new one.</summary>
    private async Task DriveAsync(string way, int port)
    {
        using var lasting = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        for (int i = 0; !_isOver; i++)
        {
            _answers.AddOrUpdate($"{way}: {await Node.CallAsync(port, client: i % 4 == 0 ? null : lasting)}", 1, static (_, count) => count + 1);
            await Task.Delay(10);
        }
    }

    private async Task ReplaceLeaderAsync()
    {
        HostedAgent leader = await _mesh.Near.LeaderAsync();
        await leader.StopAsync();
        await ReplaceInstanceAsync();
        await _mesh.Near.RestartAsync(leader);
        await _mesh.Near.WaitUntilWholeAsync();
    }

    /// <summary>A new instance counts as healthy before its port is open, so that retries have something to save.</summary>
    private async Task ReplaceInstanceAsync()
    {
        int port = await Node.SidecarAsync($"api.{++_instances}", _app.Port);
        await UntilTextAsync(() => Node.ShownCertificateAsync(port), "/svc/api");
        if (_instances > 1)
            await Node.WriteAsync($"/v1/agent/service/deregister/api.{_instances - 1}");
        await Task.Delay(1000);
    }
}
