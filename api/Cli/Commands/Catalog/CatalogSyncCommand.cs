using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Http.Agent;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Api.Logging;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Requests;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Telemetry;
using Praetor.Transport.Http1;

namespace Praetor.Api.Cli.Commands.Catalog;

/// <summary>catalog sync: the catalog sync in a process of its own, which takes no part in gossip (kubernetes 3.4).</summary>
internal sealed class CatalogSyncCommand : ClientCommand
{
    private const string DefaultStatus = "127.0.0.1:8080";

    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(15);

    private readonly ListFlag _files = new("config-file", "File or directory with the stanza kubernetes. May be given several times.");
    private readonly StringFlag _status =
        new("status-addr", $"ip:port of /ready and /metrics. The default is {DefaultStatus}.", unset: DefaultStatus);

    private volatile bool _hasWorked;

    /// <summary>Declares the flags.</summary>
    public CatalogSyncCommand() : base(ClientFlagGroups.Client) => DeclareAll([_files, _status]);

    /// <inheritdoc/>
    public override string Usage => "catalog sync [options]";

    /// <inheritdoc/>
    public override string Description => """
        Copies the Services of a Kubernetes cluster into the catalog until it gets a signal. It needs only the HTTP API of the
        servers. Of several instances, the one that holds a lock writes. An agent can do the same: set kubernetes.sync.enabled.

            $ consul catalog sync -http-addr=https://servers.example.com:8501 -config-file=sync.hcl
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (call.TooMany(0) is { } surplus)
            return call.Io.Fail(surplus);
        var input = new ConfigInput { Paths = Array.ConvertAll(_files.Get(call.Flags), call.Io.PathOf) };
        ConfigWarnings warnings = [];
        if (ConfigLoader.LoadKubernetes(input, warnings, out KubernetesSettings settings) is { } wrong)
            return call.Io.Fail($"Error in the configuration: {wrong}");
        warnings.Texts.ForEach(call.Warn);
        if (Client.Resolve(call, withToken: true, out ClientSettings servers) is { } unresolved)
            return call.Io.Fail(ConnectErrorPrefix + unresolved);
        if (!GoAddress.TryParseEndPoint(_status.Get(call.Flags), out IPEndPoint? status))
            return call.Io.Fail($"-status-addr {GoQuote.Quote(_status.Get(call.Flags))} is not ip:port");
        // The kubelet replaces the file of a token.
        string Token() => Texts.FirstOf(
            settings.SyncToken, (Client.Resolve(call, withToken: true, out ClientSettings now) is null ? now : servers).Token);
        using var client = new RenewedClient(servers with { TokenSource = Token }, call.Io.Time);
        using var interrupts = new Interrupts(cancellation);
        DatacenterCall send = (request, ended) => request.SendAsync(client.AskAsync, call.Io.Time, ended);
        Task serving = ServeAsync(call.Io, settings, send, status, interrupts.Token);
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!interrupts.Token.IsCancellationRequested)
            await serving;
        return ExitCode.Success;
    }

    private async Task ServeAsync(CliIo io, KubernetesSettings settings, DatacenterCall ask, IPEndPoint status, CancellationToken stopping)
    {
        (TimeProvider time, SyncRules rules) = (io.Time, settings.Sync with { HasOneNode = settings.Sync.Owner.Length > 0 });
        using var log = new AgentLog([io.StandardOutput], LogLevel.Information, json: false, time);
        log.Start();
        using Meter meter = new("Praetor"), ofPages = new("Praetor");
        using var metrics = new MetricStore(meter, new MetricOptions(Retention: TimeSpan.FromMinutes(1)), time);
        var duties = new RepeatedDuties(meter, time, log.CreateLogger("kubernetes"));
        await using var pages = new MeshProxy(time, log, ofPages);
        await pages.ApplyAsync(ProxySetup.OfPages([new PageListener("status", status, request => PageOf(request, duties, metrics))]));

        var kubernetes = KubernetesClient.Of(settings.Kubeconfig, time);
        var writer = new SyncLock(ask, rules.NodeName, $"{Environment.MachineName} {status}", s_ttl, time) { SessionNode = rules.NodeName };
        NodeReader read = new SyncedNodeReader(ask, rules.NodeName).ReadAsync;
        await duties.RepeatSyncAsync(() => new CatalogSync(rules, kubernetes, ask, read, writer, time), () => _hasWorked = true, stopping);
    }

    /// <summary>No doctor can ask this process, so /ready has its findings.</summary>
    private Answer PageOf(RequestHead request, RepeatedDuties duties, MetricStore metrics) => request.Target switch
    {
        "/ready" => Answer.Page(_hasWorked && !duties.Failures.Any() ? 200 : 503,
            string.Concat(duties.Failures.Concat(duties.Problems).Select(static line => line + "\n"))),
        "/metrics" => Answer.Page(200, PrometheusText.Write(metrics)),
        _ => Answer.NoRoute,
    };
}
