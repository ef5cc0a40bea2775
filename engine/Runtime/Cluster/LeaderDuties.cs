using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Gossip;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Sync;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Updates the Raft configuration when members join or leave. Called only on a leader. Returns true when everything is done.
/// </summary>
public interface IServerSetDuties
{
    /// <summary>Adds an alive server, or updates its address.</summary>
    ValueTask<bool> EnsureAsync(Member member, CancellationToken cancellation);

    /// <summary>Removes a server that has left permanently.</summary>
    ValueTask<bool> RemoveAsync(Member member, CancellationToken cancellation);
}

/// <summary>Dependencies of <see cref="LeaderDuties"/>.</summary>
public sealed record LeaderDutyDependencies
{
    /// <summary>The catalog of this server. Reads wait until there is a leader.</summary>
    public required ICatalogAccess Catalog { get; init; }

    /// <summary>Returns the current LAN members.</summary>
    public required Func<IReadOnlyList<Member>> Members { get; init; }

    /// <summary>The term in which this server leads; otherwise null.</summary>
    public required Func<long?> Term { get; init; }

    /// <summary>Name of this node. A leader does not deregister itself.</summary>
    public string Self { get; init; } = "";

    /// <summary>Names of the nodes with a health check from gossip in the catalog.</summary>
    public Func<IEnumerable<string>> Registered { get; init; } = static () => [];

    /// <summary>True if other members report that a member has left which this server never saw.</summary>
    public Func<string, bool> HasLeft { get; init; } = static _ => false;

    /// <summary>Returns false while this server's gossip is broken, so that no member may be marked as failed or gone.</summary>
    public Func<CancellationToken, ValueTask<bool>> TrustsGossip { get; init; } = static _ => new(true);

    /// <summary>Updates the Raft configuration. Null if it is fixed.</summary>
    public IServerSetDuties? Servers { get; init; }

    /// <summary>Tells which members are servers. Null if all claims count.</summary>
    public VerifiedServers? Verified { get; init; }

    /// <summary>Called before each pass, because members may have changed. Optional.</summary>
    public Action? MembersChanged { get; init; }

    /// <summary>Records the duration of each pass and each member. Optional.</summary>
    public Meter? Meter { get; init; }

    /// <summary>Takes the failures of duties in place of the process. Optional.</summary>
    public Action<DutyFailure>? Failures { get; init; }
}

/// <summary>
/// Keeps the catalog in line with the LAN pool while this server leads (http-agent 4.3, gossip-raft 4). Registers alive members, marks
/// failed ones critical, and deregisters those that left or were reaped. A change of a member starts a pass over the changed members
/// and the servers. A full pass runs every 60 s. Writes only differences. Thread-safe.
/// </summary>
public sealed class LeaderDuties : IAsyncDisposable
{
    private const string Duty = "leader duties";

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// A node without a member is deregistered only after this time. A leader that has just started may not have found its pool yet, and
    /// must not empty the catalog.
    /// </summary>
    private static readonly TimeSpan s_missingTime = TimeSpan.FromSeconds(90);

    /// <summary>Pause between two checks while a node has no member.</summary>
    private static readonly TimeSpan s_missingPause = TimeSpan.FromSeconds(5);

    /// <summary>A refusal recurs with each pass. One that follows a rename ends within the first two.</summary>
    private readonly DutyState _registering = new("member registration") { Patience = 2 * s_period, Lapse = 1.25 * s_period };

    private readonly LeaderDutyDependencies _parts;
    private readonly Histogram<double>? _passes;
    private readonly Histogram<double>? _memberPasses;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Duties _duties;
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly ConcurrentQueue<Member> _departed = new();
    private readonly Dictionary<string, long> _missingSince = new(StringComparer.Ordinal);

    // The members that passes have handled since the last full one began. Members are immutable, so the same object means no change.
    private readonly Dictionary<string, Member> _handled = new(StringComparer.Ordinal);
    private readonly ITimer _timer;
    private readonly ITimer _retry;
    private long? _passTerm;
    private int _isFullPassDue;

    /// <summary>Creates the duties of one server.</summary>
    public LeaderDuties(LeaderDutyDependencies parts, TimeProvider time, ILogger logger)
    {
        _duties = new Duties(time, parts.Failures);
        _parts = parts;
        // Timer: One pass in which the leader brings the catalog in line with the gossip pool.
        _passes = parts.Meter?.CreateHistogram<double>("leader.reconcile", "ms");
        // Timer: Bringing the catalog in line with one member.
        _memberPasses = parts.Meter?.CreateHistogram<double>("leader.reconcileMember", "ms");
        _time = time;
        _logger = logger;
        parts.Verified?.Proven = () => _wake.Writer.TryWrite(true);
        _timer = _duties.Timer(Duty, Trigger);
        _retry = _duties.Timer(Duty, Trigger);
    }

