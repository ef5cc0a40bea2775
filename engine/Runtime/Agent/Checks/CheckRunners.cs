using Microsoft.Extensions.Logging;
using Praetor.Runtime.Agent.Checks.Dialing;
using Praetor.Runtime.Agent.Checks.Probes;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>The entry of the room: makes the runner for a definition.</summary>
public static class CheckRunners
{
    /// <summary>
    /// A runner, not yet started, for a definition that passed <see cref="CheckRules"/>; null for TTL and alias checks, which live in
    /// the agent's local state, and for what <see cref="CheckRules.RefuseToRun"/> refuses. <paramref name="random"/> is used during this
    /// call only (the delay of the first run).
    /// </summary>
    public static ICheckRunner? Create(CheckSpec spec, CheckRunnerOptions options, ICheckReport report, TimeProvider time, Random random, ILogger logger)
    {
        ICheckProbe? probe = ProbeOf(spec, options, time);
        return probe is null ? null : new IntervalRunner(spec, probe, options, report, time, random, logger);
    }

    /// <summary>A runner for an exposed check that goes to its own address if the way through the proxy fails.</summary>
    internal static ICheckRunner CreateWithFallback(
        CheckSpec spec, bool hasPassed, CheckRunnerOptions options, ICheckReport report, TimeProvider time, Random random, ILogger logger)
    {
        CheckSpec direct = spec with { ProxyHttp = "", ProxyGrpc = "" };
        var probe = new FallbackProbe(ProbeOf(spec, options, time)!, ProbeOf(direct, options, time)!, time, hasPassed);
        return new IntervalRunner(spec, probe, options, report, time, random, logger);
    }

    /// <summary>What looks once for <see cref="Create"/>; null where that is null.</summary>
    internal static ICheckProbe? CreateProbe(CheckSpec spec, CheckRunnerOptions options, TimeProvider time)
    {
        var outputMaxSizeBytes = spec.OutputMaxSize > 0 ? Math.Min(spec.OutputMaxSize, options.OutputMaxSizeBytes) : options.OutputMaxSizeBytes;
        var dialer = new Dialer(time);
        var tls = new TlsDialer(spec, options, time);
        return CheckRules.KindThatRuns(spec) switch
        {
            CheckKind.Http => new HttpProbe(spec, options.UserAgent, outputMaxSizeBytes, dialer, tls),
            CheckKind.Tcp => new TcpProbe(spec, dialer, tls) { ExplainsSidecars = options.LeavesProxiesToOthers },
            CheckKind.Udp => new UdpProbe(spec),
            CheckKind.Grpc => new GrpcProbe(spec, options.UserAgent, dialer, tls),
            CheckKind.H2Ping => new H2PingProbe(spec, dialer, tls),
            CheckKind.Docker => new DockerProbe(spec, options.DockerHost, outputMaxSizeBytes, dialer),
            CheckKind.Script => new ScriptProbe(spec, outputMaxSizeBytes),
            CheckKind.OsService when OperatingSystem.IsWindows() => new OsServiceProbe(spec),
            _ => null,
        };
    }

    private static ICheckProbe? ProbeOf(CheckSpec spec, CheckRunnerOptions options, TimeProvider time) =>
        options.Probes is { } simulated ? simulated(spec) : CreateProbe(spec, options, time);
}
