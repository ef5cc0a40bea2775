using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Http.Reads;

/// <summary>The JSON of one version of an instance, without a comma.</summary>
/// <param name="Entry">The version.</param>
/// <param name="Json">The JSON.</param>
/// <param name="Run">Where it lies; null if it is new.</param>
/// <param name="Position">Its number in that run.</param>
internal readonly record struct Piece(RosterEntry Entry, ReadOnlyMemory<byte> Json, PieceRun? Run, int Position);

/// <summary>
/// Consecutive pieces of a list as they are sent, with commas and brackets. It is their only copy. Later lists contain the same run while
/// none of its instances changes. Thread-safe.
/// </summary>
internal sealed class PieceRun : BodyPart
{
    private const int ObjectBytes = 256;
    private const int BytesForPiece = 40;

    private readonly RosterEntry[] _entries;
    private readonly int[] _hashes;
    private readonly int[] _ends;
    private DeflatedPart? _deflated;

    /// <summary>Copies pieces. The <paramref name="ending"/> is empty unless they are the last of their list.</summary>
    public PieceRun(ReadOnlySpan<Piece> pieces, bool isFirst, ReadOnlySpan<byte> ending)
        : base(GC.AllocateUninitializedArray<byte>(LengthOf(pieces) + ending.Length))
    {
        (_entries, _hashes, _ends) = (new RosterEntry[pieces.Length], new int[pieces.Length], new int[pieces.Length]);
        int at = 0;
        for (int i = 0; i < pieces.Length; i++)
        {
            Bytes[at++] = (byte)(isFirst && i == 0 ? '[' : ',');
            pieces[i].Json.Span.CopyTo(Bytes.AsSpan(at));
            at += pieces[i].Json.Length;
            (_entries[i], _hashes[i], _ends[i]) = (pieces[i].Entry, pieces[i].Entry.GetHashCode(), at);
        }

        ending.CopyTo(Bytes.AsSpan(at));
    }

    /// <summary>Number of pieces.</summary>
    public int Count => _entries.Length;

    /// <summary>True if it opens its list.</summary>
    public bool IsFirst => Bytes[0] == '[';

    /// <summary>What closes its list; empty unless it is the last run.</summary>
    public ReadOnlySpan<byte> Ending => Bytes.AsSpan(_ends[^1]);

    public override long HeldBytes => ObjectBytes + Bytes.Length + (Count * BytesForPiece) + (_deflated?.Length ?? 0);

    /// <summary>Returns the length of pieces, each with the byte before it.</summary>
    public static int LengthOf(ReadOnlySpan<Piece> pieces)
    {
        int bytes = pieces.Length;
        foreach (ref readonly Piece piece in pieces)
            bytes += piece.Json.Length;
        return bytes;
    }

    public override DeflatedPart Deflate() => _deflated ??= base.Deflate();

    /// <summary>Finds the piece of an entry, at or behind a position.</summary>
    public bool TryFind(RosterEntry entry, bool withChecks, int from, out Piece piece)
    {
        for (int at = from; _hashes.AsSpan(at).IndexOf(entry.GetHashCode()) is >= 0 and var passed; at++)
        {
            at += passed;
            if (withChecks ? entry != _entries[at] : !entry.EqualsWithoutChecks(_entries[at]))
                continue;
            int start = at == 0 ? 1 : _ends[at - 1] + 1;
            piece = new Piece(entry, Bytes.AsMemory(start, _ends[at] - start), this, at);
            return true;
        }

        piece = default;
        return false;
    }
}
