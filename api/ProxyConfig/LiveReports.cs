using System.Net.Sockets;
using Praetor.Api.MeshTopics;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Observing;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.ProxyConfig;

/// <summary>Tells the leader how one proxy is doing (mesh 14). A lost report changes nothing for the traffic.</summary>
internal sealed class LiveReports(FedProxy proxy, ProxySource source, TimeProvider time)
{
    /// <summary>Of each list. Upstreams with errors come first.</summary>
    private const int MaxItems = 200;

    /// <summary>New trouble and its end are reported at the next look, all else at each fifth.</summary>
    private const int LooksPerReport = 5;

    /// <summary>Between two looks at the proxy.</summary>
    public static readonly TimeSpan Look = TimeSpan.FromSeconds(2);

    private readonly MismatchedCalls _mismatches = new();
    private Dictionary<string, CallTrend> _trends = [];
    private long _lookedAt = time.GetTimestamp();
    private bool _isServiceDown;

    /// <summary>Returns the service in the name of a cluster: [subset.]service.default... (dataplane 4). Null if it names none.</summary>
    public static string? ServiceOf(string cluster) =>
        cluster.Split(".default.") is [string target, _, ..] ? target.Split('.', '~')[^1] : null;

    public async Task RunAsync(CancellationToken stopping)
    {
        string? reported = null;
        // The proxy may have run before, with another token. Its earlier failures must not be reported again.
        Follow(proxy.Status, proxy.Plan);
        foreach (CallTrend trend in _trends.Values)
            trend.Forget();
        for (int look = 0; ; look++)
        {
            await time.Delay(look == 0 ? Look / 4 : Look, stopping).ConfigureAwait(false);
            (ProxyStatus status, ProxyPlan? plan) = (proxy.Status, proxy.Plan);
            Follow(status, plan);
            await RecheckServiceAsync(status, plan, stopping).ConfigureAwait(false);
            ProxyProblem[] problems = [.. status.Listeners.Where(static each => each.Error.Length > 0)
                .Select(static each => new ProxyProblem($"listener {each.Name}: {each.Error}", ProblemKind.Bind, each.Name))
                .Concat(proxy.Problems.Where(static each => each.IsReported)).Concat(_mismatches.Problems).Take(MaxItems)];
            List<string> closed = plan is null ? [] : Closed(plan, status);
            ProxyStanding standing = proxy.Standing;
            string trouble = string.Join('\n', problems.Select(static each => each.Text)
                .Concat(closed).Concat(status.Clusters.Select(NewsOf)).Append($"{_isServiceDown}").Append(standing.News));
            if (trouble == reported && look % LooksPerReport != 0)
                continue;
            reported = trouble;
            DatacenterRequest report = ReportOf(status, plan, problems, closed, standing);
            // A refused token cannot report that. For a proxy outside the agent, RefusedAskers does.
            string token = standing.Refusal is not null && source.Agent is { } agent ? agent.OwnToken() : source.Token;
            Task sent = (report with { Token = token }).SendAsync(source.Ask, time, stopping).AsTask();
            await sent.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static bool IsInUse(InstanceStatus instance) => instance is { Healthy: true, EjectedUntil: null };

    /// <summary>Changes when the leader should learn of a cluster at once. It knows the health of instances itself.</summary>
    private string NewsOf(ClusterStatus cluster) =>
        $"{cluster.Calls > 0} {CauseOf(cluster)} {_trends[cluster.Name].Failing} {cluster.Instances.Any(IsInUse)}"
        + $" {cluster.Instances.Count(static each => each.EjectedUntil is not null)} {_trends[cluster.Name].Forbidden}";

    private void Follow(ProxyStatus status, ProxyPlan? plan)
    {
        long now = time.GetTimestamp();
        var trends = new Dictionary<string, CallTrend>(status.Clusters.Count, StringComparer.Ordinal);
        foreach (ClusterStatus cluster in status.Clusters)
            trends[cluster.Name] = _trends.GetValueOrDefault(cluster.Name) ?? new CallTrend(_lookedAt);
        _mismatches.Look(status.Listeners, plan, trends);
        HashSet<string> ofRequests =
            [.. (plan?.Clusters ?? []).Where(static each => DiscoveryChain.HasRequests(each.Protocol)).Select(static each => each.Name)];
        foreach (ClusterStatus cluster in status.Clusters)
            trends[cluster.Name].Look(cluster, now, ofRequests.Contains(cluster.Name));
        (_trends, _lookedAt) = (trends, now);
    }

    /// <summary>A service that has refused calls is dialed at each look, so that it counts as dead exactly as long as it is.</summary>
    private async Task RecheckServiceAsync(ProxyStatus status, ProxyPlan? plan, CancellationToken stopping)
    {
        ClusterStatus? local = status.Clusters.FirstOrDefault(static cluster => cluster.Name == MeshPorts.LocalApp);
        CallTrend? trend = local is null ? null : _trends[local.Name];
        bool isSuspect = trend?.Failing.Length > 0 && (_isServiceDown || CauseOf(local!) == TroubleCause.Connection);
        PlanCluster? own = isSuspect ? plan?.Clusters.FirstOrDefault(static cluster => cluster.Name == MeshPorts.LocalApp) : null;
        if (own is not { Endpoints: [var app] })
        {
            _isServiceDown = false;
            return;
        }

        bool wasDown = _isServiceDown || trend!.Failing == "all";
        _isServiceDown = !await AcceptsAsync(app, stopping).ConfigureAwait(false)
            && (own.SecondAddress.Length == 0
                || !await AcceptsAsync(app with { Address = own.SecondAddress }, stopping).ConfigureAwait(false));
        if (_isServiceDown)
            trend!.Confirm();
        else if (wasDown)
            trend!.Forget();
    }

    private async Task<bool> AcceptsAsync(PlanEndpoint app, CancellationToken stopping)
    {
        using var limit = time.Deadline(Look / 2);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, limit.Token);
        try
        {
            (await Link.DialAsync(app.Address, app.Port, useLoops: false, either.Token).ConfigureAwait(false)).Dispose();
            return true;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException or ArgumentException)
        {
            return false;
        }
    }

    /// <summary>Empty if the last error is too old to explain the current failures. Those then had a status from 500 on.</summary>
    private string CauseOf(ClusterStatus cluster) => _trends[cluster.Name].Mismatch.Length > 0 ? TroubleCause.Protocol
        : cluster.LastErrorAt is { } at && Moment.Of(time) - at <= Look * (CallTrend.QuietLooks + 1) ? cluster.LastCause : "";

    /// <summary>Returns the clusters of a gateway that no client can reach, for lack of a port or of a valid certificate.</summary>
    private List<string> Closed(ProxyPlan plan, ProxyStatus status)
    {
        DateTimeOffset now = time.GetUtcNow();
        bool IsOpen(PlanListener listener) => !status.Listeners.Any(each => each.Error.Length > 0 && each.Name == listener.Name);
        bool IsValid(string certificate) => status.Certificates.Any(each => each.Name == certificate && each.ExpiresAt > now);
        if (plan.Listeners.All(IsOpen) && proxy.Problems.Count == 0 && status.Certificates.All(each => each.ExpiresAt > now))
            return [];
        var reached = new HashSet<string>(StringComparer.Ordinal);
        foreach (PlanWay way in PlanWay.All(plan))
        {
            if (IsOpen(way.Listener) && (way.Entrance.Tls is not { } tls || IsValid(tls.Certificate)))
                reached.Add(way.Cluster.Name);
        }

        bool reachesAll = plan.Listeners.Any(listener => IsOpen(listener) && listener.Entrances.Any(static each => each.IsByServerName));
        return reachesAll ? [] : [.. plan.Clusters.Select(static cluster => cluster.Name).Where(name => !reached.Contains(name))];
    }

    private OwnReport ReportOf(ProxyStatus status, ProxyPlan? plan, ProxyProblem[] problems, List<string> closed, ProxyStanding standing)
    {
        List<object> upstreams = [];
        int Rank(ClusterStatus cluster) => _trends[cluster.Name].Failing.Length > 0 ? int.MaxValue : cluster.LastError.Length;
        foreach (ClusterStatus cluster in status.Clusters.OrderByDescending(Rank).Take(MaxItems))
        {
            if (plan?.Clusters.FirstOrDefault(each => each.Name == cluster.Name) is { Members.Count: 0 } planned)
                upstreams.Add(UpstreamOf(cluster, planned, plan.Service, closed.Contains(cluster.Name)));
        }

        return new(source.Agent is null ? source.Node : "", source.Id, IsOfEnvoy: false, () => ProblemJson.ObjectOf(problems,
        [
            ("Connections", status.Listeners.Sum(static listener => listener.Connections)),
            ("InAgent?", source.Agent is not null),
            ("LogsIn?", source.LogsIn),
            ("Certificates", JsonValues.Map(status.Certificates.Take(MaxItems), each => each.Name, each => GoTime.Format(each.ExpiresAt))),
            ("Upstreams", upstreams),
            .. standing.Members,
        ]));
    }

    private object UpstreamOf(ClusterStatus cluster, PlanCluster planned, string ownService, bool isClosed)
    {
        string name = PlanWay.NameOf(planned);
        CallTrend trend = _trends[cluster.Name];
        (double all, double failed) = trend.TakeRates(time);
        bool isDown = _isServiceDown && name == MeshPorts.LocalApp;
        IEnumerable<InstanceStatus> ejected = cluster.Instances.Where(static each => each.EjectedUntil is not null).Take(MaxItems);
        return JsonValues.Object(
            ("Name", name), ("Service", ServiceOf(name) ?? ownService), ("Protocol", planned.Protocol),
            ("Instances", cluster.Instances.Count), ("Healthy", cluster.Instances.Count(IsInUse)),
            ("LostPeer?", FarMember.LostPeerOf(planned)),
            ("CallsPerSecond", all), ("FailuresPerSecond", failed),
            ("Failing?", isDown ? "all" : trend.Failing),
            ("Cause?", trend.Failing.Length == 0 ? "" : isDown ? TroubleCause.LocalService : CauseOf(cluster)),
            ("Mismatch?", trend.Mismatch), ("Forbidden?", trend.Forbidden), ("Closed?", isClosed),
            ("LastError?", cluster.LastError), ("LastErrorAt", cluster.LastErrorAt is { } at ? GoTime.Format(at.Wall) : null),
            ("Ejected", JsonValues.Map(ejected, static each => each.Address, static each => GoTime.Format(each.EjectedUntil!.Value))));
    }
}
