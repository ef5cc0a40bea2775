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
using Praetor.Api.Http.Agent;
using Praetor.Api.Http.Connections;
using Praetor.Api.ProxyConfig.Refusals;
using Praetor.Core.Background;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Events;

namespace Praetor.Api.Hosting;

/// <summary>The addresses that an agent binds for HTTP, and its DNS if that runs already.</summary>
internal sealed record AgentListeners(IReadOnlyList<ListenAddress> Http, IReadOnlyList<ListenAddress> Https, IDnsListener? Dns = null)
{
    public static AgentListeners Of(AgentConfig config) => new(config.Addresses.Http, config.Addresses.Https);
}

/// <summary>
/// Starts the parts of an agent in the order of their dependencies, in two steps. Each part reads its own configuration, and throws
/// <see cref="AgentStartException"/> if it cannot start. Disposing stops the parts, unless the agent serves.
/// </summary>
internal sealed class AgentStarter(AgentContext context) : IAsyncDisposable
{
    private AutoReload _autoReload = null!;
    private GrpcApi _grpc = null!;
    private AgentProxies? _proxies;
    private ClientEnrollment? _enrollment;
    private Telemetry? _telemetry;
    private HttpApi? _http;
    private bool _isServing;

    public AgentCertificates Certificates { get; private set; } = null!;

    public IDatacenter Datacenter { get; private set; } = null!;

    /// <summary>Opens files, certificates and the state, and binds none of the usual ports.</summary>
    /// <param name="isAlone">False if the caller has locked the data directory, and another program sends the metrics for now.</param>
    /// <param name="cancellation">Ends the start.</param>
    public async Task PrepareAsync(bool isAlone, CancellationToken cancellation)
    {
        (AgentSetup setup, AgentConfig config) = (context.Setup, context.Config);
        var handover = SocketHandover.Of(context);
        List<Socket> inherited = handover?.TakeStored() ?? [];
        UnsupportedSettings.Check(context);
        if (config.DataDirectory.Length > 0)
        {
            if (isAlone)
                context.Keep(await LockAsync(handover, inherited, cancellation).ConfigureAwait(false));
            if (ConsulFiles.FinishCopy(config))
                context.StartWith(setup.Load().Config ?? throw new AgentStartException("the configuration changed during the start"));
            DataMigrations.Run(context.Config, context.Log);
        }

        context.Keep(new CollectorWatch(context.Memory));
        _autoReload = new AutoReload(context);
        _proxies = await AgentProxies.OpenAsync(context, handover, inherited).ConfigureAwait(false);
        Certificates = AgentCertificates.Load(config);
        Certificates.WarnOfShortKeys(context.Log);
        _enrollment = await ClientEnrollment.StartAsync(context, Certificates, cancellation).ConfigureAwait(false);
        _telemetry = isAlone ? await Telemetry.StartAsync(context, cancellation).ConfigureAwait(false) : null;
        CertificateExpiry.Start(context, Certificates);
        _grpc = new GrpcApi(context, Certificates.Grpc);
        Datacenter = context.Config.Server
            ? await ServerAgent.OpenAsync(context, Certificates, _grpc, cancellation).ConfigureAwait(false)
            : new ClientAgent(context, Certificates);
    }

    /// <summary>Keeps a certificate from the servers valid from now on. Call it if the second step may come much later.</summary>
    public void RenewCertificate() => Interlocked.Exchange(ref _enrollment, null)?.StartRenewal(Datacenter);

    /// <summary>Binds the ports, joins the cluster, and answers.</summary>
    /// <param name="listeners">Where it answers.</param>
    /// <param name="whenWhole">Called when all parts run, before the first reload. Optional.</param>
    /// <param name="cancellation">Ends the start.</param>
    public async Task<AgentHost> ServeAsync(AgentListeners listeners, Action<HttpServer>? whenWhole, CancellationToken cancellation)
    {
        var (config, certificates, datacenter, proxies) = (context.Config, Certificates, Datacenter, _proxies);
        Telemetry telemetry = _telemetry ?? await Telemetry.StartAsync(context, cancellation).ConfigureAwait(false);
        datacenter.Bind();
        LocalServices services = context.Keep(new LocalServices(context, certificates, datacenter));
        var events = new UserEvents(config.NodeName, services.ForEvents, context.Time);
        datacenter.Pools.Start(new PoolEvents(context, datacenter, services.Agent, events), services.Agent.TriggerFullSync);
        datacenter.Start();
        await services.StartAsync(cancellation).ConfigureAwait(false);

        IDnsListener? dns = listeners.Dns ?? DnsApi.Start(context, datacenter);
        var watches = new ConfiguredWatches(context, services.Agent, datacenter.Callers);
        context.Watches = watches;
        var leave = new GracefulLeave(context, datacenter, proxies);
        var reload = new ConfigReload(context, certificates, services, watches);
        AgentDependencies agent = AgentEndpoints.Of(context, datacenter, services.Agent, dns, telemetry.Store, leave, reload);
        if (agent.Mesh is not null)
            context.Keep(await services.Agent.UseCentralDefaultsAsync(datacenter.Subscriptions, cancellation).ConfigureAwait(false));

        AccessJudge judge = ProxyJudge.Of(context, datacenter, services.Agent);
        HttpApi http = _http = HttpApi.Start(context, certificates, datacenter, agent, events,
            AgentDoctor.Start(context, certificates, datacenter, reload), proxies, judge, listeners);
        proxies?.Start(services.Agent, datacenter.Subscriptions);
        _grpc.Start(new GrpcParts(context, datacenter, agent, http.Services, http.Routes, proxies, judge));
        IdleCompaction.StartForProcess(context.Duties, context.Memory);

        await context.Keep(watches).StartAsync().ConfigureAwait(false);
        RemoteExecution.Start(context, events);
        Func<bool>? hasLeader = datacenter.Consensus is { } consensus ? () => consensus().LeaderAddress.Length > 0 : null;
        new RetryJoining(context, datacenter.Pools, hasLeader).Start();
        datacenter.OnJoining();
        if (!config.DisableCoordinates)
            _ = context.Duties.Loop("own coordinate", new OwnCoordinate(context, datacenter).RunAsync);
        context.Keep(context.Kubernetes).Start(datacenter, leave);
        RenewCertificate();
        whenWhole?.Invoke(http.Server);
        _autoReload.Start(reload.RunAutomaticAsync);
        SecretsTag.Start(context, certificates, datacenter.Pools, services.Agent);
        proxies?.PassOnAtStop();
        _isServing = true;
        return new AgentHost(context, http, leave, reload, telemetry.Store) { Proxies = proxies };
    }

    public ValueTask DisposeAsync() => _isServing ? default : new(AgentHost.StopAsync(context, _http));

    /// <summary>Locks the data directory, after the last process has passed on its sockets.</summary>
    private async Task<IDisposable> LockAsync(SocketHandover? handover, List<Socket> inherited, CancellationToken cancellation)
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
                await context.Time.Delay(TimeSpan.FromSeconds(1), cancellation).ConfigureAwait(false);
            }
        }
    }
}
