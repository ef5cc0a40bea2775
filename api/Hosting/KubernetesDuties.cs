using Praetor.Api.AuthMethods;
using Praetor.Api.Config;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;
using Praetor.Core.State.Acl;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting;

/// <summary>Starts the duties that follow a Kubernetes cluster, and tells the doctor of their failures. Thread-safe.</summary>
internal sealed class KubernetesDuties(AgentContext context) : IAsyncDisposable
{
    private readonly RepeatedDuties _duties = new(context.Meter, context.Time, context.LogOf("agent.kubernetes"));
    private readonly List<Task> _running = [];

    private KubernetesSettings Settings => context.Config.Kubernetes;

    private KubernetesClient Client => field ??= KubernetesClient.Of(Settings.Kubeconfig, context.Time);

    private bool KeepsTokens =>
        Settings.StatefulSetPod.Length > 0 && context.Config is { IsPrimary: true, Acl: { Enabled: true, InitialTokens.Count: > 0 } };

    /// <summary>Starts those that are configured.</summary>
    public void Start(IDatacenter datacenter, GracefulLeave leave)
    {
        if (Settings.Syncs)
            StartSync(datacenter);
        if (datacenter.Server is not { } server)
            return;
        StartUpkeep(server, CallOf(datacenter, () => Texts.FirstOf(Settings.Token, context.Tokens.OfAgent)));
        if (Settings.StatefulSetPod.Length > 0)
            StartScaling(server, leave);
    }

    /// <summary>The texts name Services, nodes and accounts, so they need the right to read all services.</summary>
    public IEnumerable<Symptom> Symptoms(string node, Authorizer rights)
    {
        const string Hidden = "service:read on all services shows the details";
        bool mayRead = rights.ServiceReadAll;
        List<string> problems = _duties.Problems;
        if (context.Config.Server && context.LiveProxies.CutOffPods.Problem(Moment.Of(context.Time)) is { } cutOff)
            problems.Add(cutOff);
        return _duties.Failures.Select(text => mayRead ? text : $"{text.Split(':')[0]}: {Hidden}")
            .Select(text => new Symptom(SymptomKind.KubernetesDuty, node, text))
            .Concat(problems.Select(problem => new Symptom(SymptomKind.KubernetesService, node, mayRead ? problem : Hidden)));
    }

    /// <summary>Returns the tokens that a Secret has replaced, and that still work.</summary>
    public IEnumerable<Symptom> ReplacedTokens(AclTables tables, Authorizer rights) =>
        (KeepsTokens ? ChartTokens.Replaced(context.Config.Acl.InitialTokens, tables) : []).Take(Thresholds.NamedTokens)
        .Select(token => new Symptom(SymptomKind.ReplacedToken, "", rights.Allows(new AclRight(AclResource.Acl, AclLevel.Read))
            ? $"{GoQuote.Quote(token.Description)}, with the ID {token.AccessorId}"
            : "acl:read shows which"));

    /// <summary>Waits until the sync has freed its lock, which needs the parts that stop later.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static DatacenterCall CallOf(IDatacenter datacenter, Func<string> token) =>
        (request, cancellation) => datacenter.AskAsync(request with { Token = token() }, cancellation);

    private static async Task LeaveAsync(GracefulLeave leave)
    {
        await leave.RunAsync(isSignal: false, CancellationToken.None);
        leave.SetAnswered();
    }

    private void StartSync(IDatacenter datacenter)
    {
        string Token() => Texts.FirstOf(Settings.SyncToken, context.Tokens.OfAgent);
        SyncRules rules = Settings.Sync with
        {
            IsInServers = context.Config.Server,
            HasOneNode = Settings is { StatefulSetPod.Length: > 0, Sync.Owner.Length: > 0 },
        };
        TimeSpan ttl = TimeSpan.FromSeconds(Math.Max(10, context.Config.SessionTtlMin.TotalSeconds));
        DatacenterCall ask = CallOf(datacenter, Token);
        var writer = new SyncLock(ask, rules.NodeName, context.Config.NodeName, ttl, context.Time);
        NodeReader read = (isWhole, cancellation) => isWhole
            ? datacenter.Catalog.ReadNodeAsync(rules.NodeName, 0, TimeSpan.Zero, Token(), cancellation)
            : datacenter.Catalog.ReadInstanceAsync(rules.NodeName, "", 0, TimeSpan.Zero, Token(), cancellation);
        _running.Add(context.Duties.Loop("The catalog sync", stopping =>
            _duties.RepeatSyncAsync(() => new CatalogSync(rules, Client, ask, read, writer, context.Time), works: null, stopping)));
    }

    private void StartUpkeep(ServerRuntime server, DatacenterCall ask)
    {
        (AgentConfig config, TimeProvider time) = (context.Config, context.Time);
        if (config.Acl.Enabled)
        {
            var tokens = new PodTokens(server, config.IsPrimary, new LoginMethods(time), time);
            Run("pod_tokens", "The removal of the tokens of ended pods", tokens.RunAsync);
        }

        if (KeepsTokens)
            Run("initial_tokens", "The upkeep of acl.initial_tokens", new ChartTokens(config.Acl.InitialTokens, server, time).RunAsync);
        if (Settings.HasMeshLogin)
        {
            Run("mesh_login", "The upkeep of the pods' auth method", (works, stopping) =>
                new LeaderUpkeep(server, time).RunAsync(ended => MeshLogin.CreateAsync(ask, ended), works, stopping));
        }

        if (Settings.ConfigEntries.Length > 0)
        {
            var entries = new DeclaredEntries(Settings.ConfigEntries, config.Datacenter, server, ask, time);
            Run("config_entries", "The upkeep of config entries", (works, stopping) => entries.FollowAsync(Client, works, stopping));
        }
    }

    private void StartScaling(ServerRuntime server, GracefulLeave leave)
    {
        var size = new StatefulSetSize(Settings.StatefulSetPod, server, Client, context.Time);
        Run("stateful_set", "The watch of the StatefulSet", size.FollowAsync);
        context.Duties.Loop("min_quorum", size.SetMinQuorumAsync);
        context.Duties.Loop("scaling down", async cancellation =>
        {
            await size.Surplus.WaitAsync(cancellation);
            // A leave waits for the agent's duties, so it cannot be one of them.
            Duties.OfProcess.Track("scaling down", LeaveAsync(leave));
        });
    }

    private void Run(string name, string title, RepeatedDuties.Duty attempt) =>
        _running.Add(context.Duties.Loop(title, stopping => _duties.RepeatAsync(name, title, attempt, stopping)));
}
