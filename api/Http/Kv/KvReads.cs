using Praetor.Api.Http.Reads;
using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Api.Http.Kv;

/// <summary>Waits for one key (http-core 2.3): its ModifyIndex, or the tables' index while it is missing.</summary>
internal sealed class KvEntryRead(byte[] key) : WatchableQuery
{
    public override WatchTopic Topic => WatchTopic.KvKey(key);

    public override long IndexOf(StateRoot root) => root.Kv.TryGet(key, out var entry) ? entry.ModifyIndex : root.Kv.TableIndex;

    public override object? ContentOf(StateRoot root) => root.Kv.TryGet(key, out _) ? null : Missing;

    /// <summary>All rights that allow the read show the same.</summary>
    public override ValueTask<ulong?> SeenAsync(StateRoot root, ApiRequest request) => new(0);
}

/// <summary>Waits for anything under a prefix, deletions included (http-core 2.3).</summary>
internal sealed class KvPrefixRead(byte[] prefix) : WatchableQuery
{
    public byte[] Prefix => prefix;

    public override WatchTopic Topic => WatchTopic.KvPrefix(prefix);

    public override long IndexOf(StateRoot root) => root.Kv.PrefixIndex(prefix);

    /// <summary>Hashes the visible keys. A changed value has a new index.</summary>
    public override async ValueTask<ulong?> SeenAsync(StateRoot root, ApiRequest request)
    {
        VisibleKeys visible = VisibleKeys.Below(request, prefix);
        ulong hash = 1;
        await request.Services.Budgets.Scans.RunAsync(request, () =>
        {
            for (var keys = root.Kv.Scan(prefix).GetEnumerator(); visible.MoveNext(ref keys);)
                hash = Fnv64.Continue(hash + (ulong)keys.Current.Key.Length, keys.Current.Key.Span);
            return default;
        }).ConfigureAwait(false);
        return hash;
    }
}
