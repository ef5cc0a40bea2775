using Praetor.Core.Consensus;

namespace Praetor.Tests.Simulation;

/// <summary>Lost, duplicated, delayed and reordered messages; links cut in one or both directions; interrupted snapshots.</summary>
internal sealed partial class SimulatedCluster
{
    private readonly List<(long AtMs, RaftMessage Message, List<SimulatedEntry>? Entries)> _messages = [];
    private readonly List<(long AtMs, Action Happen)> _later = [];
    private readonly HashSet<(string From, string To)> _cut = [];

    private void Later(int delayMs, Action happen) => _later.Add((_nowMs + delayMs, happen));

    private void Send(SimulatedServer from, RaftMessage message)
    {
        List<SimulatedEntry>? entries = null;
        message = WithoutRepair(message) with { ClusterId = from.Core.Servers.ClusterId };
        if (message.Count > 0)
        {
            // Entries compacted in the meantime cannot be sent.
            if (message.Index < from.MemoryBase)
                return;
            entries = from.Memory.GetRange((int)(message.Index - from.MemoryBase), message.Count);
        }

        if (_sabotage == Sabotage.OwnLeaseTrusted && message.PromiseMs > 0)
            message = message with { PromiseMs = s_options.LeaseMs };

        // A forgotten vote is only detected if it is requested again at once.
        if (_sabotage == Sabotage.VoteNotPersisted && HasFaults && message is { Kind: RaftMessageKind.VoteReply, IsGranted: true })
        {
            Later(1, () =>
            {
                if (from.IsUp)
                    Crash(from);
            });
        }

        int copies = _random.NextDouble() < (HasFaults ? _plan.Duplication : 0) ? 2 : 1;
        for (int copy = 0; copy < copies; copy++)
        {
            if (DrawDelay(message.From, message.To) is { } delayMs)
                ClusterOf(message.To)._messages.Add((ArrivalOf(message, entries, delayMs), message, entries));
        }

        Misdirect(message, entries);
    }

    /// <summary>Delay of a message; null if it is lost.</summary>
    private int? DrawDelay(string from, string to) =>
        _cut.Contains((from, to)) || Reaches?.Invoke(from, to) == false || _random.NextDouble() < (HasFaults ? _plan.Loss : 0)
            ? null
            : 1 + _random.Next(HasFaults ? _plan.MaxDelayMs : 5);

    private void Deliver()
    {
        for (int i = _messages.Count - 1; i >= 0; i--)
        {
            (long atMs, RaftMessage message, List<SimulatedEntry>? entries) = _messages[i];
            SimulatedServer to = _servers.Single(server => server.Id == message.To);
            if (atMs > _nowMs || IsBusy(to))
                continue;
            _messages.RemoveAt(i);
            if (!to.IsUp || IsEmptyAndForeign(to, message.From))
                continue;
            RaftMessage delivered = entries is null ? message : message with
            {
                Entries = entries.Select(static entry => new EntryShape(entry.Term, entry.Kind, entry.Bytes, entry.Servers)).ToArray(),
            };
            Step(to, RaftEvent.Received(to.ClockOf(_nowMs), delivered), entries, message.Index + 1);
        }

        for (int i = _later.Count - 1; i >= 0; i--)
        {
            if (_later[i].AtMs > _nowMs)
                continue;
            Action happen = _later[i].Happen;
            _later.RemoveAt(i);
            happen();
        }
    }

    private void SendSnapshot(SimulatedServer from, string toId)
    {
        SimulatedCluster receiver = ClusterOf(toId);
        SimulatedServer to = receiver._servers.Single(each => each.Id == toId);
        SimulatedDisk disk = from.Disk;
        (long index, long term, ClusterConfiguration servers, SimulatedState state) = (disk.SnapshotIndex, disk.SnapshotTerm, disk.SnapshotServers, disk.SnapshotState.Copy());
        Raft sender = from.Core;
        if (disk.IsSnapshotDamaged)
            (index, from.MustReplaceSnapshot) = (0, _sabotage != Sabotage.DamagedSnapshotKept);
        Later(_random.Next(5, HasFaults ? 200 : 20) + TransferMsTo(to), () =>
        {
            bool arrives = to.IsUp && !to.Core.Servers.IsForeign(from.Id, from.Core.Servers.ClusterId) && !IsEmptyAndForeign(to, from.Id) && !_cut.Contains((from.Id, to.Id)) && index > 0 && (!HasFaults || _random.Next(5) > 0);
            Trace($"snapshot {index} {from.Id} -> {to.Id}: {(arrives ? "arrives" : "breaks off")}");
            if (arrives)
            {
                to.Disk.Store(index, term, servers, state);
                receiver.Step(to, RaftEvent.SnapshotReceived(to.ClockOf(_nowMs), index, term, servers));
            }

            if (from.IsUp && from.Core == sender)
                Step(from, RaftEvent.SnapshotSent(from.ClockOf(_nowMs), to.Id, index, arrives));
        });
    }
}
