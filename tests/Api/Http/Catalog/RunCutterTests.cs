using System.Buffers;
using System.Text;
using Praetor.Api.Http.Reads;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Tests.Http.Catalog;

/// <summary>How much of a list a change copies and compresses.</summary>
public sealed class RunCutterTests
{
    private const int RowBytes = 8000;

    private readonly Random _random = new(1);
    private readonly List<Piece> _rows = [];
    private BodyPart[] _runs = [];

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    [InlineData(1, 1)]
    public void A_change_makes_few_new_runs_and_leaves_no_short_ones(int removed, int added)
    {
        _rows.AddRange(NewRows(300));
        Cut();
        for (int step = 0; step < 250; step++)
        {
            int at = (step % 3) switch { 0 => 0, 1 => _rows.Count - removed, _ => _random.Next(_rows.Count) };
            _rows.RemoveRange(at, removed);
            _rows.InsertRange(at, NewRows(added));

            Assert.InRange(Cut(), 1, 2 * BodyPart.UndividedBytes);
            Assert.All(_runs[..^1], static run => Assert.InRange(run.Bytes.Length, BodyPart.UsualBytes / 2, 2 * BodyPart.UndividedBytes));
        }

        AssertWhole();
    }

    [Fact]
    public void A_piece_may_be_longer_than_a_run()
    {
        for (int step = 0; step < 12; step++)
        {
            _rows.InsertRange(_random.Next(_rows.Count + 1), NewRows(1, step % 2 == 0 ? 4 * BodyPart.UndividedBytes : 10));
            Cut();
            AssertWhole();
        }
    }

    [Fact]
    public void A_change_compresses_one_run()
    {
        _rows.AddRange(NewRows(300));
        Cut();
        DeflatedPart[] before = Array.ConvertAll(_runs, static run => run.Deflate());
        _rows[150] = NewRows(1)[0];
        Cut();
        Assert.Single(_runs, run => !before.Contains(run.Deflate()));
    }

    private void AssertWhole() => Assert.Equal(
        $"[{string.Join(',', _rows.ConvertAll(static row => Encoding.ASCII.GetString(row.Json.Span)))}]",
        Encoding.ASCII.GetString(new SharedBody(_runs).Bytes.ToArray()));

    private Piece[] NewRows(int count, int maxBytes = RowBytes)
    {
        var rows = new Piece[count];
        for (int i = 0; i < count; i++)
        {
            RosterEntry entry = new ServiceView(1, 1, [new(null!, null!, [])]).Roster.Entries.Scan([]).CopyValues()[0];
            rows[i] = new Piece(entry, _random.GetItems("12345678"u8, _random.Next(1, maxBytes)), Run: null, Position: 0);
        }

        return rows;
    }

    /// <summary>Makes the runs from the last ones, and returns how many bytes it has copied.</summary>
    private long Cut()
    {
        (var cutter, var earlier) = (new RunCutter(), new PieceCursor(_runs));
        foreach (Piece row in _rows)
            cutter.Add(earlier.TryFind(row.Entry, withChecks: true, out Piece known) ? known : row);
        _runs = cutter.Finish("]"u8);
        return cutter.NewBytes;
    }
}
