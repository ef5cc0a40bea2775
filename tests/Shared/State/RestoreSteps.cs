using Praetor.Core.State;
using Praetor.Core.State.Restore;

namespace Praetor.Tests.State;

/// <summary>The commands with which one state is restored into another.</summary>
internal static class RestoreSteps
{
    public static long HighestIndex(StateHarness state) => state.Root.ClientIndex;

    public static List<byte[]> Pieces(StateHarness state)
    {
        var stream = new MemoryStream();
        StateMachine.WriteSnapshot(state.Root.ForArchive(), state.Heap, stream);
        stream.Position = 0;
        using var cut = new SnapshotPieces(stream, 1000);
        Assert.Equal(HighestIndex(state), cut.HighestIndex);
        var pieces = new List<byte[]>();
        for (ReadOnlyMemory<byte> piece; !(piece = cut.Next()).IsEmpty;)
            pieces.Add(piece.ToArray());
        return pieces;
    }

    public static CommandBuffer Piece(string id, int number, byte[] piece) => new RestorePiece(id, number, piece).Encode();

    public static void Restore(StateHarness state, StateHarness from)
    {
        List<byte[]> pieces = Pieces(from);
        state.Apply(new BeginRestore("x", HighestIndex(from)).Encode());
        foreach ((int i, byte[] piece) in pieces.Index())
            state.Apply(Piece("x", i, piece));
        Assert.True(state.Apply(new CommitRestore("x", pieces.Count).Encode()).IsApplied);
    }
}
