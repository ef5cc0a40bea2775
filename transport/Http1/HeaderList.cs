using System.Runtime.CompilerServices;
using System.Text;

namespace Praetor.Transport.Http1;

/// <summary>A header. Each character stands for one byte.</summary>
public readonly record struct Header(string Name, string Value)
{
    public bool Is(ReadOnlySpan<char> name) =>
        name.Length == Name.Length && (name.SequenceEqual(Name) || Ascii.EqualsIgnoreCase(name, Name));
}

/// <summary>Headers in their order and spelling. Names are compared without case.</summary>
public sealed class HeaderList
{
    /// <summary>A larger array is not kept for the next message.</summary>
    private const int MaxKeptItems = 128;

    private Header[] _items = [];
    private int _count;

    /// <summary>Has a bit for the length of each name that was added, so that most searches for a missing one end at once.</summary>
    private ulong _lengths;

    public ReadOnlySpan<Header> All => _items.AsSpan(0, _count);

    public void Clear()
    {
        if (_items.Length > MaxKeptItems)
            _items = [];
        else if (_count > 0)
            _items.AsSpan(0, _count).Clear();
        (_count, _lengths) = (0, 0);
    }

    public void Add(string name, string value)
    {
        if (_count == _items.Length)
            Array.Resize(ref _items, Math.Max(4, _count * 2));
        _items[_count++] = new Header(name, value);
        _lengths |= 1UL << name.Length;
    }

    /// <summary>Replaces the values of a name; null only removes them.</summary>
    public void Set(string name, string? value)
    {
        Remove(name);
        if (value is not null)
            Add(name, value);
    }

    /// <summary>Returns the first value of a name; null if there is none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public string? First(string name) => MayHave(name.Length) ? Search(name) : null;

    /// <summary>Returns the values of a name, joined; null if there is none.</summary>
    public string? Find(string name, string separator = ",")
    {
        string? found = null;
        foreach (Header header in MayHave(name.Length) ? All : default)
        {
            if (header.Is(name))
                found = found is null ? header.Value : found + separator + header.Value;
        }

        return found;
    }

    public void Remove(ReadOnlySpan<char> name)
    {
        for (int at = MayHave(name.Length) ? _count - 1 : -1; at >= 0; at--)
        {
            if (_items[at].Is(name))
                RemoveAt(at);
        }
    }

    /// <summary>For headers that a service trusts. CGI and its heirs read an underscore and a hyphen as the same character.</summary>
    public void RemoveEverySpelling(string name)
    {
        for (int at = _count - 1; at >= 0; at--)
        {
            if (_items[at].Name.Length == name.Length && _items[at].Name.Replace('_', '-').Equals(name.Replace('_', '-'), StringComparison.OrdinalIgnoreCase))
                RemoveAt(at);
        }
    }

    public void RemoveAt(int at)
    {
        Array.Copy(_items, at + 1, _items, at, --_count - at);
        _items[_count] = default;
    }

    private bool MayHave(int length) => (_lengths & (1UL << length)) != 0;

    private string? Search(string name)
    {
        foreach (Header header in All)
        {
            if (header.Is(name))
                return header.Value;
        }

        return null;
    }
}
