using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Restore;
using Praetor.Tests.Simulation.Leases;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation;

/// <summary>
/// Conditional restores put back the state that a leader has read, without its keys, while a client and an agent register. No write may be undone.
/// </summary>
/// <param name="seed">Selects the run.</param>
/// <param name="isCheckedOnArrival">The sabotage: the leader compares the stamp, and proposes a plain restore.</param>
internal sealed class RestoreScenario(int seed, bool isCheckedOnArrival) : Scenario(seed)
{
    private (int Keys, int Services) _written;

    protected override void Lead(SimulatedServer server, bool hasClients)
    {
        switch (hasClients ? Random.Next(150) : -1)
        {
            case 0:
                Propose(server, new SetKey(StateHarness.Bytes($"{NowMs}"), 0, null, "x"u8).Encode());
                break;
            case 1:
                Register(server, StateHarness.Node("external"));
                break;
            case 2:
                Register(server, StateHarness.Node("agent") with { Checks = [StateHarness.Check("serfHealth", CheckStatus.Passing)] });
                break;
            case 3 or 4:
                Restore(server, $"{server.Id} {NowMs}");
                break;
        }
    }

    protected override void Observe(StateRoot root)
    {
        if (root.Kv.Count < _written.Keys || root.Catalog.ServiceCount < _written.Services)
            throw new InvalidOperationException($"lost write: restore {root.LastRestore} has undone it");
        _written = (root.Kv.Count, root.Catalog.ServiceCount);
    }

    private void Register(SimulatedServer server, RegisterRequest node) => Propose(server, (node with { Service = StateHarness.Service($"s{NowMs}") }).Encode());

    private void Restore(SimulatedServer server, string id)
    {
        StateRoot read = server.State.Product.Root;
        var archive = new MemoryStream();
        StateMachine.WriteSnapshot(read.ForArchive() with { Kv = isCheckedOnArrival ? read.Kv : KvTable.Empty }, server.State.Product.Heap, archive);
        archive.Position = 0;
        using var pieces = new SnapshotPieces(archive, 1 << 20);
        var commit = new CommitRestoreIf(new CommitRestore(id, 1), new RestoreCondition(RestoreCondition.StampOf(read), KeepsKeys: true));
        Propose(server, new BeginRestore(id, pieces.HighestIndex).Encode());
        Propose(server, new RestorePiece(id, 0, pieces.Next().Span).Encode());
        Propose(server, isCheckedOnArrival ? commit.Commit.Encode() : commit.Encode(), result => Events += result.IsApplied ? 1 : 0);
    }
}
