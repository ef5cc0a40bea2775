using Praetor.Core;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Subscriptions;
using Praetor.Tests.Simulation.Subscriptions;

namespace Praetor.Tests.Simulation.Supply;

/// <summary>One version of a proxy's config. The limit of its listener stands for its intentions, and its problem has the number.</summary>
internal sealed class SimulatedConfig(int version, int access, string[] upstreams, bool isRegistered)
{
    public int Version => version;

    public int Access => access;

    public string[] Upstreams => upstreams;

    public bool IsRegistered => isRegistered;

    public PlanLayout Layout => field ??= new("web", Plans.Of(upstreams.Select(static name => new PlanCluster(name))) with
    {
        Listeners = [new PlanListener("public_listener", "", 1) { IsInbound = true, MaxConnections = access, Entrances = [] }],
        Problems = [new ProxyProblem($"{version}")],
    }, upstreams);

    public ProxyPlan Whole => field ??=
        Layout.Plan! with { Clusters = [.. Layout.Plan.Clusters.Select(static each => each with { Endpoints = Plans.Healthy(1) })] };
}

/// <summary>A config as a subscription has it: from a watch, which may have closed since, or else from a response.</summary>
internal sealed record ReceivedConfig(SimulatedConfig Config, Func<bool?>? IsOpen);

/// <summary>The sources of one proxy's config and endpoint sets, as its agent reaches them.</summary>
internal sealed class ConfigServers(Random random, Func<long> nowMs)
{
    private const int MaxDelayMs = 400;

    private static readonly DatacenterFailure s_away = new("No known Consul servers"), s_unknown = new("no such proxy", Rejection.NotFound);

    /// <summary>The endpoints of each set. Null stands for a set without a view, and a missing one never opens.</summary>
    private readonly Dictionary<string, EndpointSet?> _sets = new() { ["u0"] = EndpointSet.Of(Plans.Healthy(1)) };

    /// <summary>What the view or the local state has. It lags behind, and stands still without a leader.</summary>
    private SimulatedConfig? _local;

    public SimulatedConfig Newest { get; private set; } = new(1, 0, ["u0"], isRegistered: true);

    public bool HasViews { get; set; } = true;

    /// <summary>True if a leader stands behind the views.</summary>
    public bool HasLeader { get; set; } = true;

    /// <summary>True if requests succeed. They may reach a leader by another way than the views do.</summary>
    public bool Responds { get; set; } = true;

    public void Write(int? access = null, IEnumerable<string>? upstreams = null, bool? isRegistered = null) => Newest =
        new(Newest.Version + 1, access ?? Newest.Access, [.. upstreams ?? Newest.Upstreams], isRegistered ?? Newest.IsRegistered);

    public void SetEndpoints(string name, int? port) => _sets[name] = port is { } given ? EndpointSet.Of(Plans.Healthy(given)) : null;

    public void SilenceSets() => _sets.Clear();

    /// <summary>After a restart, an agent opens no watch until it has caught up.</summary>
    public void ForgetLocalState() => _local = null;

    public SimulatedSubscription<ReceivedConfig> SubscribeToConfig(ShellFault fault) => new(SubscriptionPolicy.ProxyConfig, random)
    {
        Open = OpenConfig,
        Respond = () => (Responds, Newest.IsRegistered) switch
        {
            (false, _) => (null, s_away, 0),
            (_, false) => (null, s_unknown, 0),
            _ => (new ReceivedConfig(Newest, IsOpen: null), null, Newest.Version),
        },
        MaxDelayMs = MaxDelayMs,
        Fault = fault,
    };

    public SimulatedSubscription<EndpointSet> SubscribeToSet(string name) => new(SubscriptionPolicy.Shared, random)
    {
        Open = () =>
        {
            EndpointSet? last = null;
            bool? IsOpen()
            {
                if (_sets.TryGetValue(name, out EndpointSet? set))
                    return (last = set) is not null;
                return last is null ? null : true;
            }

            return new(IsOpen, () => HasLeader, () => last!);
        },
    };

    /// <summary>The barrier covers the writes until now. Later ones may still be missing when the watch has opened.</summary>
    private SimulatedWatch<ReceivedConfig> OpenConfig()
    {
        long openedAtMs = nowMs() + random.Next(MaxDelayMs);
        bool hasEnded = !HasViews || (_local is null && !HasLeader);
        bool wasConfirmed = HasLeader && !hasEnded;
        if (wasConfirmed)
            _local = Newest;
        Func<bool?> isOpen = () => nowMs() < openedAtMs ? null : !(hasEnded |= !HasViews);
        bool IsCurrent() => HasLeader && (wasConfirmed || _local == Newest);
        return new(isOpen, IsCurrent, () =>
        {
            if (HasLeader && random.Next(3) == 0)
                _local = Newest;
            return new(_local!, isOpen);
        });
    }
}
