namespace Praetor.Core.State.Limits;

/// <summary>Tells when so much of a state has become garbage that its memory should be measured again. Pure, and not thread-safe.</summary>
public sealed class StateShrinking
{
    /// <summary>The loss of one part in so many matters. With less, a full server with churn would collect without a pause.</summary>
    private const int Parts = 256;

    private long _mostObjects;
    private long _mostHistoryBytes;
    private string? _staged;
    private string _restored = "";

    /// <summary>True if objects or history have gone, or a restore has begun or ended, since it was last true.</summary>
    public bool HasShrunk(StateRoot root)
    {
        long objects = (long)root.Kv.Count + root.Catalog.NodeCount + root.Catalog.ServiceCount + root.Catalog.CheckCount
            + root.Sessions.Count + root.Kv.Held.Count;
        bool hasShrunk = IsWellBelow(objects, _mostObjects) || IsWellBelow(root.History.Bytes, _mostHistoryBytes)
            || _staged != root.Staged?.Id || _restored != root.LastRestore;
        _mostObjects = hasShrunk ? objects : Math.Max(objects, _mostObjects);
        _mostHistoryBytes = hasShrunk ? root.History.Bytes : Math.Max(root.History.Bytes, _mostHistoryBytes);
        _staged = root.Staged?.Id;
        _restored = root.LastRestore;
        return hasShrunk;
    }

    private static bool IsWellBelow(long now, long most) => now < most - (most / Parts);
}
