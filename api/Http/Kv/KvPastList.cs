using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;

namespace Praetor.Api.Http.Kv;

/// <summary>
/// GET with <c>?at</c>, and <c>recurse</c> or <c>keys</c> (http-core 5.6): a prefix as it was. The memory of this server is exact. The
/// history in the state goes back further, and may have gaps. Not thread-safe.
/// </summary>
internal sealed class KvPastList(ApiRequest request, VisibleKeys visible, StateRoot root, KvHistory memory, long at)
{
    private readonly bool _namesOnly = request.Query.Has("keys");
    private readonly byte[] _separator = request.Query.Has("keys") ? KvKeysGet.SeparatorOf(request) : [];

    /// <summary>Answers; false if it has sent nothing, because keys of the list may be gone.</summary>
    public async ValueTask<bool> TryAnswerAsync(KvPage page)
    {
        bool isAnswered = false;
        if (memory.Holds(at) || at <= root.ClientIndex)
            await request.Services.Budgets.Scans.RunAsync(request, AnswerAsync).ConfigureAwait(false);
        return isAnswered;

        async ValueTask AnswerAsync() => isAnswered = await TryWriteAsync(page).ConfigureAwait(false);
    }

    private async ValueTask<bool> TryWriteAsync(KvPage page)
    {
        bool isComplete = memory.Holds(at) || IsCompleteInState(page);
        // A client that has not asked for a partial list would take a missing key for one that did not exist.
        if (!isComplete && !request.Query.Has("partial"))
            return false;
        if (!isComplete)
            request.SetHeader(HeaderNames.Incomplete, "true");
        visible.SetHeader(request, Scan(page.Prefix, page.Prefix));
        using StreamedJson body = request.StreamJson();
        body.Json.BeginArray();
        int count = 0;
        foreach ((ReadOnlyMemory<byte> name, KeyThen then) in Rows(page).Where(row => IsListed(row.Then)))
        {
            count++;
            if (_namesOnly)
            {
                body.Json.Utf8String(name.Span);
                await body.FlushIfFullAsync().ConfigureAwait(false);
            }
            else if (!await KvPastGet.WriteVersionAsync(request, body, name, then.Entry!, default).ConfigureAwait(false))
            {
                // Nothing can be taken back once a piece has left: then only the connection can tell.
                return body.HasStarted ? throw new ValueGoneException() : false;
            }
        }

        body.Json.EndArray();
        // Unknown is not none.
        if (count == 0 && !isComplete)
            return false;
        if (count > 0 || (_namesOnly && page.Prefix.Length == 0))
            await body.EndAsync().ConfigureAwait(false);
        else
            await request.RespondStatusAsync(404).ConfigureAwait(false);
        return true;
    }

    /// <summary>The header goes first, so this walks through the answer beforehand. Hidden keys do not count.</summary>
    private bool IsCompleteInState(KvPage page) =>
        PastKeys.AreAllMet(root, page.Prefix, at, request.Options.KvMaxValueSizeBytes) && Rows(page).All(row => IsListed(row.Then));

    private bool IsListed(KeyThen then) => then.Past == KeyPast.Kept || (_namesOnly && then.Past == KeyPast.NameOnly);

    private PastScan<KeyThen> Scan(byte[] prefix, byte[] from) =>
        memory.Holds(at) ? memory.Scan(prefix, from, at) : PastKeys.At(root, prefix, from, at);

    /// <summary>The visible keys of a page, with those that cannot be listed. A folder ends with its first listed key.</summary>
    private IEnumerable<(ReadOnlyMemory<byte> Name, KeyThen Then)> Rows(KvPage page)
    {
        PastScan<KeyThen> keys = Scan(page.Prefix, page.From);
        for (int count = 0; count < page.Limit && visible.MoveNext(keys);)
        {
            ReadOnlyMemory<byte> name = keys.Key;
            // A short page is the last one, so keys that are gone must not fill it.
            if (IsListed(keys.Row))
                count++;
            if (IsListed(keys.Row) && KvKeysGet.FolderLength(name.Span, page.Prefix.Length, _separator) is { } length)
            {
                name = name[..length];
                keys.SkipTo(OrderedIndexTotals.EndOf(name.Span));
            }

            yield return (name, keys.Row);
        }
    }
}
