using System.Buffers;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;

namespace Praetor.Runtime.Consensus;

/// <summary>Sends Raft messages and snapshots over <see cref="IRpcClient"/>.</summary>
internal sealed class RaftLinks(IRpcClient calls, ISnapshotStore snapshots, Func<string, ServerAddress> addressOf, Action<string, long, bool> onSnapshotSent,
    Action<string, Exception> onSnapshotFailed, CancellationToken stopping) : IRaftLinks
{
    private readonly ArrayBufferWriter<byte> _head = new(1024);
    private readonly List<ReadOnlyMemory<byte>> _payloads = [];
    private readonly HashSet<string> _sendingTo = [];

    /// <summary>Called with the server's id and the duration in milliseconds after each delivered snapshot.</summary>
    public Action<string, double>? OnSent { get; init; }

    /// <inheritdoc/>
    public void Send(in RaftMessage message, ReadOnlySpan<LogEntry> entries)
    {
        _head.ResetWrittenCount();
        RaftMessageCodec.EncodeHead(_head, message, entries);
        foreach (ref readonly LogEntry entry in entries)
            _payloads.Add(entry.Payload);
        // A heartbeat that matches every log needs no order.
        if (message is { Kind: RaftMessageKind.Append, Index: 0, Count: 0 })
            calls.SendAhead(addressOf(message.To), ServerMethod.Raft, _head.WrittenSpan);
        else
            calls.Send(addressOf(message.To), ServerMethod.Raft, _head.WrittenSpan, CollectionsMarshal.AsSpan(_payloads));
        _payloads.Clear();
    }

    /// <inheritdoc/>
    public void SendSnapshot(string serverId, long term)
    {
        lock (_sendingTo)
        {
            // A snapshot to this server is already on its way and will report its end.
            if (!_sendingTo.Add(serverId))
                return;
        }

        Duties.OfProcess.Track("snapshot transfer", SendLatestAsync(serverId, term));
    }

    private async Task SendLatestAsync(string serverId, long term)
    {
        await Task.Yield();
        long index = 0;
        bool isOk = false;
        try
        {
            using ISnapshotSource? source = snapshots.OpenLatest();
            if (source is not null)
            {
                index = source.Meta.Index;
                long begun = Stopwatch.GetTimestamp();
                await calls.SendStreamAsync(addressOf(serverId), ServerMethod.Snapshot, SnapshotHeader.Encode(term, source.Meta), source.Body, reply: null, stopping).ConfigureAwait(false);
                isOk = true;
                OnSent?.Invoke(serverId, Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
            }
        }
#pragma warning disable CA1031 // Whatever the cause, Raft must learn that the snapshot did not arrive.
        catch (Exception cause)
#pragma warning restore CA1031
        {
            onSnapshotFailed(serverId, cause);
        }
        finally
        {
            lock (_sendingTo)
                _sendingTo.Remove(serverId);
            onSnapshotSent(serverId, index, isOk);
        }
    }
}

/// <summary>Header of a snapshot that is sent to another server.</summary>
internal static class SnapshotHeader
{
    private const byte Version = 1;

    public static byte[] Encode(long leaderTerm, SnapshotMeta meta)
    {
        using var buffer = new CommandBuffer();
        var writer = new FieldWriter(buffer);
        writer.Byte(Version);
        writer.UInt((ulong)leaderTerm);
        writer.UInt((ulong)meta.Index);
        writer.UInt((ulong)meta.Term);
        writer.Bytes(meta.Configuration);
        return buffer.Span.ToArray();
    }

    /// <summary>Reads what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The header is malformed.</exception>
    public static (long LeaderTerm, SnapshotMeta Meta) Decode(ReadOnlySpan<byte> header)
    {
        var reader = new FieldReader(header);
        reader.Version(Version);
        long term = checked((long)reader.UInt());
        long index = checked((long)reader.UInt());
        long lastTerm = checked((long)reader.UInt());
        return (term, new SnapshotMeta(index, lastTerm, reader.Bytes().ToArray()));
    }
}
