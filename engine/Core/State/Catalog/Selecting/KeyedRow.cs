namespace Praetor.Core.State.Catalog.Selecting;

/// <summary>A row of a scan with the key to sort it by. It holds neither bytes nor record, because a sort holds all rows at once.</summary>
public sealed class KeyedRow(string key, LazyRow row)
{
    private readonly LazyRow _unread = row.Unread();

    /// <summary>The key.</summary>
    public string Key => key;

    /// <summary>Returns the row, to be read again.</summary>
    public LazyRow Open() => _unread.Unread();
}
