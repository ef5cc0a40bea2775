using System.Diagnostics.Metrics;
using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Praetor.Api.Client;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Requests;
using Praetor.Api.ProxyConfig;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Runtime.Admission;
using Praetor.Transport.Http1;

namespace Praetor.Api.Cli.Commands.Connect.Pod;

/// <summary>The life of the sidecar of a pod, which asks the servers without an agent (kubernetes 6.3).</summary>
/// <param name="pod">The name of the pod.</param>
/// <param name="calls">Asks the servers.</param>
/// <param name="probes">The probes of the other containers.</param>
/// <param name="time">Clock.</param>
/// <param name="loggers">Log.</param>
internal sealed partial class PodSidecar(string pod, LoggedInCalls calls, PodProbes probes, TimeProvider time, ILoggerFactory loggers)
{
    private const string ProbePath = "/probe/";
    private const string NoEntry = "the catalog no longer has the sidecar's entry: the mesh is off, or the sync leaves out this pod";

    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3)) { Jitter = (0.5, 1.5) };
    private static readonly TimeSpan s_attemptLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_logoutLimit = TimeSpan.FromSeconds(1);

    /// <summary>A probe of the start waits for the proxy, since the next one would come a second later.</summary>
    private static readonly TimeSpan s_startWait = TimeSpan.FromSeconds(5), s_startLook = TimeSpan.FromMilliseconds(10);

    private readonly ILogger _log = loggers.CreateLogger("proxy");
    private readonly Api.Proxy.LogPace _cutOffLines = new(time);

    /// <summary>Serves until a signal or the cancellation. Returns null, or why the pod must not start.</summary>
    public async Task<string?> ServeAsync(FedProxy proxy, IPEndPoint status, TimeSpan drainTime, CancellationToken cancellation)
    {
        using var meter = new Meter("Praetor");
        await using var pages = new MeshProxy(time, loggers, meter);
        await pages.ApplyAsync(ProxySetup.OfPages([new PageListener("status", status, request => AnswerAsync(request, proxy))]));
        string? fault = null;
        ProcessSignals.SurviveHangUp();
        using (var interrupts = new Interrupts(cancellation))
        {
            try
            {
                fault = await FollowAsync(proxy, interrupts.Token);
            }
            catch (OperationCanceledException) when (interrupts.Token.IsCancellationRequested)
            {
                // The end of the pod.
            }
        }

        await proxy.EndAsync(drainTime);
        using var limit = time.Deadline(s_logoutLimit);
        await calls.LogOutAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return fault;
    }

    [LoggerMessage(9310, LogLevel.Warning, "the pod waits for its sidecar: reason={Reason}")]
    private static partial void Waits(ILogger log, string reason);

    [LoggerMessage(9311, LogLevel.Warning, "the pod is in the mesh, but: note={Note}")]
    private static partial void Note(ILogger log, string note);

    [LoggerMessage(9313, LogLevel.Warning, "the pod is not ready: reason={Reason}")]
    private static partial void NotReady(ILogger log, string reason);

    /// <summary>Returns only with a fault.</summary>
    private async Task<string> FollowAsync(FedProxy proxy, CancellationToken stopping)
    {
        (PodEntry entry, JsonElement meta) = await FindAsync(stopping);
        if (meta.Text(SyncedPod.FaultKey) is [_, ..] fault)
            return fault;
        if (meta.Text(SyncedPod.NoteKey) is [_, ..] note)
            Note(_log, note);
        await proxy.FollowAsync(new ProxySource(entry.Id, entry.AskAsync) { LogsIn = true });
        while (proxy.Plan is null)
            await time.Delay(s_startLook, stopping);
        // The first plan has the routes of all pods, and its garbage would stay in each of them. No call waits for this pause yet.
        new ProcessHeap().Tend(Upkeep.Compaction);
        while (true)
            await time.Delay(Timeout.InfiniteTimeSpan, stopping);
    }

    private async Task<(PodEntry Entry, JsonElement Meta)> FindAsync(CancellationToken stopping)
    {
        string? logged = null;
        for (int failures = 1; ; failures++)
        {
            using var late = time.Deadline(s_attemptLimit);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stopping);
            string reason;
            try
            {
                var entry = new PodEntry(await calls.ServiceAsync(either.Token), pod, calls.AskAsync);
                if (await entry.FindAsync(either.Token) is { } meta)
                    return (entry, meta);
                reason = $"the catalog sync has not written the entry {entry.Id}; `praetor doctor` tells why, unless the sync leaves out "
                    + "this namespace, or the pod lacks the label consul.hashicorp.com/connect-inject-status=injected";
            }
            catch (Exception failure) when (failure is IOException or OperationCanceledException && !stopping.IsCancellationRequested)
            {
                reason = failure is IOException ? failure.Message : "the servers do not answer";
            }

            if (reason != logged)
                Waits(_log, logged = reason);
            await time.Delay(s_backoff.After(failures, Random.Shared.NextDouble()), stopping);
        }
    }

    private async ValueTask<Answer?> AnswerAsync(RequestHead request, FedProxy proxy)
    {
        string target = request.Target;
        if (target == "/metrics")
            return MetricsPage.AnswerTo(request, proxy.Stats);
        if (target == "/ready")
            return proxy.IsForgotten ? CutOff() : Answer.Page(await IsServingAsync(proxy) ? 200 : 503, "");
        return target.StartsWith(ProbePath, StringComparison.Ordinal) && await probes.StatusAsync(target[ProbePath.Length..]) is { } status
            ? Answer.Page(status, "")
            : Answer.NoRoute;
    }

    /// <summary>The status is one of its own, because the kubelet shows no body in the pod's events.</summary>
    private Answer CutOff()
    {
        if (_cutOffLines.IsDue())
            NotReady(_log, NoEntry);
        return Answer.Page((int)HttpStatusCode.Gone, NoEntry);
    }

    private async Task<bool> IsServingAsync(FedProxy proxy)
    {
        long begun = time.GetTimestamp();
        while (proxy.Plan is null && time.GetElapsedTime(begun) < s_startWait)
            await time.Delay(s_startLook);
        return proxy.IsServing;
    }
}
