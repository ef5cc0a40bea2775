using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Praetor.Api.AuthMethods;
using Praetor.Api.Config;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Doctor;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting;

/// <summary>Runs the duties that follow a Kubernetes cluster, repeats them, and keeps their failures for the doctor. Thread-safe.</summary>
internal sealed class KubernetesDuties(AgentContext context) : IAsyncDisposable
{
    /// <summary>An election, the start of the agent or an expired watch fails a duty for less than this.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(5));

    private readonly ConcurrentDictionary<string, string> _failures = new();
    private readonly List<Task> _running = [];
    private volatile CatalogSync? _sync;

    private KubernetesSettings Settings => context.Config.Kubernetes;

    private KubernetesClient Client => field ??= new(
        cancellation => KubernetesCluster.FindAsync(Settings.Kubeconfig, new CloudClient(context.Time), cancellation), context.Time);

    /// <summary>Starts those that are configured.</summary>
    public void Start(IDatacenter datacenter, GracefulLeave leave)
    {
        if (Settings.Syncs)
            StartSync(datacenter);
        if (datacenter.Server is { } server)
            StartOn(server, leave);
    }

    private void StartSync(IDatacenter datacenter)
    {
        string Token() => Settings.SyncToken is [_, ..] own ? own : context.Tokens.OfAgent;
        TimeSpan ttl = TimeSpan.FromSeconds(Math.Max(10, context.Config.SessionTtlMin.TotalSeconds));
        var writer = new SyncLock((request, cancellation) => datacenter.AskAsync(request with { Token = Token() }, cancellation),
            Settings.Sync.NodeName, context.Config.NodeName, ttl, context.Time);
        Run("The catalog sync", (works, stopping) =>
            (_sync = new CatalogSync(Settings.Sync, Client, datacenter.Catalog, Token, writer, context.Time)).RunAsync(works, stopping));
    }

    private void StartOn(ServerRuntime server, GracefulLeave leave)
    {
        if (context.Config.Acl.Enabled)
        {
            var tokens = new PodTokens(server, context.Config.IsPrimary, new LoginMethods(context.Time), context.Time);
            Run("The removal of the tokens of ended pods", tokens.RunAsync);
        }

        if (Settings.StatefulSetPod.Length == 0)
            return;
        var size = new StatefulSetSize(Settings.StatefulSetPod, server, Client, context.Time);
        Run("The watch of the StatefulSet", size.FollowAsync);
        context.Duties.Loop("min_quorum", size.SetMinQuorumAsync);
        context.Duties.Loop("scaling down", async cancellation =>
        {
            await size.Surplus.WaitAsync(cancellation);
            // A leave waits for the agent's duties, so it cannot be one of them.
            Duties.OfProcess.Track("scaling down", LeaveAsync(leave));
        });
    }

    private static async Task LeaveAsync(GracefulLeave leave)
    {
        await leave.RunAsync(isSignal: false, CancellationToken.None);
        leave.SetAnswered();
    }

    /// <summary>The texts name Services, nodes and accounts, so they need the right to read all services.</summary>
    public IEnumerable<Symptom> Symptoms(string node, Authorizer rights)
    {
        string Shown(string text) => rights.ServiceReadAll ? text : "service:read on all services shows the details";
        return _failures.Keys.Order(StringComparer.Ordinal)
            .Select(duty => new Symptom(SymptomKind.KubernetesDuty, node, $"{duty} fails: {Shown(_failures.GetValueOrDefault(duty, ""))}"))
            .Concat((_sync?.Problems() ?? []).Select(problem => new Symptom(SymptomKind.KubernetesService, node, Shown(problem))));
    }

    /// <summary>Waits until the sync has freed its lock, which needs the parts that stop later.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Repeats an attempt. It calls its argument whenever it sees that it works.</summary>
    private void Run(string duty, Func<Action, CancellationToken, Task> attempt) => _running.Add(context.Duties.Loop(duty, async stopping =>
    {
        ILogger log = context.LogOf("agent.kubernetes");
        (int failures, long since) = (0, 0);
        void Works()
        {
            failures = 0;
            if (_failures.TryRemove(duty, out _))
                HostLog.KubernetesWorks(log, duty);
        }

        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await attempt(Works, stopping);
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested)
            {
                since = failures++ == 0 ? context.Time.GetTimestamp() : since;
                if (context.Time.GetElapsedTime(since) >= s_patience && _failures.GetValueOrDefault(duty) != failure.Message)
                    HostLog.KubernetesFails(log, duty, _failures[duty] = failure.Message);
                await context.Time.Delay(s_backoff.After(failures), stopping);
            }
        }
    }));
}
