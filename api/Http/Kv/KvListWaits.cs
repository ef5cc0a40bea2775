using Praetor.Api.Http.Reads;
using Praetor.Core.State;
using Praetor.Core.State.Kv;

namespace Praetor.Api.Http.Kv;

/// <summary>
/// Runs the blocking queries for lists of keys. A wait on a prefix without keys also ends when a neighbour changes (http-core 2.3): Spring
/// waits on its folders one after the other, and needs that to reach the next. A client that comes straight back with the index of an
/// answer gets the next a second later at the earliest, and none for other keys, although they raise the index. Thread-safe.
/// </summary>
internal sealed class KvListWaits
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);

    /// <summary>When a wait has ended, by a hash of prefix and index. A collision only delays another prefix without keys.</summary>
    private long[] EndedAt => field ??= new long[4096];

    /// <summary>Returns the state for the answer.</summary>
    public ValueTask<StateRoot> ReadAsync(ApiRequest request, KvPrefixRead read) =>
        request.ReadOptions.Index > 0 && KvNeighbours.IsUnused(request.State.Root.Kv, read.Prefix)
            ? ReadUnusedAsync(request, read)
            : BlockingQueryRunner.ReadAsync(request, read, request.ReadOptions);

    private async ValueTask<StateRoot> ReadUnusedAsync(ApiRequest request, KvPrefixRead read)
    {
        TimeProvider time = request.Services.Time;
        QueryOptions options = request.ReadOptions;
        long arrived = time.GetTimestamp(), endedAt = Volatile.Read(ref EndedAt[SlotOf(read.Prefix, options.Index)]);
        TimeSpan quiet = endedAt == 0 ? TimeSpan.Zero : s_period - time.GetElapsedTime(endedAt, arrived);
        StateRoot root = await AwaitChangeAsync(request, read, isBack: quiet > TimeSpan.Zero).ConfigureAwait(false);
        quiet = (quiet < options.Wait ? quiet : options.Wait) - time.GetElapsedTime(arrived);
        if (quiet > TimeSpan.Zero)
            root = await BlockingQueryRunner.ReadAsync(request, new OwnKeysRead(read), options with { Wait = quiet }).ConfigureAwait(false);
        if (read.IndexOf(root) > options.Index && KvNeighbours.IsUnused(root.Kv, read.Prefix))
            Volatile.Write(ref EndedAt[SlotOf(read.Prefix, read.IndexOf(root))], time.GetTimestamp());
        return root;
    }

    private static ValueTask<StateRoot> AwaitChangeAsync(ApiRequest request, KvPrefixRead read, bool isBack)
    {
        QueryOptions options = request.ReadOptions;
        // A view has no neighbours. Its server wakes it for them.
        if (request.State is not ServerState)
            return BlockingQueryRunner.ReadAsync(request, isBack ? new DeliveredRead(read, request.State) : read, options);
        KvTable now = request.State.Root.Kv;
        if (isBack && KvNeighbours.IsUnused(now, read.Prefix) && !KvNeighbours.HaveChanged(now, read.Prefix, options.Index))
            options = options with { Index = Math.Max(options.Index, now.TableIndex) };
        return BlockingQueryRunner.ReadAsync(request, new NeighboursRead(read), options);
    }

    private int SlotOf(byte[] prefix, long index)
    {
        HashCode hash = default;
        hash.AddBytes(prefix);
        return (int)((ulong)((uint)hash.ToHashCode() + index) % (ulong)EndedAt.Length);
    }

    /// <summary>The same keys, with other reasons to wake.</summary>
    private abstract class UnusedRead(KvPrefixRead read) : WatchableQuery
    {
        public override WatchTopic Topic => read.Topic;

        protected KvPrefixRead Read => read;

        public override ValueTask<ulong?> SeenAsync(StateRoot root, ApiRequest request) => read.SeenAsync(root, request);
    }

    private sealed class OwnKeysRead(KvPrefixRead read) : UnusedRead(read)
    {
        public override long IndexOf(StateRoot root) => KvNeighbours.IsUnused(root.Kv, Read.Prefix) ? 0 : Read.IndexOf(root);
    }

    private sealed class DeliveredRead(KvPrefixRead read, IReadState view) : UnusedRead(read)
    {
        public override long IndexOf(StateRoot root) =>
            KvNeighbours.IsUnused(root.Kv, Read.Prefix) ? view.KeysIndexAtDelivery : Read.IndexOf(root);
    }

    private sealed class NeighboursRead(KvPrefixRead read) : UnusedRead(read)
    {
        public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) =>
            [WatchTopic.KvPrefix(KvNeighbours.PrefixOf(root.Kv, Read.Prefix))];

        public override long IndexOf(StateRoot root) => Read.IndexOf(root);
    }
}
