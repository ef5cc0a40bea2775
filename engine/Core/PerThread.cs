using System.Runtime.InteropServices;

namespace Praetor.Core;

/// <summary>
/// An object for each thread, found without a lock. Unlike a thread-static field, others can list them, and they end with their owner.
/// The place of an ended thread goes to a later one. Beyond 1,024 ids threads share places, so the objects must be safe for that.
/// </summary>
/// <remarks>Mutable struct: keep it in a field. Changes need a lock of the owner.</remarks>
public struct PerThread<T>() where T : class
{
    private const int Places = 1024;

    private volatile T?[] _places = [];

    /// <summary>The object of this thread, or null.</summary>
    public readonly T? Own => (_places, Place) is var (places, place) && place < places.Length ? places[place] : null;

    /// <summary>All places.</summary>
    public readonly Span<T?> All => _places;

    private static int Place => Environment.CurrentManagedThreadId & (Places - 1);

    /// <summary>Gives this thread an object, unless it has one. Returns the one that it has then.</summary>
    public T Add(T made)
    {
        T?[] places = _places;
        Array.Resize(ref places, Math.Max(places.Length, Place + 1));
        _places = places;
        return places[Place] ??= made;
    }

    /// <summary>Frees the empty places at the end.</summary>
    public void Trim()
    {
        if (_places is [.., null])
            _places = _places[..(Array.FindLastIndex(_places, static each => each is not null) + 1)];
    }
}

/// <summary>As a field, it keeps the objects of two threads out of one cache line when the collector moves them together.</summary>
[StructLayout(LayoutKind.Sequential, Size = 128)]
public readonly struct CachePadding;
