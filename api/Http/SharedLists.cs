namespace Praetor.Api.Http;

/// <summary>
/// Limits the lists that are held whole only because requests share them (http-core 1.9). A form is the hash of what was asked, whatever
/// the state. Thread-safe.
/// </summary>
/// <param name="maxBytes">Longest such list.</param>
internal sealed class SharedLists(int maxBytes)
{
    private const int KeptLists = 4;

    /// <summary>A form that loses its slot to another is only rendered in vain once more.</summary>
    private readonly int[] _tooLong = new int[256];

    /// <summary>Held while one is rendered, which takes about three times its length.</summary>
    public Lock Turn { get; } = new();

    /// <summary>Limits those that are kept.</summary>
    public RenderedBudget Kept { get; } = new((long)KeptLists * maxBytes);

    /// <summary>True if the list exceeded the limit when it was last written.</summary>
    public bool WasTooLong(int form) => _tooLong[(byte)form] == form;

    /// <summary>Remembers whether a list of this length exceeds the limit, and returns that.</summary>
    public bool NoteLength(int form, long bytes)
    {
        if (bytes > maxBytes)
            _tooLong[(byte)form] = form;
        else if (WasTooLong(form))
            _tooLong[(byte)form] = 0;
        return bytes > maxBytes;
    }
}
