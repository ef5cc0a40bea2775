using System.Diagnostics;
using System.Globalization;
using Praetor.Core.Ports;

namespace Praetor.Bench.Fleet;

/// <summary>The light agents of a cluster, and the watchers at its real agents. Disposal stops them and throws their failures.</summary>
internal sealed class Followers(Cluster cluster, FleetOptions options) : IAsyncDisposable
{
    private const int ConnectingAtOnce = 16;

    private readonly List<Task> _running = [];
    private readonly List<CancellationTokenSource> _stops = [];

    public List<LightAgent> Agents { get; } = [];

    public Audience Light { get; } = new(options.Services);

    public Audience Watchers { get; } = new(options.Services);

    public List<AgentProcess> RealAgents { get; } = [];

    /// <summary>Spreads the light agents over the servers, and waits until each has its views.</summary>
    public async Task ConnectLightAgentsAsync()
    {
        ServerAddress[] servers = [.. cluster.Servers.Select(static server => new ServerAddress("", server.RpcAddress))];
        foreach (int[] numbers in Enumerable.Range(0, options.Agents).Chunk(ConnectingAtOnce))
        {
            List<Task<Task>> connecting = [];
            foreach (int i in numbers)
            {
                var agent = new LightAgent(cluster.LightAddress(i), servers, i % servers.Length, Light.Add(options.Views), cluster.Tls);
                Agents.Add(agent);
                connecting.Add(Task.WhenAny(agent.Following, Start(agent.RunAsync)));
            }

            await Task.WhenAll(await Task.WhenAll(connecting));
        }
    }

    /// <summary>Starts the real agents, and waits until each watcher has had a first answer.</summary>
    public async Task StartRealAgentsAsync()
    {
        for (int i = 0; i < options.RealAgents; i++)
        {
            AgentProcess agent = await cluster.StartClientAsync(i);
            RealAgents.Add(agent);
            foreach (Arrivals arrivals in Watchers.Add(options.Watchers))
            {
                long first = await AskAsync(agent, arrivals, 1, CancellationToken.None);
                _ = Start(stopping => WatchAsync(agent, arrivals, first, stopping));
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (CancellationTokenSource stop in _stops)
            await stop.CancelAsync();
        try
        {
            await Task.WhenAll(_running);
        }
        catch (OperationCanceledException)
        {
            // All have ended as asked.
        }
    }

    private static async Task WatchAsync(AgentProcess agent, Arrivals arrivals, long index, CancellationToken stopping)
    {
        while (true)
            index = await AskAsync(agent, arrivals, index, stopping);
    }

    private static async Task<long> AskAsync(AgentProcess agent, Arrivals arrivals, long index, CancellationToken stopping)
    {
        string path = $"health/service/{CatalogWriter.NameOf(arrivals.Service)}?wait=60s&index={index}";
        using HttpResponseMessage answer = await agent.Http.GetAsync(path, stopping);
        long next = long.Parse(answer.EnsureSuccessStatusCode().Headers.GetValues("X-Consul-Index").First(), CultureInfo.InvariantCulture);
        arrivals.Add(next, Stopwatch.GetTimestamp());
        return next;
    }

    /// <summary>Each has its own token, because every call takes the lock of a token's source.</summary>
    private Task Start(Func<CancellationToken, Task> run)
    {
        _stops.Add(new CancellationTokenSource());
        _running.Add(run(_stops[^1].Token));
        return _running[^1];
    }
}
