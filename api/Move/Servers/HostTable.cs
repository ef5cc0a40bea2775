using System.Collections.Concurrent;
using Praetor.Api.Config.Sources;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Move;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Api.Move.Servers;

/// <summary>Answers the reports of hosts, and keeps them while this server leads. Thread-safe.</summary>
internal sealed class HostTable(ServerRuntime server, ICallerResolver? callers, TimeProvider time)
{
    /// <summary>Without ACLs, any program can invent names.</summary>
    private const int MaxClients = 50_000;

    private static readonly TimeSpan s_freshTime = HostReport.WaitIn(null) + TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, Row> _clients = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>By id, and apart from the clients, so that none of them can confirm for a server.</summary>
    private readonly ConcurrentDictionary<string, Row> _servers = new();

    private readonly ChangeSignal _revised = new();

    /// <summary>Raised by each report.</summary>
    public ChangeSignal Reported { get; } = new();

    /// <summary>Completes when this server has another leader.</summary>
    public Task NextLeader => server.NextLeadershipChange;

    /// <summary>The revision in this server's copy.</summary>
    public long Applied => server.Root.Move?.Revision ?? 0;

    /// <summary>The highest revision that a server has stored.</summary>
    public long HighestKnown => _servers.Values.Max(static each => (long?)each.Report.Known) ?? 0;

    /// <summary>Gets the counts of a rehearsal; null unless one is being collected.</summary>
    public Action<string, byte[]>? OnCounts { get; set; }

    /// <summary>Ends the waits of hosts whenever the revision or the leader changes, until the finish.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        (long? Revision, string? Leader) before = default;
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            // After the switch, the state changes all the time.
            Task change = server.Root.Move is { IsCopy: false } ? time.Delay(TimeSpan.FromMilliseconds(100), cancellation)
                : Task.WhenAny(server.NextApplied, server.NextLeadershipChange);
            MoveState? move = server.Root.Move;
            if (before != (before = (move?.Revision, server.LeaderId)))
            {
                // Hosts come and go for weeks, and each refresh is a revision.
                foreach (KeyValuePair<string, Row> gone in _clients.Where(each => !IsFresh(each.Value)))
                    _clients.TryRemove(gone);
                _revised.Raise();
            }

            if (move?.Phase == MovePhase.Finished)
                return;
            await change.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>True if a client has reported lately.</summary>
    public bool HasClient(string node) => _clients.TryGetValue(node, out Row? row) && IsFresh(row);

    /// <summary>True if a server has reported lately.</summary>
    public bool HasServer(string id) => _servers.TryGetValue(id, out Row? row) && IsFresh(row);

    /// <summary>True if a server has a revision in its own copy.</summary>
    public bool HasCaughtUp(string id, long revision) => HasServer(id) && _servers[id].Report.Applied >= revision;

    /// <summary>Returns the objections of the hosts that have carried a revision out, or cannot store it.</summary>
    public List<Obstacle> Objections(long revision) =>
    [
        .. from row in _servers.Values.Concat(_clients.Values)
           where row.Report.Objections.Length > 0 && (row.Report.Done >= revision || row.Report.IsStuck) && IsFresh(row)
           from each in row.Report.Objections
           select new Obstacle(row.Report.Node, each.Text, each.Remedy, each.CanGiveUp) { IsOfNode = true, IsObjection = true },
    ];

    /// <summary>Returns a server that has not confirmed the revision; null if all have.</summary>
    public MoveServer? SilentServer(MoveState move) =>
        Array.Find(move.OwnServers, each => !(_servers.GetValueOrDefault(each.Id)?.Report.Done >= move.Revision));

    /// <summary>Returns a server that has not reported for a time; null if all have.</summary>
    public MoveServer? LostServer(MoveState move, TimeSpan silence) =>
        Array.Find(move.OwnServers, each => !(_servers.TryGetValue(each.Id, out Row? row) && time.GetElapsedTime(row.HeardAt) < silence));

    /// <summary>True if a client that has reported lately, or within a time, has not confirmed the revision.</summary>
    public bool HasSilentClient(MoveState move, TimeSpan? within = null)
    {
        foreach (KeyValuePair<string, Row> client in _clients)
        {
            if (client.Value.Report.Done < move.Revision && time.GetElapsedTime(client.Value.HeardAt) < (within ?? s_freshTime))
                return true;
        }

        return false;
    }

    /// <summary>Waits until all hosts have confirmed a revision, or for a time.</summary>
    public async Task WaitForAsync(MoveState move, bool withClients, TimeSpan limit)
    {
        for (long begun = time.GetTimestamp(); time.GetElapsedTime(begun) < limit;)
        {
            if (SilentServer(move) is null && !(withClients && HasSilentClient(move)))
                return;
            await time.Delay(TimeSpan.FromMilliseconds(5)).ConfigureAwait(false);
        }
    }

