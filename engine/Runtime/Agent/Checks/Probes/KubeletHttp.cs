using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Runtime.Agent.Checks.Dialing;

namespace Praetor.Runtime.Agent.Checks.Probes;

/// <summary>One run of an HTTP <see cref="KubeletProbe"/>, with the redirects that stay at the pod's address.</summary>
internal sealed class KubeletHttp(KubeletProbe probe, HostPort pod, Dialer dialer, TlsDialer tls, TimeProvider time)
{
    private const int MaxRequests = 10;

    /// <summary>How long a body that cannot fail the probe is read. Closing at once would make the program log a broken pipe.</summary>
    private static readonly TimeSpan s_forgivenBody = TimeSpan.FromMilliseconds(100);

    public async Task<KubeletResult> RunAsync(CancellationToken deadline)
    {
        try
        {
            return await FollowAsync(KubeletRequest.Of(probe, pod), deadline).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is DialException or IOException or FormatException or OperationCanceledException)
        {
            return KubeletResult.Unanswered(failure.Message);
        }
    }

    /// <summary>The status of a redirect stays, so that the kubelet warns of it as it does without a sidecar.</summary>
    private static KubeletResult ResultOf(int status) => status switch
    {
        >= 200 and < 300 => KubeletResult.Passed,
        >= 300 and < 400 => new(status, ""),
        >= 400 and < 600 => new(status, $"the program answers {status}"),
        _ => KubeletResult.Unanswered($"the program answers {status}"),
    };

    private async Task<KubeletResult> FollowAsync(KubeletRequest request, CancellationToken deadline)
    {
        for (int sent = 1; sent <= MaxRequests; sent++)
        {
            byte[] bytes = request.ToBytes();
            await using Stream connection = await ConnectAsync(request, deadline).ConfigureAwait(false);
            await connection.WriteAsync(bytes, deadline).ConfigureAwait(false);
            var response = new KubeletResponse(connection);
            await response.ReadHeadAsync(deadline).ConfigureAwait(false);
            KubeletRequest? next = response.Redirect is { } location ? request.After(location) : null;
            if (next is null || !IsLocal(next))
            {
                await ReadBodyAsync(response, deadline).ConfigureAwait(false);
                return ResultOf(response.Status);
            }

            request = next;
        }

        return new((int)HttpStatusCode.LoopDetected, $"stopped after {MaxRequests} redirects");
    }

    /// <summary>If the pod's address is not known, another port would be one of loopback, which the kubelet could not reach.</summary>
    private bool IsLocal(KubeletRequest next) => next.Url.HostName == pod.Host && (pod.Host != Hosts.Loopback4 || next.Port == pod.Port);

    private async Task<Stream> ConnectAsync(KubeletRequest request, CancellationToken deadline)
    {
        return request.Url.Scheme == Uri.UriSchemeHttps
            ? await tls.ConnectAsync(DialAsync, pod.Host, SslApplicationProtocol.Http11, deadline).ConfigureAwait(false)
            : new NetworkStream(await DialAsync().ConfigureAwait(false), ownsSocket: true);

        Task<Socket> DialAsync() => dialer.ConnectAsync(pod with { Port = request.Port }, deadline);
    }

    private async Task ReadBodyAsync(KubeletResponse response, CancellationToken deadline)
    {
        if (!probe.ForgivesBody)
        {
            await response.SkipBodyAsync(deadline).ConfigureAwait(false);
            return;
        }

        using CancellationTokenSource limit = time.Deadline(s_forgivenBody);
        await response.SkipBodyAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
