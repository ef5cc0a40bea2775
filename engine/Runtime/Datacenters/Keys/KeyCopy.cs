using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Replication;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Datacenters.Keys;

/// <summary>Copies the keys of one rule, on the leader. Its properties are thread-safe.</summary>
/// <param name="rule">The rule.</param>
/// <param name="server">This server.</param>
/// <param name="federation">The other datacenters.</param>
/// <param name="token">Returns the replication token; empty without one. Secret.</param>
/// <param name="time">Clock.</param>
public sealed class KeyCopy(KeyRule rule, ServerRuntime server, Federation federation, Func<string> token, TimeProvider time)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly Moment _started = Moment.Of(time);
    private volatile bool _isCurrent;

    /// <summary>What is copied.</summary>
    public KeyRule Rule => rule;

    /// <summary>What has become of the last passes.</summary>
    public ReplicationStatus Status { get; } = new($"kv:{rule.Destination}", rule.Source);

    /// <summary>Index of the source up to which all changes are here; 0 before the first pass has ended.</summary>
    public long Index => KeyReplica.Of(server.Root, rule)?.Position.Index ?? 0;

    /// <summary>True if the last answer of the source left nothing to copy.</summary>
    public bool IsCurrent => _isCurrent && Status.HasWorked;

    /// <summary>Zero while the copy is current; otherwise the time since the last complete pass, or since this leader began.</summary>
    public TimeSpan Lag => IsCurrent ? TimeSpan.Zero : Moment.Of(time) - (Status.Success ?? _started);

    /// <summary>Waits for a change in the source, and copies pieces until the end of the prefix.</summary>
    internal async Task PassAsync(CancellationToken cancellation)
    {
        while (KeyReplica.Of(await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false), rule) is { } replica)
        {
            KeyPosition before = replica.Position;
            var request = new KeyRequest(rule.Prefix, token(), before, MayWait: IsCurrent && !before.IsInPass);
            ReadOnlyMemory<byte> answer = await AskAsync(request, cancellation).ConfigureAwait(false);
            _isCurrent &= !answer.IsEmpty;
            await using KeyStream? stream = answer.IsEmpty ? new KeyStream(federation, rule.Source, request, cancellation) : null;
            KeyPiece piece = Decode(stream is null ? answer : await stream.ReadPieceAsync().ConfigureAwait(false), before);
            if (Danger(before, piece) is { } danger && server.Root.Kv.Scan(replica.Destination).GetEnumerator().MoveNext())
                throw new IOException(danger);
            bool isWritten = piece.Position.IsSame(before)
                || await WriteAsync(new CopyKeys(rule, before, piece), stream, cancellation).ConfigureAwait(false);
            _isCurrent = isWritten && !before.IsInPass && !piece.Position.IsInPass;
            if (isWritten && !piece.Position.IsInPass)
            {
                Status.Succeeded(piece.Position.PassIndex, Moment.Of(time));
                return;
            }
        }
    }

    /// <summary>Why a piece must not replace local keys, which may be the last copy; or null.</summary>
    private string? Danger(KeyPosition before, KeyPiece piece)
    {
        if (before.ClusterId.Length == 0)
            return piece.Ranges is [{ Value: null, Until: [] }] ? $"datacenter {rule.Source} has no keys under {GoQuote.Quote(rule.Prefix)}, so the local ones are kept until it has one" : null;
        return before.ClusterId != piece.Position.ClusterId && piece.Position.Restore.Length == 0
            ? $"datacenter {rule.Source} is a new cluster, so the copied keys are kept. Restore a snapshot there. To give them up, reload without this rule, and then with it"
            : null;
    }

    /// <summary>Writes a piece. False if the source must be asked again.</summary>
    /// <exception cref="IOException">Memory is short. A later round tries again.</exception>
    internal async Task<bool> WriteAsync(CopyKeys copy, KeyStream? stream, CancellationToken cancellation)
    {
        CommandResult result = stream is null
            ? await server.ProposeAsync(copy.Encode(), cancellation).ConfigureAwait(false)
            : await server.ProposeWithValueAsync(copy.Encode(), stream.Rest, UploadLimits.MaxValueBytes, cancellation)
                .ConfigureAwait(false);
        if (result.Kind != FailureKind.Limit)
            return result.IsApplied;
        _isCurrent = false;
        if (!await LargeRemovals.ShrinkCopyAsync(server, copy, cancellation).ConfigureAwait(false))
            throw new IOException(result.Refusal);
        return false;
    }

    private ValueTask<ReadOnlyMemory<byte>> AskAsync(KeyRequest request, CancellationToken cancellation)
    {
        // The wait counts as a part of the time-out, so that a source that is gone is reported after the hold time.
        TimeSpan timeout = request.MayWait ? s_timeout + KeyRequest.Wait : s_timeout;
        return federation.AskAsync(rule.Source, ServerMethod.CopyKeys, request.Encode(), isRead: true, TimeSpan.Zero, timeout, cancellation);
    }

    private static KeyPiece Decode(ReadOnlyMemory<byte> answer, KeyPosition before)
    {
        if (answer.Length > CommandEncoding.MaxBytes)
            throw new InvalidDataException("the source sent a piece that is longer than a log entry");
        var reader = new FieldReader(answer.Span);
        KeyPiece piece = KeyPiece.Read(ref reader);
        return piece.Position.IsInPass && piece.Position.IsSame(before) ? throw new InvalidDataException("the source sent a piece that makes no progress") : piece;
    }
}
