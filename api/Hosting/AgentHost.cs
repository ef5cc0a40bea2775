using System.Diagnostics.Metrics;
using Praetor.Api.Hosting.Proxies;
using Praetor.Api.Http;
using Praetor.Api.Http.Fairness;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Background;
using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Hosting;

/// <summary>A running agent. It stops its parts in the reverse order of their start. Thread-safe.</summary>
public sealed class AgentHost : IAsyncDisposable
{
    private readonly AgentContext _context;
    private readonly HttpApi _http;
    private readonly GracefulLeave _leave;
    private readonly ConfigReload _reload;

    internal AgentHost(AgentContext context, HttpApi http, GracefulLeave leave, ConfigReload reload, MetricStore metrics)
    {
        (_context, _http, _leave, _reload, Metrics) = (context, http, leave, reload, metrics);
    }

    /// <summary>Completes with the cause if the server's log, vote or state has failed permanently, or no pool could be joined.</summary>
    public Task<Exception> Died => _context.Died;

    /// <summary>Completes when a client has made the agent leave and has received its answer.</summary>
    public Task Left => _leave.Answered;

    /// <summary>The agent's metrics.</summary>
    public MetricStore Metrics { get; }

    /// <summary>True if this agent is one of several servers.</summary>
    internal bool HasOtherServers => _leave.HasOtherServers;

    /// <summary>The meter of all parts.</summary>
    internal Meter Meter => _context.Meter;

    /// <inheritdoc cref="AgentContext.Duties"/>
    internal Duties Duties => _context.Duties;

    internal AgentProxies? Proxies { get; init; }

    /// <summary>The recent clients of the HTTP API.</summary>
    internal ClientTable Clients => _context.Fairness!.Clients;

    /// <summary>The limits that all HTTP requests share.</summary>
    internal HttpBudgets Budgets => _http.Budgets;

    /// <summary>What the endpoints use.</summary>
    internal ApiServices Services => _http.Services;

    /// <summary>The routes of the HTTP API.</summary>
    internal RouteTable Routes => _http.Routes;

    /// <summary>Starts all parts. If one fails, the running ones are stopped.</summary>
    /// <exception cref="AgentStartException">A part could not be started.</exception>
    public static async Task<AgentHost> StartAsync(AgentSetup setup, CancellationToken cancellation)
    {
        var context = new AgentContext(setup);
        await using var starter = new AgentStarter(context);
        try
        {
            await starter.PrepareAsync(isAlone: true, cancellation).ConfigureAwait(false);
            return await starter.ServeAsync(AgentListeners.Of(context.Config), whenWhole: null, cancellation).ConfigureAwait(false);
        }
        catch (Exception cause) when (!cancellation.IsCancellationRequested)
        {
            context.Fail(cause);
            throw;
        }
    }

    /// <summary>Obeys a signal to leave the cluster, and stops everything except HTTP.</summary>
    public Task LeaveAsync(CancellationToken cancellation) => _leave.RunAsync(isSignal: true, cancellation);

    /// <summary>Reloads the configuration and applies the settings that may change at runtime. Returns null or the error.</summary>
    public Task<string?> ReloadAsync(CancellationToken cancellation) => _reload.RunAsync(cancellation);

    /// <summary>Stops all parts.</summary>
    public async ValueTask DisposeAsync()
    {
        // Callers go on using the proxies during the drain, so the agent must stay whole, and a member.
        if (Proxies is not null && !Died.IsCompleted)
            await Proxies.DrainPresentAsync().ConfigureAwait(false);
        await StopAsync(_context, _http).ConfigureAwait(false);
        if (Proxies is not null)
            await Proxies.PassOnAsync().ConfigureAwait(false);
    }

    /// <summary>HTTP stops first, so that no request reaches a stopped part.</summary>
    internal static async Task StopAsync(AgentContext context, HttpApi? http)
    {
        if (http is not null)
            await http.StopAsync().ConfigureAwait(false);
        await context.StopAsync().ConfigureAwait(false);
    }
}
