using System.Net;
using Praetor.Api.Cli.Commands.Connect.Proxy;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Config;
using Praetor.Api.Grpc.Bootstrap;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Cli.Commands.Connect.Envoy;

/// <summary>connect envoy: prints Envoy's bootstrap, or runs Envoy with it (mesh 7.2).</summary>
internal sealed class EnvoyCommand : ClientCommand
{
    private readonly StringFlag _proxyId = new("proxy-id", "Id of a proxy that is registered with the agent. Also CONNECT_PROXY_ID.");
    private readonly StringFlag _sidecarFor = new("sidecar-for", "Id of a service whose only sidecar this is. Also CONNECT_SIDECAR_FOR.");
    private readonly StringFlag _nodeName = new("node-name", "With -proxy-id: the proxy's node in the catalog. Envoy must dial a server.");
    private readonly StringFlag _service = new("service", "With -gateway: name of the gateway. The default is its kind.");
    private readonly BoolFlag _register = new("register", "With -gateway: registers the gateway with the agent first.");
    private readonly BoolFlag _bootstrap = new("bootstrap", "Prints the bootstrap, which holds the token, and does not run Envoy.");
    private readonly StringFlag _binary = new("envoy-binary", "The Envoy to run. By default it is looked up in PATH.");
    private readonly BoolFlag _anyVersion = new("ignore-envoy-compatibility", "Runs Envoy without checking its version.");
    private readonly StringFlag _oldVersion = new("envoy-version", "Has no effect: all supported versions get the same bootstrap.");
    private readonly BoolFlag _noCentral = new("no-central-config", "Ignores the keys of Proxy.Config that change the bootstrap.");
    private readonly BoolFlag _omitTags = new("omit-deprecated-tags", "Leaves out the tags that consul.destination.* has replaced.");
    private readonly BoolFlag _logs = new("enable-config-gen-logging", "Logs each step on standard error.");
    private readonly StringFlag _readyAddress = new("envoy-ready-bind-address", "IP address at which Envoy answers /ready.");
    private readonly IntFlag _readyPort = new("envoy-ready-bind-port", "Port at which Envoy answers /ready.");

    private readonly StringFlag _adminBind = new("admin-bind",
        "Address and port of Envoy's admin interface. It gives full control of the proxy, without a token.", unset: "localhost:19000");

    private readonly StringFlag _adminLog = new("admin-access-log-path",
        "Deprecated: file for the access log of the admin interface. Use AccessLogs of proxy-defaults.", unset: BootstrapRequest.NoLog);

    private readonly GatewayFlags _gateway = new(hasOldFlag: true);
    private readonly GrpcAddressFlags _grpc = new();
    private readonly PrometheusFlags _prometheus = new();

    /// <summary>Declares the flags.</summary>
    public EnvoyCommand() : base(ClientFlagGroups.Client | ClientFlagGroups.Namespace)
    {
        CliFlag[] all =
        [
            _proxyId, _sidecarFor, _nodeName, _service, _register, _bootstrap, _binary, _anyVersion, _oldVersion, _noCentral, _omitTags,
            _logs, _readyAddress, _readyPort, _adminBind, _adminLog, .. _gateway.All, .. _grpc.All, .. _prometheus.All,
        ];
        DeclareAll(all);
    }

    /// <inheritdoc/>
    public override string Usage => "connect envoy [options] [-- Envoy's options]";

    /// <inheritdoc/>
    public override string Description => """
        Runs Envoy as a sidecar or a gateway of the mesh, or prints the file that it needs
        for that. The agent needs a gRPC port, and the token service:write for the service.

            $ consul connect envoy -sidecar-for=web -- --log-level debug
            $ consul connect envoy -gateway=ingress -register
            $ consul connect envoy -sidecar-for=web -bootstrap > bootstrap.json
        """;

