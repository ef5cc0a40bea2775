using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Api.Cli.Commands.Connect.Pod;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Config;
using Praetor.Api.Hosting;
using Praetor.Api.Http.Mesh;
using Praetor.Api.Logging;
using Praetor.Api.Proxy;
using Praetor.Api.ProxyConfig;
using Praetor.Core;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Cli.Commands.Connect.Proxy;

/// <summary>connect proxy: a sidecar or gateway in a process of its own (mesh 7.1).</summary>
internal sealed class ProxyCommand : ClientCommand
{
    private const int LabelWidth = 22;

    private readonly StringFlag _proxyId = new("proxy-id", "Id of a proxy that is registered with the agent. Also CONNECT_PROXY_ID.");
    private readonly StringFlag _sidecarFor = new("sidecar-for", "Id of a service whose only sidecar this is. Also CONNECT_SIDECAR_FOR.");
    private readonly StringFlag _service = new("service", "Name of the service that the proxy represents, which need not be registered. "
        + "With -gateway: name of the gateway.");
    private readonly StringFlag _serviceAddress = new("service-addr", "With -listen: host:port of the service.");
    private readonly StringFlag _listen = new("listen", "With -service: ip:port on which calls from the mesh arrive.");
    private readonly ListFlag _upstreams = new("upstream", "With -service: name:[ip:]port of a service to call, or name.query:[ip:]port for a prepared query. May be given several times.");
    private readonly BoolFlag _register = new("register", "Registers the proxy with the agent while it runs. Needs -service and -listen, or -gateway.");
    private readonly StringFlag _registerId = new("register-id", "With -register: suffix of the id, for several proxies of one service.");
    private readonly StringFlag _logLevel = new("log-level", "Lowest level of the log.", unset: "INFO");
    private readonly BoolFlag _logJson = new("log-json", "Writes the log as JSON.");
    private readonly DurationFlag _drainTime = new("drain-time", "How long open connections drain after a "
        + "signal.", MeshSettings.DefaultDrainTime);
    private readonly DurationFlag _tcpIdleTimeout =
        new("tcp-idle-timeout", "How long a TCP session may be idle; 0 for no limit.", MeshSettings.DefaultTcpIdleTimeout);
    private readonly StringFlag _profiles = new("pprof-addr", "Accepted for compatibility; there are no Go profiles.");
    private readonly GatewayFlags _gateway = new();
    private readonly PodFlags _pod = new();

    /// <summary>Declares the flags.</summary>
    public ProxyCommand() : base(ClientFlagGroups.Client | ClientFlagGroups.Server)
    {
        DeclareAll([.. OfAgent, .. _pod.All]);
        DeclareAll([_logLevel, _logJson, _drainTime, _tcpIdleTimeout]);
        Declare(_profiles);
    }

    /// <summary>The flags that describe a proxy beside an agent.</summary>
    private CliFlag[] OfAgent =>
        [.. _gateway.All, _proxyId, _sidecarFor, _service, _serviceAddress, _listen, _upstreams, _register, _registerId];

    /// <inheritdoc/>
    public override string Usage => "connect proxy [options]";

