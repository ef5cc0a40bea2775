namespace Praetor.Core.Import;

/// <summary>What becomes of Consul's sessions. It is all that the second pass needs of the first.</summary>
internal sealed class SessionFates
{
    /// <summary>The imported sessions.</summary>
    public HashSet<string> Kept { get; } = [];

    /// <summary>Those that are left out, and whose keys end with them.</summary>
    public HashSet<string> Deleting { get; } = [];
}
