using System.Buffers;
using System.Diagnostics;
using System.Net;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Publishing;
using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;
using Praetor.Transport.Tls;

namespace Praetor.Bench.Fleet;

/// <summary>A new stream after a lost one: the timestamp when it had all views, and the bytes of the deliveries until then.</summary>
internal sealed record Resumption(long At, long Bytes);

/// <summary>Follows services over a connection of its own, as a client agent does, but keeps no rows and takes no part in gossip.</summary>
internal sealed class LightAgent(IPAddress address, ServerAddress[] servers, int firstServer, Arrivals[] views, TlsContext? tls)
{
    private const int PauseMs = 50;
    private const int UsualFrameBytes = 1024;
    private const uint WaitingId = 1;
    private const uint AskingId = 2;

    private static readonly TimeSpan s_dialLimit = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource _following = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HashSet<int> _toFollow = [];

    // Without rows, a digest is known only from a whole snapshot until the next change.
    private readonly ulong[]?[] _digests = new ulong[views.Length][];
    private volatile Resumption? _resumed;
    private ulong _rightsHash;
    private long _index;

    /// <summary>Completes when all views have had their first snapshots.</summary>
    public Task Following => _following.Task;

    /// <summary>The place of its server in the list.</summary>
    public int Server { get; private set; } = firstServer;

    public Resumption? Resumed => _resumed;

    /// <summary>Number of failed calls and of views that fell too far behind.</summary>
    public int Setbacks { get; private set; }

    /// <summary>Follows until it is cancelled.</summary>
    /// <exception cref="InvalidDataException">The server has refused a view.</exception>
    public async Task RunAsync(CancellationToken stopping)
    {
        var identity = new NodeIdentity(Guid.NewGuid().ToString(), $"light-{address}", "dc1", IsServer: false);
        var dialer = new Dialer(identity, new RpcOptions { SourceAddress = address, UsePieces = false }, tls, TimeProvider.System);
        while (true)
        {
            long before = Stopwatch.GetTimestamp();
            try
            {
                using DialedConnection connection = await dialer.DialAsync(servers[Server], Lane.Calls, s_dialLimit, stopping);
                await using CancellationTokenRegistration stop = stopping.Register(connection.Dispose);
                await StreamAsync(connection.Output, connection.Welcome.Features.HasFlag(Features.Parts));
            }
            catch (Exception lost) when (lost is ServerCallException or IOException or ObjectDisposedException)
            {
                stopping.ThrowIfCancellationRequested();
                if (!Following.IsCompleted && Setbacks >= 10)
                    throw new IOException($"a light agent gets no views: {lost.Message}", lost);
            }

            Setbacks++;
            Server = (Server + Random.Shared.Next(1, Math.Max(servers.Length, 2))) % servers.Length;
            if (Stopwatch.GetElapsedTime(before).TotalMilliseconds < PauseMs)
                await Task.Delay(PauseMs, stopping);
        }
    }

    private static byte[] FrameOf(FrameType type, byte[] body, FrameFlags flags = FrameFlags.None, uint id = WaitingId)
    {
        byte[] header = new byte[FrameHeader.SizeBytes];
        new FrameHeader(body.Length, type, flags, (byte)ServerMethod.Views, id).Write(header);
        return [.. header, .. body];
    }

    /// <summary>Returns the length of the frame that the bytes begin with, as far as it is known.</summary>
    private static int FrameBytes(ReadOnlySpan<byte> bytes) =>
        FrameHeader.SizeBytes + (bytes.Length < FrameHeader.SizeBytes ? 0 : HeaderOf(bytes).Length);

    private static FrameHeader HeaderOf(ReadOnlySpan<byte> frame) =>
        FrameHeader.TryRead(frame, out FrameHeader header) ? header : throw new InvalidDataException("a malformed frame");

    private static ReadOnlyMemory<byte> AnswerIn(ReadOnlyMemory<byte> frame) => HeaderOf(frame.Span) switch
    {
        { Type: not (FrameType.Answer or FrameType.Part) } =>
            throw new IOException(Encoding.UTF8.GetString(frame.Span[FrameHeader.SizeBytes..])),
        { Flags: FrameFlags.Compressed } =>
            CompressedBody.TryDecompress(new ReadOnlySequence<byte>(frame[FrameHeader.SizeBytes..]), int.MaxValue),
        _ => frame[FrameHeader.SizeBytes..],
    };

