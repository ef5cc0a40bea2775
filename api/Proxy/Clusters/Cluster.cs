using System.Net;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Security;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Runtime;

namespace Praetor.Api.Proxy.Clusters;

/// <summary>The live side of a <see cref="PlanCluster"/>. It outlasts plans, so that a change keeps connections, counts and ejections. Thread-safe.</summary>
internal sealed class Cluster(PlanCluster first, ClusterStats stats, ProxyServices services)
{
    private readonly Lock _gate = new();
    private readonly LogPace _pace = new(services.Time);
    private readonly LogPace _cutPace = new(services.Time);
    private volatile Instance[] _instances = [];
    private volatile Cluster[] _members = [];
    private volatile Balancer _balancer = new([], null);
    private PassiveHealth? _health;
    private TimeSpan _reviewedAt = services.Time.GetElapsedTime(0);
    private string _lastError = "";
    private string _lastCause = "";
    private Moment? _lastErrorAt;

    public PlanCluster Plan { get; private set; } = first;

    public ClientTls? Tls { get; private set; }

    public TimeProvider Time => services.Time;

    public DeadPeers DeadPeers => services.DeadPeers;

    public bool UseEventLoops => services.Options.UseEventLoops;

    public ClusterStats Stats => stats;

    public CallCounts Calls { get; } = new();

    /// <summary>True for the service behind a sidecar (dataplane 4). It is never ejected, and only its listener limits it. Names in the mesh have dots.</summary>
    public bool IsLocal { get; } = MeshPorts.IsApplication(first.Name)
        || (first.Name.StartsWith(MeshPorts.ExposedPrefix, StringComparison.Ordinal) && !first.Name.Contains('.'));

    /// <summary>TCP sessions, and HTTP/1.1 connections in use.</summary>
    public Quota Connections { get; } = new();

    public Quota Requests { get; } = new();

    public Quota Retries { get; } = new(ProxyLimits.MaxConcurrentRetries);

    /// <summary>How many unused HTTP/1.1 connections each instance may keep.</summary>
    public long MaxIdle { get; private set; }

    /// <inheritdoc cref="PlanCluster.MaxConnectionAgeNs"/>
    public TimeSpan? MaxConnectionAge => Plan.MaxConnectionAgeNs > 0 ? ProxyLimits.Of(Plan.MaxConnectionAgeNs, default) : null;

    public ClusterStatus Status
    {
        get
        {
            DateTimeOffset start = Time.GetUtcNow() - Now;
            (long failures, long forbidden) = (Calls[Outcome.Failed], Calls[Outcome.Forbidden]);
            lock (_gate)
            {
                return new(Plan.Name, [.. _instances.Select(each => new InstanceStatus(each.Address, each.Endpoint.IsHealthy, start + each.Errors.EjectedUntil, each.Active))], _lastError, _lastErrorAt)
                {
                    Failures = failures,
                    Calls = Calls[Outcome.Good] + failures + forbidden,
                    Forbidden = forbidden,
                    LastCause = _lastCause,
                };
            }
        }
    }

    private TimeSpan Now => Time.GetElapsedTime(0);

    /// <summary>Takes a new plan. The <paramref name="members"/> have theirs already, and have no members themselves.</summary>
    public void Update(PlanCluster plan, ClientTls? tls, Cluster[] members)
    {
        lock (_gate)
        {
            Instance[] before = _instances;
            bool keepsPools = TrustsSameServers(Plan.Tls, plan.Tls) && Plan.MaxConnectionAgeNs == plan.MaxConnectionAgeNs;
            Dictionary<string, Instance> kept = keepsPools ? before.ToDictionary(static instance => instance.Address) : [];
            var next = new Dictionary<string, Instance>();
            foreach (PlanEndpoint endpoint in plan.Endpoints)
            {
                string address = Instance.AddressOf(endpoint);
                // Of two registrations with one address, a healthy one counts.
                if (!next.TryGetValue(address, out Instance? twin) || !twin.Endpoint.IsHealthy)
                    (next[address] = kept.GetValueOrDefault(address) ?? new Instance(this, endpoint)).Endpoint = endpoint;
            }

            (Plan, Tls, _instances) = (plan, tls, [.. next.Values]);
            _health = new PassiveHealth(plan.PassiveHealthCheck, _instances, OnHealthChanged);
            SetLimits();
            _members = members;
            Rebalance();
            foreach (Instance gone in before.Except(_instances))
                gone.Remove();
        }
    }

