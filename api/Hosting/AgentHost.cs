using System.Diagnostics.Metrics;
using System.Net.Sockets;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Dns;
using Praetor.Api.Hosting.Data;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Hosting.Enrollment;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Hosting.GrpcPorts;
using Praetor.Api.Hosting.Handover;
using Praetor.Api.Hosting.Proxies;
using Praetor.Api.Hosting.Server;
using Praetor.Api.Http;
using Praetor.Api.Http.Agent;
using Praetor.Api.Http.Fairness;
using Praetor.Runtime.Events;
using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Hosting;

/// <summary>
/// A running agent. Starts the parts in the order of their dependencies and stops them in reverse. Each part reads its own configuration.
/// Thread-safe.
/// </summary>
public sealed class AgentHost : IAsyncDisposable
{
    private readonly AgentContext _context;
    private readonly HttpApi _http;
    private readonly GracefulLeave _leave;
    private readonly ConfigReload _reload;

    private AgentHost(AgentContext context, HttpApi http, GracefulLeave leave, ConfigReload reload, MetricStore metrics)
    {
        (_context, _http, _leave, _reload, Metrics) = (context, http, leave, reload, metrics);
    }

    /// <summary>Completes with the cause if the server's log, vote or state has failed permanently, or no pool could be joined.</summary>
    public Task<Exception> Died => _context.Died;

    /// <summary>Completes when a client has made the agent leave and has received its answer.</summary>
    public Task Left => _leave.Answered;

    /// <summary>The agent's metrics.</summary>
    public MetricStore Metrics { get; }

    /// <summary>The meter of all parts.</summary>
    internal Meter Meter => _context.Meter;

    private AgentProxies? Proxies { get; init; }

    /// <summary>The recent clients of the HTTP API.</summary>
    internal ClientTable Clients => _context.Fairness!.Clients;

    /// <summary>The limits that all HTTP requests share.</summary>
    internal HttpBudgets Budgets => _http.Budgets;

