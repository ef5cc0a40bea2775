using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Tracing;

namespace Praetor.Runtime.Server;

/// <summary>Answers calls from other servers about Raft. Thread-safe.</summary>
internal sealed class ConsensusRpcHandler(string serverId, ConsensusView consensus, RaftLoop raftLoop, ISnapshotStore snapshots, ILogger log) : IRpcHandler
{
    /// <summary>The refusal of a command that this server does not know. Servers of newer releases recognize it by this text.</summary>
    public const string Undecodable = "a command that does not decode";

    private readonly SemaphoreSlim _snapshotInbound = new(1);
    private readonly ConcurrentDictionary<string, long> _heardMs = new(StringComparer.Ordinal);

    public required ServerWrites Writes { get; init; }

    public required ServerReads Reads { get; init; }

    public required ServerMembership Membership { get; init; }

    public required SessionRenewals Sessions { get; init; }

    public required BootstrapPromises Bootstrap { get; init; }

    public required RoomCalls Rooms { get; init; }

    /// <summary>Bounds the writes that followers pass on. Optional.</summary>
    public RequestBudget? Bodies { get; init; }

    public Tracer? Tracer { get; init; }

    /// <inheritdoc cref="ServerRuntime.HasHeardFrom"/>
    public bool HasHeardFrom(string serverId, TimeSpan within) => _heardMs.TryGetValue(serverId, out long heardMs) && raftLoop.NowMs - heardMs <= within.TotalMilliseconds;