    /// <summary>Takes a plan that differs only in its endpoints.</summary>
    public void UpdateEndpoints(PlanCluster plan) => Update(plan, Tls, _members);

    /// <summary>Returns an instance of this cluster, or of its first member that has one (dataplane 12.5). Null if none is usable.</summary>
    /// <param name="hash">Of the request. Optional.</param>
    /// <param name="original">Where a redirected client wanted to go. Optional.</param>
    public Instance? Pick(ulong? hash, IPEndPoint? original)
    {
        if (Plan.IsOriginalDestination && original is not null)
            return Once(original);
        if (TryPick(hash) is { } instance)
            return instance;
        // An update may be half done, so a refusal needs a second look under its lock.
        lock (_gate)
        {
            if (TryPick(hash) is { } updated)
                return updated;
        }

        // Reports have only the members of a failover.
        (_members is [var first, ..] ? first : this).Calls.Add(Outcome.Failed);
        NoteError("no healthy upstream", TroubleCause.Instances);
        return null;
    }

    /// <summary>Returns an instance for one call, which is none of the endpoints.</summary>
    /// <param name="target">Its address.</param>
    /// <param name="tls">Takes the place of the cluster's. Optional.</param>
    public Instance Once(IPEndPoint target, ClientTls? tls = null)
    {
        var once = new Instance(this, new PlanEndpoint(target.Address.ToString(), target.Port, IsHealthy: true, Weight: 1)) { Tls = tls };
        once.Remove();
        return once;
    }

    /// <summary>Counts the outcome of a connect or a request for passive health.</summary>
    public void Report(Instance instance, bool isSuccess, bool isGatewayFailure = true)
    {
        if (IsLocal)
            return;
        lock (_gate)
        {
            if (isSuccess)
                PassiveHealth.Succeeded(instance.Errors);
            else
                _health!.Failed(instance, isGatewayFailure, Now);
        }
    }

    /// <summary>Counts a failure without a response, and keeps its reason for <see cref="Status"/>.</summary>
    public void Report(Instance instance, UpstreamException error)
    {
        NoteError($"{instance.Address}: {error.Message}", CauseOf(error));
        Report(instance, isSuccess: false);
    }

    /// <summary>Avoids an instance whose host name does not resolve, for a while. Returns true if another one can take its call.</summary>
    /// <param name="instance">The instance.</param>
    /// <param name="tries">How many the call has tried. Slow lookups may outlast the first marks.</param>
    public bool PassOver(Instance instance, int tries)
    {
        lock (_gate)
        {
            instance.Errors.UnresolvedUntil = Now + ProxyLimits.Unresolved;
            Rebalance();
            return tries < _instances.Length
                && Array.Exists(_instances, static each => IsUsable(each) && each.Errors.UnresolvedUntil is null);
        }
    }

    /// <summary>A counted TCP session has failed after all. That ejects no instance, because an intention may be the cause.</summary>
    public void NoteUndelivered(Instance instance)
    {
        Calls.Add(Outcome.Good, -1);
        Calls.Add(Outcome.Failed);
        NoteError($"{instance.Address}: the connection was accepted, and closed without a byte", TroubleCause.Errors);
    }

    /// <summary>A time-out has ended a call. Its line in the log has a pace of its own, so that other errors cannot hide it.</summary>
    public void NoteCut(string error, Stat cuts)
    {
        cuts.Add(1);
        KeepError(error, TroubleCause.Errors);
        if (_cutPace.IsDue())
            ProxyLog.Cut(services.Log, Plan.Name, error, cuts.Value);
    }