    /// <inheritdoc/>
    protected override bool PassesTlsOn => true;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        using ConsulClient client = Connect(call);
        bool runs = !_bootstrap.Get(call.Flags);
        string binary = Texts.FirstOf(_binary.Get(call.Flags), "envoy");
        try
        {
            CheckFlags(call);
            ProxyChoice choice = await ChooseAsync(call, client, cancellation).ConfigureAwait(false);
            LogStep(call, $"the proxy is {choice.Id}");
            if (runs && !_anyVersion.Get(call.Flags))
                await EnvoyProcess.CheckAsync(binary, call.Io.Time, cancellation).ConfigureAwait(false);
            BootstrapRequest request = await RequestAsync(call, client, choice, cancellation).ConfigureAwait(false);
            string bootstrap = EnvoyBootstrap.Write(request, call.Warn);
            await RegisteredProxy.ClaimMetricsPortAsync(client, request, cancellation).ConfigureAwait(false);
            if (!runs)
            {
                call.Io.Out.WriteExact(bootstrap);
                return ExitCode.Success;
            }

            // With -bootstrap the agent is not dialed, because the file may be meant for another network.
            if (await HostLookups.DialAsync(request.Agent, call.Io.Time).ConfigureAwait(false) is { } cause)
                call.Warn($"the agent's gRPC port {request.Agent} cannot be reached, and Envoy will wait for it: {cause}");
            LogStep(call, $"running {binary}");
            EnvoyProcess.Exec(binary, bootstrap, request.Token, call.Arguments);
            return ExitCode.Failure;
        }
        catch (FormatException wrong)
        {
            return call.Io.Fail(wrong.Message);
        }
    }

    private void LogStep(CliCall call, string step)
    {
        if (_logs.Get(call.Flags))
            call.Io.Error.WriteLine($"[DEBUG] {step}");
    }

    private string GivenId(CliCall call) => Texts.FirstOf(_proxyId.Get(call.Flags), call.Io.Environment("CONNECT_PROXY_ID"));

    private void CheckFlags(CliCall call)
    {
        bool registers = _register.Get(call.Flags), isGateway = _gateway.Kind(call).Length > 0, prints = _bootstrap.Get(call.Flags);
        bool hasNode = _nodeName.Get(call.Flags).Length > 0;
        string? error = hasNode && GivenId(call).Length == 0 ? "'-node-name' requires '-proxy-id'"
            : hasNode && registers ? "'-register' cannot be used with '-node-name'"
            : registers && !isGateway ? "Auto-Registration can only be used for gateways"
            : !prints && !OperatingSystem.IsLinux() ? "Envoy is run only on Linux; -bootstrap prints the file to start it with"
            : null;
        if (error is not null)
            throw new FormatException(error);

        call.NoEffect(true, "", _oldVersion);
        call.NoEffect(prints, " with -bootstrap", _binary, _anyVersion);
        call.NoEffect(!isGateway, " without -gateway", _service);
        call.NoEffect(!registers && GivenId(call).Length > 0 && isGateway, " with -proxy-id and without -register", _service);
        call.NoEffect(isGateway || GivenId(call).Length > 0, " beside a proxy's id or -gateway", _sidecarFor);
        call.NoEffect(!registers, " without -register", _gateway.OnlyForRegistration);
        call.NoEffect(_readyPort.Get(call.Flags) == 0, " without -envoy-ready-bind-port", _readyAddress);
        call.NoEffect(_readyAddress.Get(call.Flags).Length == 0, " without -envoy-ready-bind-address", _readyPort);
        if (prints && call.Arguments.Count > 0)
            call.Warn("arguments for Envoy have no effect with -bootstrap");
        if (_adminLog.Get(call.Flags) is not ("" or BootstrapRequest.NoLog))
            call.Warn("-admin-access-log-path is deprecated; use AccessLogs of proxy-defaults");
    }

    private async Task<ProxyChoice> ChooseAsync(CliCall call, ConsulClient client, CancellationToken cancellation)
    {
        string id = GivenId(call), owner = Texts.FirstOf(_sidecarFor.Get(call.Flags), call.Io.Environment("CONNECT_SIDECAR_FOR"));
        ProxyChoice? gateway = await _gateway
            .ChooseAsync(call, client, id, _service.Get(call.Flags), _register.Get(call.Flags), cancellation).ConfigureAwait(false);
        return gateway ?? ProxyChoice.Registered(id.Length > 0 ? id
            : owner.Length > 0 ? await ProxyChoice.FindSidecarAsync(client, owner, cancellation).ConfigureAwait(false)
            : throw new FormatException("No proxy ID specified. One of -proxy-id, -sidecar-for, or -gateway is required"));
    }

    /// <summary>Checks all flags before it registers, so that a wrong one leaves no registration behind.</summary>
    private async Task<BootstrapRequest> RequestAsync(CliCall call, ConsulClient client, ProxyChoice choice, CancellationToken cancellation)
    {
        if (Client.Resolve(call, withToken: true, out ClientSettings http) is { } error)
            throw new FormatException(error);
        (string scrapePath, int? backendPort) = (_prometheus.ScrapePath(call), _prometheus.BackendPort(call));
        PrometheusTls? prometheusTls = _prometheus.Tls(call);
        IPEndPoint admin = await AdminAsync(_adminBind.Get(call.Flags), cancellation).ConfigureAwait(false);
        IPEndPoint? ready = Ready(call, _gateway.Kind(call));
        AgentGrpc grpc = await _grpc.FindAsync(call, client, http, cancellation).ConfigureAwait(false);
        string? caPem = !grpc.UsesTls ? null : (grpc.CaFile ?? grpc.CaPath) is not null
            ? HostLookups.Authorities(call.Io, grpc.CaFile, grpc.CaPath)
            : throw new FormatException("The agent's gRPC port has TLS, and Envoy needs its authority: give -grpc-ca-file or -ca-file");
        ListenAddress agent = grpc.SocketPath is { } path ? new ListenAddress(null, path)
            : new(await HostLookups.ResolveAsync("agent address", grpc.Host, grpc.Port, cancellation).ConfigureAwait(false), null);
        LogStep(call, $"the agent's gRPC port is {agent}, {(grpc.UsesTls ? "with" : "without")} TLS");

        if (choice.Registration is { } registration)
        {
            await GatewayRegistration.RegisterAsync(client, registration, cancellation).ConfigureAwait(false);
            if (!_bootstrap.Get(call.Flags))
                call.Io.Out.WriteLine($"Registered service: {registration.Service.Name}");
        }

        if (http.Token is null && await HasAclsAsync(client, cancellation).ConfigureAwait(false))
            call.Warn("Envoy gets no token, and access control is on: it needs one with service:write for its service");
        string node = _nodeName.Get(call.Flags);
        RegisteredProxy proxy = await RegisteredProxy.ReadAsync(client, choice.Id, node, cancellation).ConfigureAwait(false);
        LogStep(call, $"it is a {proxy.Kind} for {proxy.Service} in {proxy.Datacenter}");
        if (_gateway.Kind(call) is { Length: > 0 } kind && kind != proxy.Kind)
            call.Warn($"-gateway does not change what {GoQuote.Quote(choice.Id)} is registered as: {proxy.Kind}");
        if (choice.Registration is null && _gateway.Address.IsSet(call.Flags) && !IsReadyAtAddress(call, ReadyKind(call, proxy)))
            call.Warn("-address has no effect here: it is for -register, or for /ready of an ingress gateway");
        return new BootstrapRequest
        {
            ProxyId = choice.Id,
            NodeName = node,
            Service = proxy.Service,
            Datacenter = proxy.Datacenter,
            Token = http.Token ?? "",
            Agent = agent,
            CaPem = caPem,
            Admin = admin,
            AdminLogPath = Texts.FirstOf(_adminLog.Get(call.Flags), BootstrapRequest.NoLog),
            AccessLogs = await RegisteredProxy.AccessLogsAsync(client, call.Warn, call.Io.Time, cancellation)
                .ConfigureAwait(false),
            Ready = ready ?? Ready(call, ReadyKind(call, proxy)),
            ScrapePath = scrapePath,
            PrometheusBackendPort = backendPort,
            PrometheusTls = prometheusTls,
            OmitsDeprecatedTags = _omitTags.Get(call.Flags),
            Config = _noCentral.Get(call.Flags) ? default : proxy.Config,
            Variable = call.Io.Environment,
        };
    }

    private static Task<IPEndPoint> AdminAsync(string text, CancellationToken cancellation) =>
        BootstrapAddresses.TrySplit(text, out string host, out ushort port)
            ? HostLookups.ResolveAsync("admin bind address", host, port, cancellation)
            : throw new FormatException($"Invalid -admin-bind {GoQuote.Quote(text)}: it must be host:port");

    private static async Task<bool> HasAclsAsync(ConsulClient client, CancellationToken cancellation) =>
        (await client.GetAsync(new ApiQuery("/v1/acl/token/self"), cancellation).ConfigureAwait(false)).Status is 200 or 403;

    /// <summary>As with Consul, the registered kind counts only for a proxy of the catalog.</summary>
    private string ReadyKind(CliCall call, RegisteredProxy proxy) =>
        _nodeName.Get(call.Flags).Length > 0 ? proxy.Kind : _gateway.Kind(call);

    private bool HasReadyFlags(CliCall call) => _readyAddress.Get(call.Flags).Length > 0 && _readyPort.Get(call.Flags) != 0;

    /// <summary>An ingress gateway listens on the ports of its config entry. Its check finds /ready at the registered one.</summary>
    private bool IsReadyAtAddress(CliCall call, string kind) => kind == ServiceKinds.IngressGateway && !HasReadyFlags(call);

    private IPEndPoint? Ready(CliCall call, string kind)
    {
        ServiceAddress? lan = IsReadyAtAddress(call, kind) ? _gateway.LanAddress(call) : null;
        return lan is null && !HasReadyFlags(call) ? null
            : BootstrapAddresses.Of(lan is null ? _readyAddress.Get(call.Flags) : Texts.FirstOf(lan.Address, OwnAddresses.Loopback()),
                lan?.Port ?? _readyPort.Get(call.Flags))
            ?? throw new FormatException("invalid envoy_ready bind address: it must be an IP address and a port");
    }
}