    /// <inheritdoc/>
    public override string Description => """
        Runs a sidecar or a gateway of the mesh until it gets a signal. While the agent is
        down, it keeps its last configuration. The token needs service:write for the service.

            $ consul connect proxy -sidecar-for=web
            $ consul connect proxy -service=web -upstream=db:9191
            $ consul connect proxy -gateway=ingress -register
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (call.Arguments.Count > 0)
            return call.Io.Fail("Should have no non-flag arguments.");
        if (_tcpIdleTimeout.Get(call.Flags) < TimeSpan.Zero)
            return call.Io.Fail("-tcp-idle-timeout must not be negative");
        if (!LogLevels.TryParse(_logLevel.Get(call.Flags), out LogLevel level))
            return call.Io.Fail(LogLevels.Refusal(_logLevel.Get(call.Flags)));
        call.NoEffect(true, ": there are no Go profiles", _profiles);
        if (_pod.AreGiven(call))
            return await RunInPodAsync(call, level, cancellation).ConfigureAwait(false);
        using ConsulClient client = Connect(call);
        ProxyChoice choice;
        try
        {
            choice = await ChooseAsync(call, client, cancellation).ConfigureAwait(false);
        }
        catch (FormatException wrong)
        {
            return call.Io.Fail($"Error preparing configuration: {wrong.Message}");
        }

        string? error = choice.Registration is { } registration ? await registration.RegisterAsync(client, cancellation).ConfigureAwait(false)
            : _register.Get(call.Flags) ? "-register may only be specified with -service and -listen" : null;
        if (error is not null)
            return call.Io.Fail($"Failed initializing registration: {error}");
        call.Io.Out.WriteLine("==> Consul Connect proxy starting...");
        foreach (string line in choice.Banner)
            call.Io.Out.WriteLine(new string(' ', LabelWidth - line.IndexOf(':', StringComparison.Ordinal)) + line);
        call.Io.Out.WriteLine("\n==> Log data will now stream in as it occurs:\n");
        await ServeAsync(call, level, (proxy, log) =>
            new ProxyProcess(client, choice, call.Io.Time, log).ServeAsync(proxy, _drainTime.Get(call.Flags), cancellation))
            .ConfigureAwait(false);
        call.Io.Out.WriteLine("==> Consul Connect proxy shutdown");
        return ExitCode.Success;
    }

    private async Task<int> RunInPodAsync(CliCall call, LogLevel level, CancellationToken cancellation)
    {
        IEnumerable<CliFlag> idle = OfAgent.Concat(Client.All.Where(static flag => flag.Name is "token" or "token-file"));
        if (idle.FirstOrDefault(flag => flag.IsSet(call.Flags)) is { } other)
            return call.Io.Fail($"-{other.Name} does not go with the flags of a pod, which logs in and finds its sidecar in the catalog.");
        string? error = Client.Resolve(call, withToken: false, out ClientSettings settings);
        if (error is null)
        {
            await ServeAsync(call, level, async (proxy, log) =>
                error = await _pod.ServeAsync(call, settings, proxy, log, _drainTime.Get(call.Flags), cancellation)).ConfigureAwait(false);
        }

        return error is null ? ExitCode.Success : call.Io.Fail(error);
    }

    private async Task<ProxyChoice> ChooseAsync(CliCall call, ConsulClient client, CancellationToken cancellation)
    {
        string id = Texts.FirstOf(_proxyId.Get(call.Flags), call.Io.Environment("CONNECT_PROXY_ID")), service = _service.Get(call.Flags);
        WarnOfOtherModes(call, id);
        if (await _gateway.ChooseAsync(call, client, id, service, _register.Get(call.Flags), cancellation).ConfigureAwait(false) is { } gateway)
            return gateway;
        if (id.Length > 0)
            return ProxyChoice.Registered(id);
        if (Texts.FirstOf(_sidecarFor.Get(call.Flags), call.Io.Environment("CONNECT_SIDECAR_FOR")) is not { Length: > 0 } owner)
            return service.Length > 0 ? FromFlags(call, service) : throw new FormatException("-service or -proxy-id must be specified so that proxy can configure itself.");
        id = await ProxyChoice.FindSidecarAsync(client, owner, cancellation).ConfigureAwait(false);
        return ProxyChoice.Registered(id, $"Sidecar for ID: {owner}");
    }

    /// <summary>The first of -gateway, -proxy-id, -sidecar-for and -service says what the proxy is.</summary>
    private void WarnOfOtherModes(CliCall call, string id)
    {
        bool isGateway = _gateway.Kind(call).Length > 0, registers = _register.Get(call.Flags);
        bool isRegistered = id.Length > 0 || call.FlagOrVariable(_sidecarFor, "CONNECT_SIDECAR_FOR") is not null;
        call.NoEffect(isGateway || id.Length > 0, " beside a proxy's id or -gateway", _sidecarFor);
        call.NoEffect(isGateway ? id.Length > 0 && !registers : isRegistered, " for a registered proxy", _service);
        call.NoEffect(isGateway || isRegistered, " for a registered proxy or a gateway", _serviceAddress, _listen, _upstreams, _registerId);
        call.NoEffect(!isGateway && !isRegistered && _listen.Get(call.Flags).Length == 0, " without -listen", _serviceAddress);
        call.NoEffect(!(isGateway && registers), " without -gateway and -register", [_gateway.Address, .. _gateway.OnlyForRegistration]);
    }

    private ProxyChoice FromFlags(CliCall call, string service)
    {
        (string listen, string app, string[] upstreams) = (_listen.Get(call.Flags), _serviceAddress.Get(call.Flags), _upstreams.Get(call.Flags));
        string id = _registerId.Get(call.Flags) is { Length: > 0 } suffix ? $"{service}-proxy-{suffix}" : $"{service}-proxy";
        ServiceRecord proxy = UnregisteredProxy.Parse(id, service, listen, app, upstreams);
        IEnumerable<string> calls = proxy.Proxy!.Upstreams!.Select(static upstream => $"Upstream: {upstream.DestinationName} => {upstream.LocalBindAddress}:{upstream.LocalBindPort}");
        return new ProxyChoice(id, ["Configuration mode: Flags", $"Service: {service}", .. calls, $"Public listener: {(listen.Length > 0 ? $"{listen} => {app}" : "Disabled")}"])
        {
            PlanQuery = new ApiQuery("").With("service", service).WithOptional("listen", listen).WithOptional("service-addr", app).WithOptional("upstreams", string.Join(',', upstreams)).ToString(),
            // Callers cannot dial "all addresses": they use that of the node.
            Registration = _register.Get(call.Flags) && listen.Length > 0 ? new OwnRegistration(proxy.Address is "0.0.0.0" or "::" ? proxy with { Address = "" } : proxy, "") : null,
        };
    }

    private async Task ServeAsync(CliCall call, LogLevel level, Func<FedProxy, ILoggerFactory, Task> serve)
    {
        using var log = new AgentLog([call.Io.StandardOutput], level, _logJson.Get(call.Flags), call.Io.Time);
        using var meter = new Meter("Praetor");
        log.Start();
        if (call.Io.OwnsProcess)
            new AgentFailures(log.CreateLogger("proxy"), call.Io.Time).TakeOverProcess(log);
        var proxy = new FedProxy(ProxyFence.None, call.Io.Time, log, meter, new ProxyOptions(_tcpIdleTimeout.Get(call.Flags)));
        await serve(proxy, log).ConfigureAwait(false);
    }
}