    public void NoteOverflow()
    {
        stats.Overflows.Add(1);
        Calls.Add(Outcome.Failed);
        NoteError("overflow: a limit of connections or requests is reached", TroubleCause.Errors);
    }

    /// <summary>Keeps the reason of a failure for <see cref="Status"/>.</summary>
    public void KeepError(string error, string cause)
    {
        lock (_gate)
            (_lastError, _lastCause, _lastErrorAt) = (error, cause, Moment.Of(Time));
    }

    /// <summary>Keeps the reason of a failure, and logs it.</summary>
    public void NoteError(string error, string cause)
    {
        KeepError(error, cause);
        if (_pace.IsDue())
            ProxyLog.UpstreamFailed(services.Log, Plan.Name, error);
    }

    public void Tick()
    {
        Calls.Tick();
        foreach (Instance instance in _instances)
            instance.Http1.Sweep();
        lock (_gate)
        {
            if (Now - _reviewedAt >= _health!.Interval)
                _health.Review(_reviewedAt = Now);
            RetryUnresolved();
        }
    }

    /// <summary>The plan no longer has this cluster. Requests that were routed to it are still served.</summary>
    public void Remove() => Array.ForEach(_instances, static instance => instance.Remove());

    /// <summary>False if connections that were verified under the first settings might be refused under the second.</summary>
    private static bool TrustsSameServers(PlanClientTls? before, PlanClientTls? after) => before is null || after is null ? before == after
        : before with { Identities = after.Identities, Versions = after.Versions } == after && before.Identities.All(after.Identities.Contains);

    private Instance? TryPick(ulong? hash)
    {
        foreach (Cluster member in _members)
        {
            if (member._balancer.Pick(hash) is { } instance)
                return instance;
        }

        return _balancer.Pick(hash);
    }

    private void SetLimits()
    {
        long otherwise = IsLocal ? long.MaxValue : ProxyLimits.Concurrency;
        long connections = Plan.Limits?.MaxConnections ?? otherwise;
        // With requests, each instance gets at least one connection (dataplane 12.7).
        Connections.Resize(Plan.Protocol is "http" or "http2" or "grpc" ? Math.Max(connections, _instances.Length) : connections, Plan.Limits?.MaxPendingRequests ?? otherwise);
        Requests.Resize(Plan.Limits?.MaxConcurrentRequests ?? otherwise);
        MaxIdle = Math.Clamp(connections / Math.Max(1, _instances.Length), 1, ProxyLimits.Concurrency);
    }

    private static bool IsUsable(Instance instance) => instance.Endpoint.IsHealthy && instance.Errors.EjectedUntil is null;

    private void Rebalance()
    {
        Instance[] usable = Array.FindAll(_instances, IsUsable);
        Instance[] resolved = Array.FindAll(usable, static each => each.Errors.UnresolvedUntil is null);
        _balancer = new Balancer(resolved.Length > 0 ? resolved : usable, Plan.LoadBalancer);
    }

    private void RetryUnresolved()
    {
        bool isAnyDue = false;
        foreach (Instance instance in _instances)
        {
            if (instance.Errors.UnresolvedUntil is not { } until || Now < until)
                continue;
            instance.Errors.UnresolvedUntil = null;
            isAnyDue = true;
        }

        if (isAnyDue)
            Rebalance();
    }

    private void OnHealthChanged(Instance instance, TimeSpan ejectedFor)
    {
        Rebalance();
        if (ejectedFor == TimeSpan.Zero)
            return;
        stats.Ejections.Add(1);
        ProxyLog.Ejected(services.Log, Plan.Name, instance.Address, (long)ejectedFor.TotalSeconds);
    }

    private static string CauseOf(UpstreamException error) => error switch
    {
        { TlsReason: not null } => TroubleCause.Tls,
        { IsOfConnect: true } => TroubleCause.Connection,
        { Failure: Failure.Protocol or Failure.NoHttp2 } => TroubleCause.Protocol,
        _ => TroubleCause.Errors,
    };
}
