using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Replication;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Datacenters.Keys;

/// <summary>A request for the next piece of a prefix.</summary>
/// <param name="Prefix">The prefix in the source.</param>
/// <param name="Token">The replication token. Secret.</param>
/// <param name="Position">What the copy has.</param>
/// <param name="MayWait">True if the source may wait for a change.</param>
/// <param name="MayStream">Always true. It stays on the wire, because a source of 0.6.0 streams long values only then.</param>
[Record(Version = 1)]
internal sealed partial record KeyRequest([Field(1)] string Prefix, [Field(2)] string Token, [Field(3)] KeyPosition Position,
    [Field(4)] bool MayWait, [Field(5)] bool MayStream = true)
{
    /// <summary>Longest wait for a change. It is short, because a silent cut is only noticed behind it.</summary>
    public static readonly TimeSpan Wait = TimeSpan.FromSeconds(30);

    /// <summary>Encodes the request.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <exception cref="InvalidDataException">Malformed.</exception>
    [Mapping]
    public static partial KeyRequest Decode(ReadOnlySpan<byte> request);
}

/// <summary>Any server sends the changes of a prefix to callers that may read all of it (datacenters 11.1). Thread-safe.</summary>
/// <param name="server">This server.</param>
/// <param name="callers">Resolves tokens; null while access control is off.</param>
/// <param name="needsListRight">acl.enable_key_list_policy.</param>
public sealed class KeySource(ServerRuntime server, ICallerResolver? callers, bool needsListRight)
{
    /// <summary>Length of a piece. It becomes one log entry of the copy, and other writes wait behind it.</summary>
    private const int PieceBytes = 1024 * 1024;

    /// <summary>Answers one request with a <see cref="KeyPiece"/>, or with no bytes if the caller must use <see cref="StreamAsync"/>.</summary>
    /// <exception cref="ServerErrorException">The caller may not copy the prefix.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        KeyRequest asked = KeyRequest.Decode(request.Span);
        byte[] prefix = Encoding.UTF8.GetBytes(asked.Prefix);
        using WatchTicket ticket = server.Watches.Register(WatchTopic.KvPrefix(prefix));
        (KeyPiece piece, KvEntry? omitted) = await ReadAsync(asked, prefix, cancellation).ConfigureAwait(false);
        if (asked.MayWait && piece.Ranges.Count == 0)
        {
            await ticket.WaitAsync(KeyRequest.Wait, cancellation).ConfigureAwait(false);
            (piece, omitted) = await ReadAsync(asked, prefix, cancellation).ConfigureAwait(false);
        }

        if (omitted is not null)
            return default;
        var bytes = new ArrayBufferWriter<byte>(4096);
        piece.Write(new FieldWriter(bytes));
        return bytes.WrittenMemory;
    }

    /// <summary>Answers one request with | length of the piece 4 | piece | value |. The value is that of the piece's only key, if it is a long one.</summary>
    /// <exception cref="ServerErrorException">The caller may not copy the prefix.</exception>
    public async Task StreamAsync(ReadOnlyMemory<byte> request, Stream reply, CancellationToken cancellation)
    {
        KeyRequest asked = KeyRequest.Decode(request.Span);
        (KeyPiece piece, KvEntry? omitted) = await ReadAsync(asked, Encoding.UTF8.GetBytes(asked.Prefix), cancellation).ConfigureAwait(false);
        omitted ??= new KvEntry();
        using IDisposable held = server.Hold(omitted);
        byte[] head = [.. new byte[sizeof(int)], .. FieldWriter.ToBytes(piece.Write)];
        BinaryPrimitives.WriteInt32LittleEndian(head, head.Length - sizeof(int));
        await reply.WriteAsync(head, cancellation).ConfigureAwait(false);
        for (var value = new RecordParts(server.Heap, omitted.Version, omitted.ValueLength); value.Left > 0;)
            await reply.WriteAsync(await value.NextAsync(UploadLimits.PieceBytes, cancellation).ConfigureAwait(false), cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the next piece, and the entry whose value is too long to be in it.</summary>
    private async Task<(KeyPiece Piece, KvEntry? Omitted)> ReadAsync(KeyRequest asked, byte[] prefix, CancellationToken cancellation)
    {
        // A part of the prefix would not do: hidden keys would be deleted in the copy.
        Authorizer rights = (await callers.CallerAsync(asked.Token, cancellation).ConfigureAwait(false)).Authorizer;
        if (!rights.KeyReadTree(prefix) || (needsListRight && rights.MissingKey(AclLevel.List, prefix) is not null))
            throw new ServerErrorException($"the replication token may not {(needsListRight ? "list and read" : "read")} all keys under {GoQuote.Quote(asked.Prefix)}");
        StateRoot root = await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
        using IDisposable pinned = server.Pin(root);
        // Two such rules could copy each other's copies, with longer keys each time.
        if (Array.Find(root.KeyReplicas, replica => replica.Destination.Length > prefix.Length && replica.Destination.AsSpan().StartsWith(prefix)) is { } inner)
            throw new ServerErrorException($"{GoQuote.Quote(asked.Prefix)} contains {GoQuote.Quote(inner.Rule.Destination)}, which is a copy itself: give each part a rule of its own");
        KeyChanges changes = KeyChanges.After(asked.Position, root, server.ClusterId, prefix, PieceBytes);
        if (changes.Ranges is [{ Entry: { } large } only] && large.ValueLength > PieceBytes)
            return (new KeyPiece([new KeyRange(only.From, only.Until, large.Flags, [])], changes.Position), large);
        var ranges = new List<KeyRange>(changes.Ranges.Count);
        foreach (ChangedRange range in changes.Ranges)
        {
            byte[]? value = range.Entry is not { } entry ? null : entry.ValueLength == 0 ? []
                : await server.Heap.ReadAsync(entry.Version, cancellation).ConfigureAwait(false) ?? throw new ServerErrorException("the keys were replaced while they were read");
            ranges.Add(new KeyRange(range.From, range.Until, range.Entry?.Flags ?? 0, value));
        }

        return (new KeyPiece(ranges, changes.Position), null);
    }
}
