using System.Runtime.InteropServices;

namespace Praetor.Api.Dns.Draws;

/// <summary>Counts the tags or port names of a service, so that a made-up one is refused without a search. Not thread-safe.</summary>
internal sealed class NameTally
{
    private const int NameBytes = 72;

    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);

    public long Bytes { get; private set; }

    /// <summary>True if an instance has the name, or it is empty.</summary>
    public bool Allows(ReadOnlySpan<char> name) => name.IsEmpty || _counts.GetAlternateLookup<ReadOnlySpan<char>>().ContainsKey(name);

    /// <summary>Counts a name up or down, and returns the one copy of it that all instances share.</summary>
    public string Count(string name, int sign)
    {
        if (_counts.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out string? shared, out _))
            name = shared;
        int count = CollectionsMarshal.GetValueRefOrAddDefault(_counts, name, out bool wasKnown) += sign;
        if (count == 0)
            _counts.Remove(name);
        if (count == 0 || !wasKnown)
            Bytes += sign * (NameBytes + (sizeof(char) * name.Length));
        return name;
    }
}