    /// <inheritdoc/>
    public void Receive(Caller from, ServerMethod method, ReadOnlyMemory<byte> message)
    {
        if (method != ServerMethod.Raft)
            throw new InvalidDataException($"method {(byte)method} is no message");
        ReceivedEntries entries = raftLoop.RentEntries();
        try
        {
            RaftMessage received = RaftMessageCodec.Decode(from, serverId, message, entries);
            if (consensus.Now is { LeaderId: null } view && view.Servers.Contains(received.From))
                _heardMs[received.From] = raftLoop.NowMs;
            raftLoop.Receive(received, entries);
        }
        catch (InvalidDataException)
        {
            raftLoop.ReturnEntries(entries);
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        try
        {
            return method switch
            {
                ServerMethod.Propose => ResultCodec.Encode(await ProposeHereAsync(request).ConfigureAwait(false)),
                ServerMethod.ProposeTraced when request.Length > TraceParent.Length => ResultCodec.Encode(await ProposeTracedAsync(request).ConfigureAwait(false)),
                ServerMethod.ReadIndex when request.Length == 1 => BitConverter.GetBytes(await Reads.LeadersIndexAsync((ReadConsistency)request.Span[0]).ConfigureAwait(false)),
                ServerMethod.Configuration => (await Membership.ConfigurationHereAsync().ConfigureAwait(false)).Encode(),
                ServerMethod.RemoveServer => Encoding.UTF8.GetBytes(await Membership.RemoveHereAsync(Encoding.UTF8.GetString(request.Span)).ConfigureAwait(false) ?? ""),
                ServerMethod.RenewSession => await Sessions.AnswerAsync(request).ConfigureAwait(false),
                ServerMethod.Room => await Rooms.AnswerAsync(request, cancellation).ConfigureAwait(false),
                ServerMethod.Birth => Encoding.UTF8.GetBytes(await Bootstrap.AnswerAsync(request).ConfigureAwait(false) ?? ""),
                ServerMethod.TransferLeadership => Encoding.UTF8.GetBytes(await Membership.TransferHereAsync(Encoding.UTF8.GetString(request.Span)).ConfigureAwait(false) ?? ""),
                _ => throw new ServerErrorException((byte)ServerError.Other, $"method {(byte)method} is not known"),
            };
        }
        catch (Exception refusal) when (refusal is NotLeaderException or NoLeaderException)
        {
            throw new ServerErrorException((byte)ServerError.NotLeader, refusal.Message);
        }
        catch (OverloadedException refusal)
        {
            throw new ServerErrorException((byte)ServerError.Overloaded, refusal.Message);
        }
        catch (Exception lost) when (lost is LeadershipLostException or ServerStoppedException)
        {
            throw new ServerErrorException((byte)ServerError.LeadershipLost, lost.Message);
        }
    }

    /// <inheritdoc/>
    public async Task TakeStreamAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream reply, CancellationToken cancellation)
    {
        if (method != ServerMethod.Snapshot)
            throw new ServerErrorException((byte)ServerError.Other, $"method {(byte)method} takes no stream");
        (long leaderTerm, SnapshotMeta meta) = SnapshotHeader.Decode(header.Span);
        if (leaderTerm < consensus.Now.Term)
            throw new ServerErrorException((byte)ServerError.NotLeader, "a snapshot from a leader of an older term");
        ClusterConfiguration own = consensus.Now.Servers;
        if (own.IsForeign(from.Id, from.ClusterId))
            throw new ServerErrorException((byte)ServerError.Other, "a snapshot from a server of another cluster");
        ClusterConfiguration servers = ClusterConfiguration.Decode(meta.Configuration).After(own);
        if (!await _snapshotInbound.WaitAsync(0, cancellation).ConfigureAwait(false))
            throw new ServerErrorException((byte)ServerError.Overloaded, "a snapshot is being received already");
        try
        {
            long begun = Stopwatch.GetTimestamp();
            using ISnapshotSink sink = snapshots.Create(meta with { Configuration = servers.Encode() });
            await body.CopyToAsync(sink.Body, cancellation).ConfigureAwait(false);
            // Syncing blocks, so it must not run on a pool thread.
            await Task.Factory.StartNew(sink.Commit, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
            consensus.Meters?.Raft.ReceiveSnapshot.Record(ServerMeters.Since(begun));
        }
        finally
        {
            _snapshotInbound.Release();
        }

        RuntimeLog.SnapshotReceived(log, meta.Index, from.Id);
        raftLoop.Post(RaftEvent.SnapshotReceived(raftLoop.NowMs, meta.Index, meta.Term, servers));
    }

    private async ValueTask<CommandResult> ProposeTracedAsync(ReadOnlyMemory<byte> request)
    {
        using TraceSpan? span = Tracer?.Begin("write for follower", new TraceParent(Encoding.ASCII.GetString(request.Span[..TraceParent.Length])));
        span?.MakeCurrent();
        return await ProposeHereAsync(request[TraceParent.Length..]).ConfigureAwait(false);
    }

    private async ValueTask<CommandResult> ProposeHereAsync(ReadOnlyMemory<byte> request)
    {
        if (!consensus.IsReadyLeader)
            throw new NotLeaderException();
        using CommandBuffer command = Checked(request);
        try
        {
            using RequestBudget.Claim? claim = IsOfUpload(command) ? null : Bodies?.TakeFor(request.Length, RequestBudget.CopiesOfBody);
            return await Writes.ProposeAsync(command, WriteOrigin.Client).ConfigureAwait(false);
        }
        catch (RequestTooLargeException large)
        {
            return Writes.Refused(RequestFailure.LimitPrefix + large.Message, FailureKind.Limit);
        }
    }

    /// <summary>Large writes have limits of their own, and a refused piece would waste all earlier ones.</summary>
    private static bool IsOfUpload(CommandBuffer command) =>
        CommandTable.KindOf(command.Span) is CommandKind.UploadPiece or CommandKind.UploadCommit or CommandKind.RestorePiece;

    /// <summary>Commands from other nodes must decode before they enter the log.</summary>
    private static CommandBuffer Checked(ReadOnlyMemory<byte> request)
    {
        if (!CommandTable.IsWellFormed(request.Span))
            throw new ServerErrorException((byte)ServerError.Other, Undecodable);
        var command = new CommandBuffer(Math.Max(request.Length, 1));
        request.Span.CopyTo(command.GetSpan(request.Length));
        command.Advance(request.Length);
        return command;
    }
}
