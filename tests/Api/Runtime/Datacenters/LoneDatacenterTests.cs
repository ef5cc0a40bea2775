using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State;
using Praetor.Core.State.Replication;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Datacenters.Keys;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Datacenters;

/// <summary>The duties for other datacenters sleep while there is nothing to do. Their clock never advances here.</summary>
public sealed class LoneDatacenterTests : IAsyncLifetime
{
    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _end = new(TimeSpan.FromSeconds(60));
    private TestServer _server = null!;
    private KeyReplication _keys = null!;
    private Task _duties = null!;
    private volatile KeyRule[] _rules = [];

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(new TestServerOptions { FeatureLevel = FeatureLevel.Floor });
        var federation = new Federation("dc1", new WanView(static () => [], static () => new Dictionary<string, double>()), new MemoryNetwork().Of("s1"), TimeSpan.Zero, seed: 1, _time, NullLogger.Instance);
        var rounds = new ReplicationRounds(new ReplicaHost(_server.Runtime), federation, _time, NullLogger.Instance);
        _keys = new KeyReplication(() => _rules, _server.Runtime, federation, rounds, static () => "", _time, NullLogger.Instance);
        _duties = Task.WhenAll(_keys.RunAsync(_end.Token), new GatewayReports(_server.Runtime, federation, rounds, "dc1", null, static () => "", _time).RunAsync(_end.Token));
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _duties);
        await _server.DisposeAsync();
        _end.Dispose();
    }

    [Fact]
    public void The_duties_set_no_timer() => Assert.Equal(0, _time.ActiveTimers);

    [Fact]
    public async Task A_reload_starts_and_ends_a_copy()
    {
        await ReloadAsync(new KeyRule("dc2", "a/", "a/"));
        await ReloadAsync();
    }

    private async Task ReloadAsync(params KeyRule[] rules)
    {
        _rules = rules;
        _keys.OnReload();
        while (_keys.Copies.Count != rules.Length || _server.Runtime.Root.KeyReplicas.Length != rules.Length)
            await Task.Delay(10, _end.Token);
    }
}
