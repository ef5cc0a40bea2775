using System.Net;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks.Dialing;
using Praetor.Runtime.Agent.Checks.Probes;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>A network probe of a container, run by the kubelet's rules from inside its pod (kubernetes 6.3). Immutable.</summary>
/// <param name="Kind">http, https, tcp or grpc.</param>
/// <param name="Port">The program's port.</param>
/// <param name="Path">The path as the pod's spec has it, or the service for gRPC.</param>
/// <param name="Headers">The headers, in the order of the spec.</param>
public sealed record KubeletProbe(string Kind, int Port, string Path, IReadOnlyList<KeyValuePair<string, string>> Headers)
{
    /// <summary>True if a body that breaks off or stalls does not fail it.</summary>
    public bool ForgivesBody { get; init; }

    /// <summary>Programs leave requests of an agent with this beginning out of their logs.</summary>
    internal string UserAgent => First("User-Agent") ?? "kube-probe/praetor";

    /// <summary>Runs it once, at the pod's address. If that refuses <see cref="Port"/>, it takes 127.0.0.1.</summary>
    public async Task<KubeletResult> RunAsync(IPAddress pod, TimeProvider time, CancellationToken deadline)
    {
        var target = new HostPort($"{pod}", Port);
        var dialer = new Dialer(time) { PortAlsoOnLoopback = Port };
        var spec = new CheckSpec { TlsSkipVerify = true };
        var tls = new TlsDialer(spec, new CheckRunnerOptions(), time);
        KubeletResult result = await (Kind switch
        {
            "tcp" => RunCheckAsync(new TcpProbe(spec with { Tcp = $"{target}" }, dialer, tls), deadline),
            "grpc" => RunCheckAsync(new GrpcProbe(spec with { Grpc = $"{target}/{Path}" }, UserAgent, dialer, tls), deadline),
            _ => new KubeletHttp(this, target, dialer, tls, time).RunAsync(deadline),
        }).ConfigureAwait(false);
        return !result.HasPassed && deadline.IsCancellationRequested ? KubeletResult.Late : result;
    }

    /// <summary>Returns the first value of a header, or null.</summary>
    internal string? First(string name) =>
        Headers.FirstOrDefault(header => header.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Value;

    private static async Task<KubeletResult> RunCheckAsync(ICheckProbe check, CancellationToken deadline)
    {
        using (check)
        {
            CheckResult result = await check.RunAsync(deadline).ConfigureAwait(false);
            if (result.Status == CheckStatus.Passing)
                return KubeletResult.Passed;
            return result.IsUnanswered || check is TcpProbe ? KubeletResult.Unanswered(result.Output)
                : new((int)HttpStatusCode.ServiceUnavailable, result.Output);
        }
    }
}

/// <summary>The end of a <see cref="KubeletProbe"/>.</summary>
/// <param name="Status">The program's HTTP status, or one for the kind of failure. The kubelet shows only that in the pod's events.</param>
/// <param name="Cause">Why it has failed, for a log. It never has the body of a response.</param>
public sealed record KubeletResult(int Status, string Cause)
{
    internal static readonly KubeletResult Passed = new((int)HttpStatusCode.OK, "");
    internal static readonly KubeletResult Late = new((int)HttpStatusCode.GatewayTimeout, "no answer within the probe's timeout");

    /// <summary>True for a success, and for a redirect that is not followed.</summary>
    public bool HasPassed => Status is >= 200 and < 400;

    internal static KubeletResult Unanswered(string cause) => new((int)HttpStatusCode.BadGateway, cause);
}
