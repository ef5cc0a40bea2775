using System.Text;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Consensus;

namespace Praetor.Api.Http.Watch;

/// <summary>
/// A key, or all under a prefix: each event is what one index wrote to them, in order, none left out; a client that is so slow that the server does not keep what it has not seen is told to begin
/// anew.
/// </summary>
internal sealed class KvWatchTarget(WatchableQuery read, byte[] name, bool isPrefix) : WatchTarget
{
    /// <summary>A longer state or change is not sent: the client reads it by itself, page by page.</summary>
    private const int MaxStateBytes = 4 * 1024 * 1024;

    public override WatchableQuery Read => read;

    public override ValueTask AuthorizeAsync(ApiRequest request, StateRoot root)
    {
        VisibleTo(request);
        return ValueTask.CompletedTask;
    }

    public override HeldState Hold(ApiRequest request, StateRoot root) => request.State.Hold(root);

    protected override async ValueTask WriteStateAsync(WatchEvents events, StateRoot root)
    {
        VisibleKeys visible = VisibleTo(events.Request);
        GoJsonWriter json = events.BeginData();
        json.BeginArray();
        long bytes = 0;
        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in root.Kv.Scan(name))
        {
            if (!isPrefix && key.Length != name.Length)
                break;
            if (!visible.Has(key.Span))
                continue;
            bytes += key.Length + entry.ValueLength;
            if (bytes > MaxStateBytes)
            {
                events.SetData(default);
                return;
            }

            byte[] value = await ValueOfAsync(events.Request, entry).ConfigureAwait(false) ?? throw new ValueGoneException();
            KvJson.Write(json, key.Span, entry, value);
        }

        json.EndArray();
    }

    public override ValueTask<bool> TryWriteChangesAsync(WatchEvents events, StateRoot root, long after) =>
        TrySendWritesAsync(events, after, read.IndexOf(root));

    /// <summary>Sends the writes between two indexes, on a server. False if it does not keep them, or there are none.</summary>
    public async ValueTask<bool> TrySendWritesAsync(WatchEvents events, long after, long through)
    {
        KvHistory history = events.Request.Services.Runtime.History;
        if (!history.Holds(after))
            return false;
        VisibleKeys visible = VisibleTo(events.Request);
        bool any = false;
        foreach (IGrouping<long, KvChange> written in history.After(after).Where(change => change.Index <= through && IsMine(change.Key)).GroupBy(static change => change.Index))
        {
            any = true;
            KvChange[] shown = [.. written.Where(change => visible.Has(change.Key))];
            if (shown.Length == 0 || events.HasEnded)
                continue;
            if (shown.Sum(static change => (long)(change.Entry?.ValueLength ?? 0)) > MaxStateBytes)
                return false;
            if (!await events.TrySendAsync(written.Key, "change", () => TryWriteAsync(events, shown)).ConfigureAwait(false))
                return false;
        }

        return any;
    }

    /// <summary>False if a value is no longer kept.</summary>
    private static async ValueTask<bool> TryWriteAsync(WatchEvents events, KvChange[] changes)
    {
        GoJsonWriter json = events.BeginData();
        json.BeginArray();
        foreach (KvChange change in changes)
        {
            if (change.Entry is not { } entry)
                KvJson.WriteDeletion(json, change.Key, change.Index);
            else if (await ValueOfAsync(events.Request, entry).ConfigureAwait(false) is { } value)
                KvJson.Write(json, change.Key, entry, value);
            else
                return false;
        }

        json.EndArray();
        return true;
    }

    private VisibleKeys VisibleTo(ApiRequest request)
    {
        if (isPrefix)
            return VisibleKeys.Below(request, name);
        VisibleKeys.RequireOne(request, name);
        return default;
    }

    private bool IsMine(byte[] key) => isPrefix ? key.AsSpan().StartsWith(name) : key.AsSpan().SequenceEqual(name);

    private static async ValueTask<byte[]?> ValueOfAsync(ApiRequest request, KvEntry entry)
    {
        byte[]? value = entry.HeldValue ?? await request.Services.Runtime.Heap.ReadAsync(entry.Version, default).ConfigureAwait(false);
        if (value is null)
            request.Services.Runtime.ThrowIfLoading();
        return value;
    }
}
