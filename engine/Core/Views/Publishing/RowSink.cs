using System.Buffers;
using Praetor.Core.Codec;

namespace Praetor.Core.Views.Publishing;

/// <summary>Takes the encoded rows of one pass over a feed. Not thread-safe.</summary>
internal interface IRowSink
{
    /// <summary>False if the row need not be encoded. A pass may offer a key several times; it is wanted once at most.</summary>
    bool Wants(string key);

    /// <summary>Takes a row that it wants. Returns the reason if the pass is in vain.</summary>
    ViewEnd Add(string key, ReadOnlySpan<byte> value);
}

/// <summary>Collects rows as they travel.</summary>
/// <param name="maxBytes">More bytes are <see cref="ViewEnd.TooLarge"/>.</param>
/// <param name="selects">Chooses rows by their keys. Optional.</param>
internal sealed class RowBuffer(int maxBytes, Func<string, bool>? selects = null) : IRowSink
{
    private readonly HashSet<string> _keys = new(StringComparer.Ordinal);
    private readonly ArrayBufferWriter<byte> _rows = new();

    /// <summary>Number of rows.</summary>
    public int Count => _keys.Count;

    /// <summary>Key and value of each.</summary>
    public ReadOnlySpan<byte> Rows => _rows.WrittenSpan;

    public bool Wants(string key) => selects?.Invoke(key) != false && _keys.Add(key);

    public ViewEnd Add(string key, ReadOnlySpan<byte> value)
    {
        var writer = new FieldWriter(_rows);
        writer.Text(key);
        writer.Bytes(value);
        return _rows.WrittenCount > maxBytes ? ViewEnd.TooLarge : ViewEnd.None;
    }
}
