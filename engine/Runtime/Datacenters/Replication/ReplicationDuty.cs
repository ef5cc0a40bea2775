using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Replication;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>
/// Duty of the leader in a datacenter that is not the primary: copies one table of the primary (datacenters 4.2, 4.3). It waits for a change there, compares the digests of all
/// records, and writes the differences. After a success it gets only the digests of what has changed.
/// The table stays as it is while the primary does not answer, or refuses.
/// </summary>
/// <param name="table">The table.</param>
/// <param name="server">This server.</param>
/// <param name="federation">The other datacenters.</param>
/// <param name="primary">The primary datacenter.</param>
/// <param name="token">Returns the replication token; empty without one. Secret.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class ReplicationDuty(ReplicatedTable table, IReplicaHost server, Federation federation, string primary, Func<string> token, TimeProvider time, ILogger log)
{
    /// <summary>Records that one request asks for.</summary>
    private const int FetchedTogether = 2000;

    private static readonly TimeSpan s_wait = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Longer than the pause between two rounds of another table.</summary>
    private static readonly TimeSpan s_linkPatience = TimeSpan.FromSeconds(2);

    private readonly RoundRequests _requests = new();

    // Used by one round at a time.
    private long _listId;
    private long _wholeListAt;

    /// <summary>What has become of the last rounds.</summary>
    public ReplicationStatus Status { get; } = new(table.Name, primary);

    /// <summary>Publishes the status as gauges.</summary>
    public ReplicationDuty Observe(Meter meter)
    {
        string name = table.IsOfAcl ? $"acl-{table.Name}" : table.Name;
        // Gauge leader.replication.{acl-*,config-entries,federation-state}.status: On the leader, 1 if the last round worked, otherwise 0.
        meter.CreateObservableGauge($"leader.replication.{name}.status", () => server.IsReadyLeader && Status.HasWorked ? 1 : 0);
        // Gauge leader.replication.{acl-*,config-entries,federation-state}.index: On the leader, the primary's index that it has copied.
        meter.CreateObservableGauge($"leader.replication.{name}.index", () => server.IsReadyLeader ? Status.Index : 0);
        return this;
    }

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) => new ReplicationRounds(server, federation, time, log) { Requests = _requests }
        .RunAsync(Status, () => !table.IsOfAcl || token().Length > 0, (followsSuccess, cancelled) => RoundAsync(followsSuccess ? s_wait : TimeSpan.Zero, cancelled), cancellation);

    /// <summary>On the leader: compares at once, and completes when that has succeeded or failed.</summary>
    public Task CatchUpAsync(CancellationToken cancellation) => _requests.WaitAsync(cancellation);

    /// <summary>One comparison, once the primary has changed or the wait is over.</summary>
    private async Task RoundAsync(TimeSpan wait, CancellationToken cancellation)
    {
        // Nothing vouches for a copy after a failure, an election or a restore. A whole list is due now and then, too.
        bool isWholeDue = _listId != 0 && (!Status.HasWorked || time.GetElapsedTime(_wholeListAt) >= s_wait);
        if (isWholeDue)
            _listId = 0;
        if (await ListAsync(isWholeDue ? TimeSpan.Zero : wait, cancellation).ConfigureAwait(false) is not { } there)
            return;
        StateRoot root = await server.ReadAsync(cancellation).ConfigureAwait(false);
        (IReadOnlyList<string> gone, IReadOnlyList<string> changed) = ReplicaDifference.Of(table, root, there);
        // First of all, so that a copy that breaks off is protected from a new cluster, too.
        if (root.ReplicaSources.GetValueOrDefault(table.Name) != there.ClusterId)
            await server.WriteAsync(new SetReplicaSource(table.Name, there.ClusterId).Encode(), cancellation).ConfigureAwait(false);
        List<string> errors = [.. await table.DeleteAsync(server, gone, cancellation).ConfigureAwait(false)];
        var refused = new List<ReplicaRecord>();
        long begun = time.GetTimestamp();
        foreach (string[] some in changed.Chunk(FetchedTogether))
            await CopyAsync(some, refused, begun, cancellation).ConfigureAwait(false);
        // Their names belonged to other records here. If two have exchanged names, that is still so.
        await table.ReleaseNamesAsync(server, refused, cancellation).ConfigureAwait(false);
        errors.AddRange((await table.PutAsync(server, refused, cancellation).ConfigureAwait(false)).Select(static refusal => refusal.Reason));
        if (gone.Count + changed.Count > 0)
            ReplicationLog.Copied(log, table.Name, primary, changed.Count, gone.Count);
        if (errors.Count > 0)
            throw new IOException($"failed to update local {table.Name}: {errors[0]}");
        _listId = there.Id;
        if (there.Deleted is null)
            _wholeListAt = time.GetTimestamp();
        Status.Succeeded(there.Index, Moment.Of(time));
    }

    /// <summary>Null if a request for a round has ended the wait. That round follows.</summary>
    private async Task<ReplicaList?> ListAsync(TimeSpan wait, CancellationToken cancellation)
    {
        CancellationToken requested = wait > TimeSpan.Zero ? _requests.Made : default;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, requested);
        try
        {
            return ReplicaList.Decode((await AskAsync(wait, null, either.Token).ConfigureAwait(false)).Span);
        }
        catch (OperationCanceledException) when (requested.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task CopyAsync(string[] keys, List<ReplicaRecord> refused, long begun, CancellationToken cancellation)
    {
        var missing = keys.ToHashSet(StringComparer.Ordinal);
        while (missing.Count > 0)
        {
            ReplicaRecord[] sent = ReplicaContents.Decode((await AskAsync(TimeSpan.Zero, [.. missing], cancellation).ConfigureAwait(false)).Span);
            // The rest has been deleted meanwhile.
            if (sent.Length == 0)
                break;
            if (!sent.All(record => missing.Remove(record.Key) && table.KeyOf(record.Content) == record.Key))
                throw new InvalidDataException($"the primary datacenter sent other {table.Name} than were asked for");
            await WaitForLinksAsync(sent, begun, cancellation).ConfigureAwait(false);
            refused.AddRange((await table.PutAsync(server, sent, cancellation).ConfigureAwait(false)).Select(static refusal => refusal.Record));
        }
    }

    /// <summary>A token that arrives before its policy has the wrong rights. The wait is short, because links to deleted records stay for ever.</summary>
    private async Task WaitForLinksAsync(ReplicaRecord[] records, long begun, CancellationToken cancellation)
    {
        foreach (ReplicaRecord record in records)
        {
            while (s_linkPatience - time.GetElapsedTime(begun) is { Ticks: > 0 } left && server.Root is var root && table.MissingLink(root, record.Content) is { } linked)
            {
                await server.WaitAsync(linked, linked.IndexOf(root), left, cancellation).ConfigureAwait(false);
                cancellation.ThrowIfCancellationRequested();
            }
        }
    }

    private ValueTask<ReadOnlyMemory<byte>> AskAsync(TimeSpan wait, IReadOnlyList<string>? keys, CancellationToken cancellation)
    {
        string? source = server.Root.ReplicaSources.GetValueOrDefault(table.Name);
        var request = new ReplicaRequest(table.Name, token(), Status.Index, wait, keys, source, LastListId: _listId);
        return federation.AskAsync(primary, ServerMethod.Replicate, request.Encode(), isRead: true, wait, s_timeout, cancellation);
    }
}

/// <summary>Log events of the replication between datacenters.</summary>
internal static partial class ReplicationLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "replication error (will retry if still leader): table={Table} datacenter={Datacenter} error={Error}")]
    public static partial void Failed(ILogger log, string table, string datacenter, string error);

    [LoggerMessage(Level = LogLevel.Information, Message = "replication works again: table={Table} datacenter={Datacenter}")]
    public static partial void Recovered(ILogger log, string table, string datacenter);

    [LoggerMessage(Level = LogLevel.Information, Message = "copied from the primary datacenter: table={Table} datacenter={Datacenter} changed={Changed} deleted={Deleted}")]
    public static partial void Copied(ILogger log, string table, string datacenter, int changed, int deleted);
}
