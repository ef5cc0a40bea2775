using System.Buffers;
using System.Diagnostics;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State.Sessions;
using Praetor.Runtime.Sessions;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Server;

/// <summary>Renews sessions. Only the leader measures their TTL. Thread-safe.</summary>
internal sealed class SessionRenewals
{
    private readonly ConsensusView _consensus;
    private readonly LeaderClient _leader;
    private readonly ServerReads _reads;
    private readonly SessionTimers _timers;
    private readonly RequestCoalescer<string, SessionRecord?[]> _askLeader;

    public SessionRenewals(ConsensusView consensus, LeaderClient leader, ServerReads reads, SessionTimers timers)
    {
        _consensus = consensus;
        _leader = leader;
        _reads = reads;
        _timers = timers;
        _askLeader = new RequestCoalescer<string, SessionRecord?[]>(AskLeaderAsync);
    }

    /// <inheritdoc cref="ServerRuntime.RenewSessionAsync"/>
    public async Task<SessionRecord?> RenewAsync(string id, CancellationToken cancellation)
    {
        // The renewals of many clients share one call, and very long ids would make it too long for all.
        if (id.Length > SessionRecord.MaxIdChars)
            return null;
        long begun = Stopwatch.GetTimestamp();
        SessionRecord? session = await _leader.AskAsync(() => RenewHereAsync(id), _ => RenewThereAsync(id, cancellation), cancellation).ConfigureAwait(false);
        _consensus.Meters?.SessionRenew.Record(ServerMeters.Since(begun));
        return session;
    }

    /// <summary>Answers another server with the sessions that were renewed.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request)
    {
        string[] ids = ReadIds(request.Span);
        var encoded = new ArrayBufferWriter<byte>(ids.Length * 128);
        foreach (string id in ids)
        {
            SessionRecord? session = await RenewHereAsync(id).ConfigureAwait(false);
            var writer = new FieldWriter(encoded);
            writer.Bool(session is not null);
            session?.Write(writer);
        }

        return encoded.WrittenMemory;
    }

    /// <summary>
    /// Renews a session on this server, after confirming its leadership: another leader may already have ended the session.
    /// </summary>
    private async Task<SessionRecord?> RenewHereAsync(string id)
    {
        // The client may have seen the session on a server that applied it earlier.
        long index = await _reads.LeadersIndexAsync(ReadConsistency.Default).ConfigureAwait(false);
        if (!await _consensus.WaitForCommittedAsync(index, _consensus.Hold(), CancellationToken.None).ConfigureAwait(false))
            throw new NotLeaderException();
        if (_consensus.IsSetAside)
            throw new NotLeaderException();
        return _consensus.Root.Sessions.Find(id) is { } session && _timers.Renew(session) ? session : null;
    }

    private async Task<SessionRecord?> RenewThereAsync(string id, CancellationToken cancellation)
    {
        SessionRecord?[] renewed = await _askLeader.AskAsync(id, out int place).WaitAsync(cancellation).ConfigureAwait(false);
        return renewed[place];
    }

    private async Task<SessionRecord?[]> AskLeaderAsync(IReadOnlyList<string> ids)
    {
        // The leader may be gone since these renewals began to wait. Their callers retry within their hold time.
        ServerAddress leader = _leader.Elsewhere ?? throw new NotLeaderException();
        var request = new ArrayBufferWriter<byte>(ids.Count * 40);
        new FieldWriter(request).TextList(ids);
        ReadOnlyMemory<byte> answer = await _leader.CallForAllAsync(leader, ServerMethod.RenewSession, request.WrittenMemory).ConfigureAwait(false);
        return DecodeRenewed(answer.Span, ids.Count);
    }

    private static string[] ReadIds(ReadOnlySpan<byte> request)
    {
        var reader = new FieldReader(request);
        string[] ids = reader.TextList() ?? [];
        reader.End();
        return ids;
    }

    private static SessionRecord?[] DecodeRenewed(ReadOnlySpan<byte> answer, int count)
    {
        var reader = new FieldReader(answer);
        var renewed = new SessionRecord?[count];
        for (int i = 0; i < count; i++)
            renewed[i] = reader.Bool() ? SessionRecord.Read(ref reader) : null;
        return renewed;
    }
}
