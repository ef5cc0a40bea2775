using Praetor.Runtime.Agent.Checks.Dialing;

namespace Praetor.Runtime.Agent.Checks.Probes;

/// <summary>Passing when a TCP connection (and the TLS handshake, if asked for) succeeds.</summary>
internal sealed class TcpProbe(CheckSpec spec, Dialer dialer, TlsDialer tls) : ICheckProbe
{
    private const string NoProxy = ". No proxy runs for this sidecar: start one, "
        + "or let the agent run it with connect { proxy = \"built-in\" }";

    /// <summary>True if a refused connection to a sidecar is explained.</summary>
    public bool ExplainsSidecars { get; init; }

    public TimeSpan Timeout { get; } = ProbeTimeout.Of(spec, ProbeTimeout.Network);

    public async ValueTask<CheckResult> RunAsync(CancellationToken deadline)
    {
        try
        {
            var target = HostPort.Parse("tcp", spec.Tcp);
            if (!spec.TcpUseTls)
            {
                (await dialer.ConnectAsync(target, deadline).ConfigureAwait(false)).Dispose();
                return CheckResult.Passing($"TCP connect {spec.Tcp}: Success");
            }

            await using var stream = await tls.ConnectAsync(() => dialer.ConnectAsync(target, deadline), target.Host, null, deadline)
                .ConfigureAwait(false);
            return CheckResult.Passing($"TCP+TLS connect {spec.Tcp}: Success");
        }
        catch (DialException error)
        {
            bool hasNoProxy = ExplainsSidecars && Sidecar.IsListeningCheck(spec) && error.Kind == DialFailure.Refused;
            return CheckResult.Critical(hasNoProxy ? error.Message + NoProxy : tls.Explain(error.Message));
        }
    }
}
