namespace Praetor.Api.Http;

/// <summary>
/// Remembers which lists were too long to be shared, so that not each change renders them up to the limit (http-core 1.9). A form is the
/// hash of what was asked, whatever the state. Thread-safe.
/// </summary>
internal sealed class LongForms
{
    /// <summary>A form that loses its slot to another is only rendered in vain once more.</summary>
    private readonly int[] _slots = new int[256];

    /// <summary>True if the list exceeded the limit when it was last written.</summary>
    public bool Contains(int form) => _slots[(byte)form] == form;

    /// <summary>Notes whether it does now, and returns that.</summary>
    public bool Note(int form, bool isTooLong)
    {
        if (isTooLong || Contains(form))
            _slots[(byte)form] = isTooLong ? form : 0;
        return isTooLong;
    }
}
