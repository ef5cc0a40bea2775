using Microsoft.Extensions.Logging;
using Praetor.Api.Client;
using Praetor.Api.MeshTopics;
using Praetor.Api.ProxyConfig;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Cli.Commands.Connect.Proxy;

/// <summary>The life of a proxy in a process of its own, started by <c>connect proxy</c> or with Envoy's arguments.</summary>
internal sealed class ProxyProcess(ConsulClient client, ProxyChoice choice, TimeProvider time, ILoggerFactory log)
{
    /// <summary>Feeds the proxy until a signal or the cancellation, and then drains and disposes it.</summary>
    public async Task ServeAsync(FedProxy proxy, TimeSpan drainTime, CancellationToken cancellation)
    {
        ProcessSignals.SurviveHangUp();
        client.Headers[ProxyTopics.ProxyHeader] = Uri.EscapeDataString(choice.Id);
        using ConsulClient watched = client.Over(new WatchedConnections(time));
        // Only the first signal is caught: a second one ends the process without waiting for connections.
        using (var interrupts = new Interrupts(cancellation))
        {
            var source = new ProxySource(choice.Id, CallOf(watched))
            {
                PlanQuery = choice.PlanQuery,
                Node = choice.Node,
                Reports = choice.PlanQuery.Length == 0 || choice.Registration is not null,
            };
            await proxy.FollowAsync(source).ConfigureAwait(false);
            Task serving = choice.Registration?.KeepAsync(watched, proxy, time, log.CreateLogger("proxy"), interrupts.Token)
                ?? Task.Delay(Timeout.Infinite, interrupts.Token);
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await (choice.Registration is null ? proxy.EndAsync(drainTime) : proxy.RetireAsync(drainTime)).ConfigureAwait(false);
    }

    /// <summary>Lets the feed of a proxy ask through a client.</summary>
    public static DatacenterCall CallOf(ConsulClient client) => async (request, cancellation) =>
    {
        ReadOnlyMemory<byte>? body = request.Body.IsEmpty ? default(ReadOnlyMemory<byte>?) : request.Body;
        var query = new ApiQuery(request.Within(client.LongestWait).Target);
        ApiAnswer answer = await client.SendAsync(HttpMethod.Parse(request.Method), query, body, cancellation).ConfigureAwait(false);
        return answer.TransportError is { } error ? DatacenterAnswer.Failed(error)
            : new DatacenterAnswer(answer.Status, answer.Index, answer.Body);
    };
}
