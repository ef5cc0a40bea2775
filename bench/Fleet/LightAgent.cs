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
        var dialer = new Dialer(identity, new RpcOptions { SourceAddress = address }, tls, TimeProvider.System);
        while (true)
        {
            long before = Stopwatch.GetTimestamp();
            try
            {
                using DialedConnection connection = await dialer.DialAsync(servers[Server], Lane.Calls, s_dialLimit, stopping);
                await using CancellationTokenRegistration stop = stopping.Register(connection.Dispose);
                await StreamAsync(connection.Input, connection.Output);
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

    /// <summary>
    /// Returns when the server no longer knows the stream. It does without the client of a real agent, whose timers and tasks would take
    /// the processors from the server.
    /// </summary>
    private async Task StreamAsync(FrameInput input, Stream connection)
    {
        input.TakesPieces = true;
        ulong stream = (ulong)Random.Shared.NextInt64();
        byte[] waits = FrameOf(FrameType.Call, new ViewCall(stream) { Waits = true }.Encode(), FrameFlags.Parts);
        byte[] grant = FrameOf(FrameType.Part, [0]);
        _toFollow.UnionWith(Enumerable.Range(0, views.Length));
        long bytes = 0;
        bool hasBegun = false, isWaiting = false, isAsking = false;
        int owed = 0;
        long grantedAt = 0;
        while (true)
        {
            if (_toFollow.Count > 0 && !isAsking)
                await connection.WriteAsync(FrameOf(FrameType.Call, Follow(stream, bytes == 0 ? _index : null).Encode(), id: AskingId));
            else if (_toFollow.Count == 0 && !isWaiting)
                await connection.WriteAsync(waits);
            (isAsking, isWaiting) = (_toFollow.Count > 0, isWaiting || _toFollow.Count == 0);
            if (!await input.NextAsync(int.MaxValue))
                throw new EndOfStreamException();
            FrameHeader header = input.Header;
            if (header.Type is not (FrameType.Answer or FrameType.Part))
                throw new IOException(input.Text);
            ReadOnlySpan<byte> answer = input.Borrow(int.MaxValue);
            if (answer.IsEmpty)
                return;
            long now = Stopwatch.GetTimestamp();
            bytes += answer.Length;
            Apply(answer, now);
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