    /// <summary>The members of a pass count only in its term. They may have changed long before this server leads again.</summary>
    private bool IsPassOutdated => _parts.Term() != _passTerm;

    /// <summary>Starts the duties. Call <see cref="Trigger"/> when leadership is gained.</summary>
    public void Start()
    {
        Trigger();
        _timer.Change(s_period, s_period);
        _duties.Loop(Duty, _ => RunAsync());
    }

    /// <summary>Starts a full pass at once, because this server has become leader.</summary>
    public void Trigger()
    {
        Volatile.Write(ref _isFullPassDue, 1);
        _wake.Writer.TryWrite(true);
    }

    /// <summary>Starts a pass at once, because a member has changed.</summary>
    public void OnMember(MemberChange change)
    {
        // A reaped member is no longer in the member list, so remember it here. Other servers than the leader would only collect them.
        if (change.Kind == MemberChangeKind.Reaped && _parts.Term() is not null)
            _departed.Enqueue(change.Member);
        _wake.Writer.TryWrite(true);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _duties.DisposeAsync();

    private async Task RunAsync()
    {
        var pace = new LoopPace(_time, _duties.Stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            await _wake.Reader.ReadAsync(_duties.Stopping).ConfigureAwait(false);
            long? term = _parts.Term();
            bool isFull = Interlocked.Exchange(ref _isFullPassDue, 0) == 1 || term != _passTerm;
            _passTerm = term;
            if (isFull)
                _handled.Clear();
            if (_passTerm is null)
            {
                _departed.Clear();
                _missingSince.Clear();
                continue;
            }

            _parts.MembersChanged?.Invoke();
            long begun = Stopwatch.GetTimestamp();
            ILookup<string, Member> members = _parts.Members().ToLookup(static member => member.Name, StringComparer.OrdinalIgnoreCase);
            bool isDone = await ReconcileChangedAsync(members).ConfigureAwait(false);
            if (isFull)
                await ForgetMissingAsync(members).ConfigureAwait(false);
            _passes?.Record(Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
            if (!isDone || IsPassOutdated)
                _retry.Change(s_retryPause, Timeout.InfiniteTimeSpan);
            else if (isFull && _missingSince.Count > 0)
                _retry.Change(s_missingPause, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Compares the whole list, because the pool drops notices of changes when its listener is slow.</summary>
    private async Task<bool> ReconcileChangedAsync(ILookup<string, Member> members)
    {
        bool isDone = true;
        while (_departed.TryDequeue(out Member? gone))
        {
            _handled.Remove(gone.Name);
            isDone &= await ReconcileTimedAsync(gone with { Status = MemberStatus.Left }, members).ConfigureAwait(false);
        }

        foreach (Member member in members.SelectMany(static namesakes => namesakes))
        {
            if (ReferenceEquals(_handled.GetValueOrDefault(member.Name), member))
                continue;
            // What a server needs also depends on the other servers, so each pass handles them all. The same goes for namesakes.
            if (member.Tags.GetValueOrDefault("role") != "consul" && members[member.Name].Count() == 1)
                _handled[member.Name] = member;
            isDone &= await ReconcileTimedAsync(member, members).ConfigureAwait(false);
        }

        return isDone;
    }

    private async Task<bool> ReconcileTimedAsync(Member member, ILookup<string, Member> members)
    {
        long begun = Stopwatch.GetTimestamp();
        bool isDone = await ReconcileAsync(member, members).ConfigureAwait(false);
        _memberPasses?.Record(Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
        return isDone;
    }

    /// <summary>Updates the catalog and the Raft configuration for a member. Returns false if it should be retried soon.</summary>
    private async Task<bool> ReconcileAsync(Member member, ILookup<string, Member> members)
    {
        if (IsPassOutdated)
            return true;
        try
        {
            NodeReading held = await _parts.Catalog.ReadNodeAsync(member.Name, 0, TimeSpan.Zero, token: "", _duties.Stopping)
                .ConfigureAwait(false);
            if (IsPassOutdated)
                return true;
            // A member that does not decide about the node still has its place in the Raft configuration, which goes by ids.
            bool decides = MemberReconciliation.Decides(member, members[member.Name], held.View);
            NodeView? node = decides ? held.View : null;
            if (WouldMark(member, node) && (!await _parts.TrustsGossip(_duties.Stopping).ConfigureAwait(false) || IsPassOutdated))
            {
                _handled.Remove(member.Name);
                return false;
            }

            return member.Status switch
            {
                MemberStatus.Alive when !await AdmitAsync(member, node).ConfigureAwait(false) => true,
                MemberStatus.Alive => (!decides || await TakeInAsync(member, node).ConfigureAwait(false))
                    && (_parts.Servers is null || await _parts.Servers.EnsureAsync(member, _duties.Stopping).ConfigureAwait(false)),
                MemberStatus.Failed => await RegisterAsync(member, MemberReconciliation.Failed(member, node), AgentLog.MemberFailed)
                    .ConfigureAwait(false),
                MemberStatus.Left when member.Name != _parts.Self => await TakeOutAsync(member, node, members).ConfigureAwait(false),
                _ => true,
            };
        }
        catch (Exception failure) when (!_duties.Stopping.IsCancellationRequested)
        {
            _duties.Report(Duty, failure, DutyOutcome.Handled);
            AgentLog.ReconcileFailed(_logger, FailedWrite.LevelOf(failure), member.Name, failure.Message);
            return false;
        }
    }

    /// <summary>True if the catalog would lose a node or its health. A member that has left may only have been reaped here.</summary>
    private static bool WouldMark(Member member, NodeView? held) => member.Status switch
    {
        MemberStatus.Failed => MemberReconciliation.Failed(member, held) is not null,
        MemberStatus.Left => held is not null,
        _ => false,
    };

    /// <summary>False for an unverified server. A client agent that has taken a server's name does not inherit its service.</summary>
    private async Task<bool> AdmitAsync(Member member, NodeView? held)
    {
        if (_parts.Verified is not { IsEnabled: true } servers)
            return true;
        if (member.Tags.GetValueOrDefault("role") == "consul")
            return servers.IsVerified(member);
        if (held is null || !held.Services.Any(static service => service.Id == ServiceRecord.OfServers))
            return true;
        var request = new DeregisterRequest(member.Name, ServiceRecord.OfServers, "");
        if (await _parts.Catalog.DeregisterAsync(request, "", _duties.Stopping).ConfigureAwait(false) is not { } refusal)
            return true;
        Refused(member, refusal.Text);
        return false;
    }

    private async Task<bool> TakeInAsync(Member member, NodeView? held)
    {
        await RegisterAsync(member, MemberReconciliation.Replaced(member, held), AgentLog.MemberReplaced).ConfigureAwait(false);
        await RegisterAsync(member, MemberReconciliation.Alive(member, held), AgentLog.MemberAlive).ConfigureAwait(false);
        foreach (RegisterRequest request in MemberReconciliation.Respelled(member, held))
            await RegisterAsync(member, request, tell: null).ConfigureAwait(false);
        return true;
    }

    private async Task<bool> RegisterAsync(Member member, RegisterRequest? request, Action<ILogger, string>? tell)
    {
        if (request is null)
            return true;
        if (await _parts.Catalog.RegisterAsync(request, "", _duties.Stopping).ConfigureAwait(false) is { } refusal)
            Refused(member, refusal.Text);
        else
            tell?.Invoke(_logger, member.Name);
        return true;
    }

    private async Task<bool> TakeOutAsync(Member member, NodeView? held, ILookup<string, Member> members)
    {
        bool isRenamedServer = member.Tags.GetValueOrDefault("role") == "consul" && members.SelectMany(static namesakes => namesakes)
            .Any(other => other.Tags.GetValueOrDefault("role") == "consul" && FormerNames.IsRenamed(member, other));
        // A false report may have marked the server as left. While it belongs to the configuration, it keeps its registrations.
        if (_parts.Servers is { } servers && !isRenamedServer && !await servers.RemoveAsync(member, _duties.Stopping).ConfigureAwait(false))
            return false;
        if (held is null)
            return true;
        var removal = new DeregisterRequest(member.Name, "", "");
        if (await _parts.Catalog.DeregisterAsync(removal, "", _duties.Stopping).ConfigureAwait(false) is { } refusal)
            Refused(member, refusal.Text);
        else
            AgentLog.MemberLeft(_logger, member.Name);
        return true;
    }

    /// <summary>The next pass tries again, since the change of another member may end the refusal.</summary>
    private void Refused(Member member, string refusal)
    {
        _handled.Remove(member.Name);
        AgentLog.ReconcileFailed(_logger, LogLevel.Error, member.Name, refusal);
        _registering.Set("the catalog refuses the node of a member; the log names it");
    }

    /// <summary>Deregisters nodes that gossip once monitored and that are no longer in the member list.</summary>
    private async Task ForgetMissingAsync(ILookup<string, Member> members)
    {
        var missing = _parts.Registered().Where(name => !members.Contains(name)).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (string found in _missingSince.Keys.Where(name => !missing.Contains(name)).ToList())
            _missingSince.Remove(found);
        foreach (string name in missing)
        {
            if (!_missingSince.TryGetValue(name, out long since))
                _missingSince[name] = since = _time.GetTimestamp();
            if (_parts.HasLeft(name) || _time.GetElapsedTime(since) >= s_missingTime)
                await ReconcileAsync(new Member { Name = name, Addr = "", Status = MemberStatus.Left }, members).ConfigureAwait(false);
        }
    }
}