    /// <summary>
    /// Returns when the server no longer knows the stream. It does without the client of a real agent, whose timers and tasks would take
    /// the processors from the server.
    /// </summary>
    private async Task StreamAsync(Stream connection, bool pushes)
    {
        ulong stream = (ulong)Random.Shared.NextInt64();
        byte[] waits = FrameOf(FrameType.Call, new ViewCall(stream) { Waits = true }.Encode(), pushes ? FrameFlags.Parts : default);
        byte[] grant = FrameOf(FrameType.Part, [0]);
        byte[] usual = new byte[UsualFrameBytes];
        _toFollow.UnionWith(Enumerable.Range(0, views.Length));
        long bytes = 0;
        bool hasBegun = false, isWaiting = false, isAsking = false;
        (byte[] frame, int filled, int owed, long grantedAt) = (usual, 0, 0, 0);
        while (true)
        {
            if (_toFollow.Count > 0 && !isAsking)
                await connection.WriteAsync(FrameOf(FrameType.Call, Follow(stream, bytes == 0 ? _index : null).Encode(), id: AskingId));
            else if (_toFollow.Count == 0 && !isWaiting)
                await connection.WriteAsync(waits);
            (isAsking, isWaiting) = (_toFollow.Count > 0, isWaiting || _toFollow.Count == 0);
            int length;
            while (filled < (length = FrameBytes(frame.AsSpan(0, filled))))
            {
                if (length > frame.Length)
                    Array.Resize(ref frame, length);
                filled += await connection.ReadAsync(frame.AsMemory(filled)) is > 0 and var read ? read : throw new EndOfStreamException();
            }

            ReadOnlyMemory<byte> answer = AnswerIn(frame.AsMemory(0, length));
            if (answer.IsEmpty)
                return;
            long now = Stopwatch.GetTimestamp();
            bytes += answer.Length;
            Apply(answer.Span, now);
            FrameHeader header = HeaderOf(frame);
            if (header.StreamId == AskingId)
            {
                isAsking = false;
            }
            else if (header.Type == FrameType.Answer)
            {
                (isWaiting, owed) = (false, 0);
            }
            else if (Credit.IsDue(owed += Credit.CostOf(answer.Length), (long)Stopwatch.GetElapsedTime(grantedAt, now).TotalMilliseconds))
            {
                (grant[^1], owed, grantedAt) = ((byte)owed, 0, now);
                await connection.WriteAsync(grant);
            }

            // A long frame has a buffer of its own size, so only the usual one can have the start of the next.
            frame.AsSpan(length..filled).CopyTo(usual);
            (frame, filled) = (usual, filled - length);
            if (hasBegun || _toFollow.Count > 0)
                continue;
            hasBegun = true;
            if (!_following.TrySetResult())
                _resumed = new Resumption(now, bytes);
        }
    }

    private ViewCall Follow(ulong stream, long? resumeIndex) => new(stream)
    {
        ResumeIndex = resumeIndex,
        Barrier = BarrierKind.Default,
        MaxViewBytes = Publisher.MaxViewBytes,
        Follows = [.. _toFollow.Select(id => new FollowRequest(id, TopicOf(id), "", _rightsHash, _digests[id] ?? []))],
    };

    private ViewTopic TopicOf(int id) => ViewTopic.Named(ViewKind.Service, CatalogWriter.NameOf(views[id].Service));

    private void Apply(ReadOnlySpan<byte> answer, long now)
    {
        var reader = new FieldReader(answer);
        _index = Delivery.Read(ref reader).Index;
        while (!reader.AtEnd)
        {
            int id = reader.Int32();
            var item = (DeliveryItem)reader.Byte();
            if (item == DeliveryItem.End)
            {
                var reason = (ViewEnd)reader.Byte();
                if (reason != ViewEnd.Lagged)
                    throw new InvalidDataException($"the server has ended a view: {reason}");
                _toFollow.Add(id);
                Setbacks++;
                continue;
            }

            bool isSame = false;
            if (item == DeliveryItem.Snapshot)
            {
                if (reader.Bytes() is { IsEmpty: false } rights)
                    _rightsHash = Digest.HashOf(rights) | 1;
                isSame = reader.List(1, static (ref from) => from.Int32()) is null or [];
                _toFollow.Remove(id);
            }

            views[id].Add(ViewHead.Read(ref reader).Index, now);
            bool isWhole = item == DeliveryItem.Snapshot && _digests[id] is null;
            ulong[]? digest = ReadRows(ref reader, isWhole);
            if (isWhole || !isSame)
                _digests[id] = digest;
        }
    }

    /// <summary>Returns the digest of the rows if they are all that the view has.</summary>
    private static ulong[]? ReadRows(ref FieldReader reader, bool isWhole)
    {
        int count = reader.Int32();
        ulong[]? digest = isWhole ? new ulong[Digest.BucketsFor(count)] : null;
        while (count-- > 0)
        {
            if (digest is null)
            {
                reader.Bytes();
                reader.Bytes();
                continue;
            }

            ulong key = Digest.HashOf(reader.Text());
            digest[Digest.BucketOf(key, digest.Length)] += Digest.HashOf(key, reader.Bytes());
        }

        return digest;
    }
}
