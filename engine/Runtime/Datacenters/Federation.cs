using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Views;

namespace Praetor.Runtime.Datacenters;

/// <summary>A server's view of the WAN pool. All functions return at once.</summary>
/// <param name="Members">All members; the same list until one changes.</param>
/// <param name="RoundTrips">Estimated round-trip times in seconds, by member name. Members without a coordinate are missing.</param>
public sealed record WanView(Func<IReadOnlyList<Member>> Members, Func<IReadOnlyDictionary<string, double>> RoundTrips);

/// <summary>
/// The datacenters whose servers are members of the WAN pool. Sends requests to the nearest living server of another datacenter, and to the
/// next one if it fails (datacenters 1.4, 2). Thread-safe.
/// </summary>
/// <param name="own">The datacenter of this server.</param>
/// <param name="wan">The WAN pool.</param>
/// <param name="calls">Sends the requests.</param>
/// <param name="holdTime">How long a request is repeated while no server answers it (rpc_hold_timeout).</param>
/// <param name="seed">Seed for the order of servers that are equally near.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
/// <param name="meter">Counts the requests by datacenter. Optional.</param>
public sealed class Federation(string own, WanView wan, IRpcClient calls, TimeSpan holdTime, int seed, TimeProvider time, ILogger log, Meter? meter = null)
{
    private readonly DutyState _forwarding = DutyState.Lapsing("other datacenter");

    // Counter [datacenter]: Requests sent to another datacenter.
    private readonly Counter<long>? _crossed = meter?.CreateCounter<long>("rpc.cross-dc");
    private readonly ConcurrentDictionary<string, Remote> _remotes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, SilenceProbes> _probes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _seen = new(StringComparer.Ordinal);
    private readonly LogPace _pace = new(kinds: 2);
    private readonly ChangeSignal _joined = new();
    private readonly TaskCompletionSource _firstOther = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<string, int> _streams = new(StringComparer.Ordinal);

    /// <summary>Streams to one datacenter at a time; 0 for no limit. Each takes a connection, and the server there must have one left for all other requests.</summary>
    public int MaxStreams { get; init; }

    /// <summary>Called once for the router of each datacenter that is used. Optional.</summary>
    public Action<ServerRouter>? OnRouter { get; init; }

    /// <summary>Finds a silent datacenter before the WAN pool has failed all its servers. Optional.</summary>
    public WanProbing? Probing { get; init; }

    /// <summary>Completes when a server joins the WAN pool, or returns to it: a failed request is worth another try.</summary>
    public Task NextJoin => _joined.Next;

    /// <summary>Completes when the first server of another datacenter appears in the WAN pool.</summary>
    internal Task FirstOther => _firstOther.Task;

    /// <summary>True if another datacenter has this name and at least one server that has not left.</summary>
    public bool Knows(string datacenter) => Find(datacenter) is not null;

    /// <summary>True if the WAN pool has a living server of another datacenter.</summary>
    public bool IsAlive(string datacenter) => Find(datacenter) is { IsAlive: true };

    /// <summary>True if it has one, and the datacenter is not silent.</summary>
    public bool IsHeard(string datacenter) => Find(datacenter) is { IsAlive: true, Probes: not { IsSilent: true } };

    /// <summary>True if the WAN pool has had a server of a datacenter since the start, even one that has left.</summary>
    public bool HasSeen(string datacenter) => _seen.ContainsKey(datacenter);

    /// <summary>True if a living server of another datacenter belongs to this cluster.</summary>
    public bool IsCluster(string datacenter, string clusterId) => Find(datacenter)?.Servers.All.Any(server => server.Status == MemberStatus.Alive && server.ClusterId == clusterId) == true;

    /// <summary>All datacenters: the local one, then the others by round-trip time. That of a datacenter is the upper median of its servers.</summary>
    public IReadOnlyList<string> ByDistance()
    {
        IReadOnlyDictionary<string, double> roundTrips = wan.RoundTrips();
        return [own, .. wan.Members().Where(static member => member.Status is not (MemberStatus.Left or MemberStatus.None))
            .GroupBy(static member => member.Tags.GetValueOrDefault("dc", "")).Where(servers => servers.Key.Length > 0 && servers.Key != own)
            .OrderBy(servers => MedianOf([.. servers.Select(server => roundTrips.GetValueOrDefault(server.Name, double.PositiveInfinity)).Order()]))
            .ThenBy(static servers => servers.Key, StringComparer.Ordinal).Select(static servers => servers.Key)];
    }

    /// <summary>Sends a request to a server of another datacenter; see <see cref="ServerRouter.AskAsync"/>.</summary>
    /// <exception cref="IOException">No server of the datacenter is known, none is alive, or none answers.</exception>
    public ValueTask<ReadOnlyMemory<byte>> AskAsync(
        string datacenter, ServerMethod method, ReadOnlyMemory<byte> request, bool isRead, TimeSpan wait, TimeSpan timeout,
        CancellationToken cancellation)
    {
        Remote remote = Living(datacenter);
        ValueTask<ReadOnlyMemory<byte>> asked = remote.Router.AskAsync(method, request, isRead, wait, timeout, cancellation);
        return remote.Probes is { } probes ? OutcomeAsync(asked, isRead, probes) : asked;
    }

