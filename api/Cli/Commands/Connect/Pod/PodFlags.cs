using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.ProxyConfig;
using Praetor.Core;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Connect.Pod;

/// <summary>The flags with which <c>connect proxy</c> is the sidecar of a pod (kubernetes 6.3).</summary>
internal sealed class PodFlags
{
    private const string DefaultStatus = "0.0.0.0:20100";

    private readonly StringFlag _pod = new("pod", "Name of the Kubernetes pod whose sidecar this is. It asks servers, and needs no agent.");
    private readonly StringFlag _method = new("login-method", "With -pod: auth method to log in with.", unset: "kubernetes-mesh");
    private readonly StringFlag _bearer = new("login-bearer-token-file", "With -pod: file with the token of its service account.");
    private readonly StringFlag _status =
        new("status-addr", $"With -pod: ip:port of /ready, /metrics and /probe. The default is {DefaultStatus}.", unset: DefaultStatus);
    private readonly StringFlag _address = new("pod-addr", "With -pod: IP address of the pod, at which probes run before 127.0.0.1.");
    private readonly ListFlag _probes = new("probe", "With -pod: a probe that /probe/ runs, such as http/8080/health, tcp/5432 or "
        + "grpc/9090. A name and a timeout may lead, as in app.liveness,5s=tcp/5432. Further lines are headers. "
        + "May be given several times.");

    public CliFlag[] All => [_pod, _method, _bearer, _status, _address, _probes];

    public bool AreGiven(CliCall call) => All.Any(flag => flag.IsSet(call.Flags));

    /// <summary>Runs the sidecar until a signal. Returns null or the error.</summary>
    public async Task<string?> ServeAsync(
        CliCall call, ClientSettings settings, FedProxy proxy, ILoggerFactory log, TimeSpan drainTime, CancellationToken cancellation)
    {
        (string pod, string bearer) = (_pod.Get(call.Flags), _bearer.Get(call.Flags));
        if (pod.Length == 0 || bearer.Length == 0)
            return "The sidecar of a pod needs both -pod and -login-bearer-token-file.";
        if (!GoAddress.TryParseEndPoint(_status.Get(call.Flags), out IPEndPoint? status))
            return $"-status-addr {GoQuote.Quote(_status.Get(call.Flags))} is not ip:port";
        // A proxy's listener takes 0.0.0.0 for IPv4 alone. With :: it takes both families, or IPv4 on a machine without IPv6.
        if (status.Address.Equals(IPAddress.Any))
            status = new IPEndPoint(IPAddress.IPv6Any, status.Port);
        if (!GoAddress.TryParse(Texts.FirstOf(_address.Get(call.Flags), Hosts.Loopback4), out IPAddress? address))
            return $"-pod-addr {GoQuote.Quote(_address.Get(call.Flags))} is no IP address";
        try
        {
            var probes = new PodProbes(_probes.Get(call.Flags), address, call.Io.Time, log.CreateLogger("proxy"));
            using var calls = new LoggedInCalls(settings, _method.Get(call.Flags), call.Io.PathOf(bearer), call.Io.Time);
            var sidecar = new PodSidecar(pod, calls, probes, call.Io.Time, log);
            return await sidecar.ServeAsync(proxy, status, drainTime, cancellation) is { } fault ? $"The pod cannot start: {fault}" : null;
        }
        catch (FormatException wrong)
        {
            return wrong.Message;
        }
    }
}