    /// <summary>Starts all parts. If one fails, the running ones are stopped.</summary>
    /// <exception cref="AgentStartException">A part could not be started.</exception>
    public static async Task<AgentHost> StartAsync(AgentSetup setup, CancellationToken cancellation)
    {
        var context = new AgentContext(setup);
        AgentConfig config = setup.Config;
        HttpApi? http = null;
        var handover = SocketHandover.Of(context);
        List<Socket> inherited = handover?.TakeStored() ?? [];
        try
        {
            UnsupportedSettings.Check(context);
            if (config.DataDirectory.Length > 0)
            {
                // A front has the lock.
                if (setup.Move?.Front is null)
                    context.Keep(await LockAsync(context, handover, inherited, cancellation).ConfigureAwait(false));
                if (ConsulFiles.FinishCopy(config))
                    context.StartWith(setup.Load().Config ?? throw new AgentStartException("the configuration changed during the start"));
                DataRights.Narrow(context.Config.DataDirectory, context.Log);
            }

            var autoReload = new AutoReload(context);
            AgentProxies? proxies = await AgentProxies.OpenAsync(context, handover, inherited).ConfigureAwait(false);
            AgentCertificates certificates = AgentCertificates.Load(config);
            certificates.WarnOfShortKeys(context.Log);
            ClientEnrollment? enrollment = await ClientEnrollment.StartAsync(context, certificates, cancellation).ConfigureAwait(false);
            config = context.Config;
            // Beside Consul, collectors would get each metric twice.
            Telemetry? telemetry =
                setup.Move?.Front is null ? await Telemetry.StartAsync(context, cancellation).ConfigureAwait(false) : null;
            CertificateExpiry.Start(context, certificates);
            var grpc = new GrpcApi(context, certificates.Grpc);
            IDatacenter datacenter = config.Server
                ? await ServerAgent.OpenAsync(context, certificates, grpc, cancellation).ConfigureAwait(false)
                : new ClientAgent(context, certificates);
            IDnsListener? dns = null;
            if (setup.Move is { } move)
            {
                enrollment?.StartRenewal(datacenter);
                dns = await move.FollowAsync(context, certificates, datacenter, cancellation).ConfigureAwait(false);
            }

            telemetry ??= await Telemetry.StartAsync(context, cancellation).ConfigureAwait(false);
            datacenter.Bind();
            LocalServices services = context.Keep(new LocalServices(context, certificates, datacenter));
            var events = new UserEvents(config.NodeName, services.ForEvents, context.Time);
            datacenter.Pools.Start(new PoolEvents(context, datacenter, services.Agent, events), services.Agent.TriggerFullSync);
            datacenter.Start();
            await services.StartAsync(cancellation).ConfigureAwait(false);

            dns ??= DnsApi.Start(context, datacenter);
            var watches = new ConfiguredWatches(context);
            var leave = new GracefulLeave(context, datacenter, proxies);
            var reload = new ConfigReload(context, certificates, services, watches);
            AgentDependencies agent = AgentEndpoints.Of(context, datacenter, services.Agent, dns, telemetry.Store, leave, reload);
            http = HttpApi.Start(context, certificates, datacenter, agent, events,
                AgentDoctor.Start(context, certificates, datacenter, reload), proxies);
            proxies?.Start(services.Agent, datacenter.Followers);
            grpc.Start(new GrpcParts(context, datacenter, agent, http.Services, http.Routes, proxies));
            context.Keep(IdleCompaction.StartForProcess(context.Time));

            await context.Keep(watches).StartAsync().ConfigureAwait(false);
            RemoteExecution.Start(context, events);
            Func<bool>? hasLeader = datacenter.Consensus is { } consensus ? () => consensus().LeaderAddress.Length > 0 : null;
            new RetryJoining(context, datacenter.Pools, hasLeader).Start();
            if (!config.DisableCoordinates)
                context.RunInBackground("own coordinate", new OwnCoordinate(context, datacenter).RunAsync);
            if (setup.Move is null)
                enrollment?.StartRenewal(datacenter);
            setup.Move?.TakeOver(context, datacenter, http.Server);
            autoReload.Start(reload.RunAsync);
            SecretsTag.Start(context, certificates.Rpc, datacenter.Pools);
            proxies?.PassOnAtStop();
            return new AgentHost(context, http, leave, reload, telemetry.Store) { Proxies = proxies };
        }
        catch
        {
            await StopAsync(context, http).ConfigureAwait(false);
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

    /// <summary>Locks the data directory, after the last process has passed on its sockets.</summary>
    private static async Task<DataLock> LockAsync(
        AgentContext context, SocketHandover? handover, List<Socket> inherited, CancellationToken cancellation)
    {
        // Also for an agent with a folder of its own in there: every release locks this one. But a front locks that of the move.
        string data = OwnDirectory.IsOfMove(context.Config) ? context.Config.DataDirectory : context.Config.Keys.Text("data_dir");
        if (handover is null || !context.Config.Mesh.RunsProxies)
            return DataLock.Take(data);
        for (bool isLast = false; ; isLast = true)
        {
            inherited.AddRange(await handover.AskAsync(cancellation).ConfigureAwait(false));
            cancellation.ThrowIfCancellationRequested();
            try
            {
                return DataLock.Take(data);
            }
            catch (AgentStartException) when (!isLast)
            {
                // The holder may have got its signal a moment ago, and not have noticed it yet.
                await Task.Delay(TimeSpan.FromSeconds(1), context.Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>HTTP stops first, so that no request reaches a stopped part.</summary>
    private static async Task StopAsync(AgentContext context, HttpApi? http)
    {
        if (http is not null)
            await http.StopAsync().ConfigureAwait(false);
        await context.StopAsync().ConfigureAwait(false);
    }
}