    /// <summary>Sends a request with streams to a server of another datacenter; see <see cref="ServerRouter.StreamAsync"/>.</summary>
    /// <exception cref="IOException">As for <see cref="AskAsync"/>.</exception>
    public async Task StreamAsync(string datacenter, ServerMethod method, ReadOnlyMemory<byte> request, Stream body, Stream reply, CancellationToken cancellation)
    {
        ServerRouter router = Living(datacenter).Router;
        try
        {
            if (_streams.AddOrUpdate(datacenter, 1, static (_, open) => open + 1) > MaxStreams && MaxStreams > 0)
                throw new IOException($"this server has {MaxStreams} streams to datacenter {datacenter}; for more, raise limits.rpc_max_conns_per_client in both");
            await router.StreamAsync(method, request, body, reply, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _streams.AddOrUpdate(datacenter, 0, static (_, open) => open - 1);
        }
    }

    /// <summary>Returns the way to the views of another datacenter; null if it is unknown, or has no living server.</summary>
    public IViewServers? ViewsOf(string datacenter) => Find(datacenter) is { IsAlive: true } remote ? remote.Router : null;

    /// <summary>Handles a change of a member of the WAN pool.</summary>
    public void OnMember(MemberChange change)
    {
        string datacenter = change.Member.Tags.GetValueOrDefault("dc", "");
        _seen.TryAdd(datacenter, true);
        if (datacenter != own)
            _firstOther.TrySetResult();
        if (_remotes.TryGetValue(datacenter, out Remote? remote))
            remote.Router.OnMember(change);
        if (change.Kind == MemberChangeKind.Joined)
            _joined.Raise();
    }

    /// <summary>
    /// Handles a suspicion in the WAN pool. So a server finds a silent datacenter also without calls to it, and an agent that moves to
    /// this server does not wait anew.
    /// </summary>
    public void OnSuspect(Member server)
    {
        if (server.Tags.GetValueOrDefault("dc") is { Length: > 0 } datacenter && datacenter != own)
            ProbesOf(datacenter)?.OnFailure();
    }

    /// <summary>Logs a failed try of a failover, whose client sees only an empty result (datacenters 3).</summary>
    internal void ReportFailedQuery(string service, string datacenter, string error)
    {
        if (_pace.MayWrite(1, (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
            DatacenterLog.QueryFailed(log, service, datacenter, error + LogPace.More(leftOut));
    }

    private static double MedianOf(double[] sorted) => sorted[sorted.Length / 2];

    /// <summary>
    /// A silent datacenter is still asked, so silence fails no request: it only names the cause of a read that has failed anyway. The
    /// failure of a write keeps its text, which says that it may have been applied.
    /// </summary>
    private static async ValueTask<ReadOnlyMemory<byte>> OutcomeAsync(
        ValueTask<ReadOnlyMemory<byte>> asked, bool isRead, SilenceProbes probes)
    {
        try
        {
            ReadOnlyMemory<byte> answer = await asked.ConfigureAwait(false);
            probes.OnAnswer();
            return answer;
        }
        catch (IOException refused) when (refused.InnerException is ServerErrorException)
        {
            probes.OnAnswer();
            throw;
        }
        catch (IOException lost) when (isRead && probes.IsSilent)
        {
            throw new IOException(RequestFailure.NoLivingServer, lost);
        }
    }

    private Remote Living(string datacenter)
    {
        Remote remote = Find(datacenter) ?? throw new IOException(RequestFailure.NoPath);
        _crossed?.Add(1, KeyValuePair.Create<string, object?>("datacenter", datacenter));
        if (remote.IsAlive)
            return remote;
        if (_pace.MayWrite(0, (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
        {
            DatacenterLog.Unreachable(log, datacenter, LogPace.More(leftOut));
            _forwarding.Set($"requests for {datacenter} fail, because none of its servers is alive");
        }

        throw new IOException(RequestFailure.NoLivingServer);
    }

    /// <summary>Only names in the pool are kept, so that requests with invented ones cannot fill the memory.</summary>
    private Remote? Find(string datacenter)
    {
        if (_remotes.TryGetValue(datacenter, out Remote? known))
            return known.Servers.All.Count > 0 ? known : null;
        if (datacenter.Length == 0 || datacenter == own)
            return null;
        var servers = new ServerDirectory(wan.Members, datacenter);
        if (servers.All.Count == 0)
            return null;
        SilenceProbes? probes = ProbesOf(datacenter);
        var router = new ServerRouter(servers, calls, holdTime, seed, time)
        {
            RoundTrips = wan.RoundTrips,
            Log = log,
            OnFailure = probes is null ? null : probes.OnFailure,
        };
        if (_remotes.TryAdd(datacenter, new Remote(servers, router, probes)))
            OnRouter?.Invoke(router);
        return _remotes[datacenter];
    }

    private SilenceProbes? ProbesOf(string datacenter)
    {
        if (Probing is null)
            return null;
        if (!_probes.ContainsKey(datacenter) && _probes.TryAdd(datacenter, new SilenceProbes(datacenter, Probing, time)))
            _probes[datacenter].Start();
        return _probes[datacenter];
    }

    private sealed record Remote(ServerDirectory Servers, ServerRouter Router, SilenceProbes? Probes)
    {
        public bool IsAlive => Servers.All.Any(static server => server.Status == MemberStatus.Alive);
    }
}