    /// <summary>Answers a report. A host whose token is refused still learns of the move, which has no secret but its token.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, bool isServer, CancellationToken cancellation)
    {
        HostReport report = HostReport.Decode(request.Span);
        Task revised = _revised.Next;
        MoveState? move = server.Root.Move;
        (Authorizer? rights, string refusal) = server.IsReadyLeader && report.Known > server.Root.Move?.Revision
            ? (null, $"it has the revision of an earlier move: stop the agent, and delete the file {OwnDirectory.OfMove}/revision")
            : isServer ? (Authorizer.Everything, "")
            : move is null ? (null, "")
            : await RightsAsync(report, cancellation).ConfigureAwait(false);
        bool isNoted = server.IsReadyLeader && rights is not null && Note(report, isServer);
        if ((move?.Revision ?? 0) <= report.Known && move?.Phase != MovePhase.Finished && OtherLeader() is null)
        {
            // Before the start, thousands of hosts wait here. Later, another server may know the leader, or the caller catch up.
            bool isSettled = isServer ? refusal.Length > 0 || (isNoted && !(report.Applied < report.Known)) : server.IsReadyLeader;
            TimeSpan wait = isSettled || (!server.HasPeers && !isServer) ? HostReport.WaitIn(move)
                : TimeSpan.FromMilliseconds(server.HasPeers ? 200 : 1000);
            await revised.WithinAsync(wait, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        StateRoot root = server.Root;
        bool takesOver = root.Move is { IsCopy: false } after && after.Revision > report.Known;
        return new HostOrder(isServer || root.Move is null ? root.Move : root.Move with { Token = "" }, OtherLeader())
        {
            IsNoted = isNoted,
            Refusal = refusal,
            Hosts = _clients.Count + _servers.Count,
            Checks = !takesOver || rights is null
                ? []
                : [.. root.Catalog.ChecksOfNode(report.Node).Select(each => SeedOf(each, rights))],
        }.Encode();
    }

    /// <summary>
    /// Null if a server has no leader. One that does not vote never forgets its last, so silence counts, too. The limit is generous,
    /// because an import may delay a leader.
    /// </summary>
    public static string? LeaderOf(ServerRuntime server) => server.Freshness.Silence < TimeSpan.FromSeconds(5) ? server.LeaderId : null;

    /// <summary>Returns the leader, if that is another server.</summary>
    public ServerAddress? OtherLeader() => server.Status is var status && LeaderOf(server) is { } id && id != status.ServerId
        && status.LeaderAddress.Length > 0 ? new ServerAddress(id, status.LeaderAddress) : null;

    private bool IsFresh(Row row) => time.GetElapsedTime(row.HeardAt) < s_freshTime;

    /// <summary>An agent token rarely reads services, yet its host needs the statuses of its own checks.</summary>
    private static SeededCheck SeedOf(CheckRecord check, Authorizer rights) => new(check.CheckId, check.Status,
        check.ServiceId.Length == 0 || rights.Allows(new(AclResource.Service, AclLevel.Read, check.ServiceName)) ? check.Output : "");

    private async Task<(Authorizer?, string)> RightsAsync(HostReport report, CancellationToken cancellation)
    {
        try
        {
            Core.Acl.Caller caller = await callers.CallerAsync(report.Token, cancellation).ConfigureAwait(false);
            caller.RefuseIfMissing(caller.Authorizer.Missing(new AclRight(AclResource.Node, AclLevel.Write, report.Node)));
            return (caller.Authorizer, "");
        }
        catch (PermissionDeniedException denied)
        {
            return (null, $"its agent token is refused: {denied.Message}");
        }
    }

    private bool Note(HostReport report, bool isServer)
    {
        (ConcurrentDictionary<string, Row> rows, string key) = isServer ? (_servers, report.Id) : (_clients, report.Node);
        if (report.Node.Length > 256 || report.Id.Length > 256 || (!rows.ContainsKey(key) && rows.Count >= MaxClients))
            return false;
        if (report.Counts.Length > 0)
            OnCounts?.Invoke(report.Node, report.Counts);
        // A report that was given up may arrive after the next one.
        HostReport last = rows.GetValueOrDefault(key)?.Report is { } before && before.Done > report.Done
            ? before
            : report with { Token = "", Counts = [], Objections = HostReport.Bounded(report.Objections) };
        rows[key] = new Row(last, time.GetTimestamp());
        Reported.Raise();
        return true;
    }

    private sealed record Row(HostReport Report, long HeardAt);
}
