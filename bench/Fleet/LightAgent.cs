using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Publishing;
using Praetor.Transport.Rpc;
using Praetor.Transport.Tls;

namespace Praetor.Bench.Fleet;

/// <summary>A new stream after a lost one: the timestamp when it had all views, and the bytes of the deliveries until then.</summary>
internal sealed record Resumption(long At, long Bytes);

/// <summary>Follows services over a connection of its own, as a client agent does, but keeps no rows and takes no part in gossip.</summary>
internal sealed class LightAgent(IPAddress address, ServerAddress[] servers, int firstServer, Arrivals[] views, TlsContext? tls)
{
    private const int PauseMs = 50;

    private static readonly TimeSpan s_callLimit = TimeSpan.FromMilliseconds(2 * Publisher.PulseMs);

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
        var options = new RpcOptions { SourceAddress = address };
        await using var client = new RpcClient(identity, options, tls, TimeProvider.System, NullLogger.Instance);
        while (true)
        {
            long before = Stopwatch.GetTimestamp();
            try
            {
                await StreamAsync(client, stopping);
            }
            catch (Exception lost) when (lost is ServerCallException or ServerErrorException)
            {
                if (!Following.IsCompleted && Setbacks >= 10)
                    throw new IOException($"a light agent gets no views: {lost.Message}", lost);
            }

            Setbacks++;
            Server = (Server + Random.Shared.Next(1, Math.Max(servers.Length, 2))) % servers.Length;
            if (Stopwatch.GetElapsedTime(before).TotalMilliseconds < PauseMs)
                await Task.Delay(PauseMs, stopping);
        }
    }

    /// <summary>Returns when the server no longer knows the stream.</summary>
    private async Task StreamAsync(RpcClient client, CancellationToken stopping)
    {
        ulong stream = (ulong)Random.Shared.NextInt64();
        byte[] waits = new ViewCall(stream) { Waits = true }.Encode();
        _toFollow.UnionWith(Enumerable.Range(0, views.Length));
        long bytes = 0;
        bool hasBegun = false;
        while (true)
        {
            byte[] call = _toFollow.Count == 0 ? waits : Follow(stream, bytes == 0 ? _index : null).Encode();
            ReadOnlyMemory<byte> answer = await client.CallAsync(servers[Server], ServerMethod.Views, call, s_callLimit, stopping);
            if (answer.IsEmpty)
                return;
            long now = Stopwatch.GetTimestamp();
            bytes += answer.Length;
            Apply(answer.Span, now);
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
