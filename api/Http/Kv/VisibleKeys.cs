using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using KeyScan = Praetor.Core.Mvcc.OrderedIndexScan<Praetor.Core.State.Kv.KvEntry>.Enumerator;

namespace Praetor.Api.Http.Kv;

/// <summary>The keys that a caller may read (acl 7). Thread-safe.</summary>
internal readonly struct VisibleKeys
{
    private readonly Authorizer? _rights;

    private VisibleKeys(Authorizer? rights) => _rights = rights;

    /// <summary>The visible ones below a prefix, for a list of them.</summary>
    /// <exception cref="PermissionDeniedException">The agent asks for a right to list, and the caller lacks it (acl 1).</exception>
    public static VisibleKeys Below(ApiRequest request, ReadOnlySpan<byte> prefix)
    {
        Authorizer rights = request.Caller.Authorizer;
        if (request.Options.Config.Acl.EnableKeyListPolicy)
            request.Caller.RefuseIfMissing(rights.MissingKey(AclLevel.List, prefix));
        return new VisibleKeys(rights.KeyReadTree(prefix) ? null : rights);
    }

    /// <summary>Refuses a read of the single key that a request names, whether it exists or not.</summary>
    /// <exception cref="PermissionDeniedException">The caller may not read it.</exception>
    public static void RequireOne(ApiRequest request) => RequireOne(request, request.TailBytes);

    /// <summary>The same for a key that is not in the path.</summary>
    /// <exception cref="PermissionDeniedException">The caller may not read it.</exception>
    public static void RequireOne(ApiRequest request, ReadOnlySpan<byte> key) => request.Caller.RefuseIfMissing(request.Caller.Authorizer.MissingKey(AclLevel.Read, key));

    /// <summary>Whether a key is visible.</summary>
    public bool Has(ReadOnlySpan<byte> key) => _rights is null || _rights.KeyRead(key);

    /// <summary>The keys from this one up to the result are all visible, or all hidden. Null stands for all further keys.</summary>
    public byte[]? EndOfAlike(ReadOnlySpan<byte> key) => _rights?.EndOfKeyRule(key);

    /// <summary>Moves a scan to its next visible key; false at its end. The keys that one rule hides cost one step.</summary>
    public bool MoveNext(ref KeyScan keys)
    {
        while (keys.MoveNext())
        {
            if (Has(keys.Current.Key.Span))
                return true;
            keys.SkipTo(EndOfAlike(keys.Current.Key.Span));
        }

        return false;
    }

    /// <summary>The same for a walk through the past.</summary>
    public bool MoveNext<TRow>(PastScan<TRow> keys) where TRow : struct
    {
        while (keys.MoveNext())
        {
            if (Has(keys.Key.Span))
                return true;
            keys.SkipTo(EndOfAlike(keys.Key.Span));
        }

        return false;
    }

    /// <summary>Reports that a list of the past leaves keys out. This uses the walk up.</summary>
    public void SetHeader<TRow>(ApiRequest request, PastScan<TRow> keys) where TRow : struct
    {
        for (; _rights is not null && keys.MoveNext(); keys.SkipTo(EndOfAlike(keys.Key.Span)))
        {
            if (Has(keys.Key.Span))
                continue;
            request.SetFilteredHeader();
            return;
        }
    }

    /// <summary>Reports that a list leaves keys out. The header goes first, so this looks at one key of each rule beforehand.</summary>
    public void SetHeader(ApiRequest request, StateRoot root, byte[] prefix)
    {
        if (root.LacksHiddenRows)
            request.SetFilteredHeader();
        if (_rights is null)
            return;
        for (KeyScan keys = root.Kv.Scan(prefix).GetEnumerator(); keys.MoveNext(); keys.SkipTo(EndOfAlike(keys.Current.Key.Span)))
        {
            if (Has(keys.Current.Key.Span))
                continue;
            request.SetFilteredHeader();
            return;
        }
    }
}
