using Praetor.Runtime;
using Praetor.Runtime.Server;
using Praetor.Tests.Support;

namespace Praetor.Tests.Simulation;

/// <summary>
/// Clients that write and compare-and-set a few keys through any server that believes to lead. They retry writes with an unknown result.
/// </summary>
internal sealed class SimulatedClients(Random random, ClientHistory history)
{
    /// <summary>Number of keys.</summary>
    public const int Keys = 4;

    private const int MaxUnderWay = 6;
    private const int PatienceMs = 300;
    private const int LongPatienceMs = 1500;

    private readonly Dictionary<long, PendingWrite> _writes = [];
    private readonly List<(long AtMs, SimulatedCommand Command)> _copies = [];
    private readonly RequestIds _numbers = new();
    private long _lastId;

    /// <summary>Begins new operations and retries slow ones.</summary>
    public void Act(long nowMs, List<SimulatedServer> servers, Action<SimulatedServer, SimulatedCommand> propose)
    {
        List<SimulatedServer> leaders = [.. servers.Where(server => server.Leads && server.PausedUntilMs <= nowMs)];
        if (leaders.Count == 0)
            return;
        if (random.Next(8) == 0 && _writes.Count < MaxUnderWay)
            BeginWrite(nowMs, leaders[random.Next(leaders.Count)], propose);
        foreach (PendingWrite late in _writes.Values.Where(write => nowMs - write.SentMs > write.PatienceMs).ToList())
        {
            // Half of the clients retry with the same number. The others give up, and their write may still be applied.
            if (late.Command.Number > 0 && late.Attempts < 3 && random.Next(2) == 0)
            {
                // The earlier message may still be on its way.
                if (late.Attempts > 0 && random.Next(2) == 0)
                    _copies.Add((nowMs + random.Next(900), late.Command));
                late.Attempts++;
                Send(late, nowMs, leaders[0], propose);
            }
            else
            {
                GiveUp(late);
            }
        }

        foreach ((_, SimulatedCommand copy) in _copies.FindAll(copy => copy.AtMs <= nowMs))
            propose(leaders[0], copy);
        _copies.RemoveAll(copy => copy.AtMs <= nowMs);
    }

    /// <summary>
    /// Called when a server has applied a command. A client waiting there gets its answer, even if the server no longer leads.
    /// </summary>
    public void Applied(SimulatedServer server, SimulatedCommand command, long index, bool succeeded)
    {
        if (!_writes.TryGetValue(command.Id, out PendingWrite? write) || write.At != server.Id)
            return;
        history.Tell(index);
        End(write, history.NextMoment(), succeeded);
    }

    /// <summary>
    /// Called when a server finds that an entry will never be committed. The product retries it, a command without a number as a new one.
    /// This would do harm if the entry were committed after all.
    /// </summary>
    public void Dropped(SimulatedServer server, SimulatedCommand command)
    {
        if (!_writes.TryGetValue(command.Id, out PendingWrite? write) || write.At != server.Id)
            return;
        if (command.Number == 0)
            write.Command = Numbered(command);
        (write.At, write.SentMs, write.Attempts) = ("", long.MinValue / 2, 0);
    }

    /// <summary>Called when a snapshot covers an entry. Its client learns that the result is unknown.</summary>
    public void Covered(SimulatedServer server, SimulatedCommand command)
    {
        if (_writes.TryGetValue(command.Id, out PendingWrite? write) && write.At == server.Id)
            GiveUp(write);
    }

    /// <summary>Ends all operations without an answer.</summary>
    public void GiveUpAll()
    {
        foreach (PendingWrite write in _writes.Values.ToList())
            GiveUp(write);
    }

    private void BeginWrite(long nowMs, SimulatedServer leader, Action<SimulatedServer, SimulatedCommand> propose)
    {
        long id = ++_lastId;
        int key = random.Next(Keys);
        var command = new SimulatedCommand(id, key, id, random.Next(2) == 0 ? null : leader.State.Get(key));
        // Clients connected to the leader send no number at first.
        var write = new PendingWrite(random.Next(2) == 0 ? command : Numbered(command), history.NextMoment(), random.Next(4) == 0 ? LongPatienceMs : PatienceMs);
        _writes[id] = write;
        Send(write, nowMs, leader, propose);
    }

    private SimulatedCommand Numbered(SimulatedCommand command)
    {
        (long number, long settled) = _numbers.Begin();
        return command with { Number = number, Settled = settled };
    }

    private static void Send(PendingWrite write, long nowMs, SimulatedServer leader, Action<SimulatedServer, SimulatedCommand> propose)
    {
        (write.At, write.SentMs) = (leader.Id, nowMs);
        propose(leader, write.Command);
    }

    private void GiveUp(PendingWrite write) => End(write, RegisterOperation.Unknown, succeeded: false);

    private void End(PendingWrite write, long end, bool succeeded)
    {
        SimulatedCommand command = write.Command;
        _writes.Remove(command.Id);
        if (command.Number > 0)
            _numbers.End(command.Number);
        RegisterKind kind = command.Expected is null ? RegisterKind.Write : RegisterKind.CompareAndSet;
        history.Add(command.Key, new RegisterOperation(write.Start, end, kind, command.Value, command.Expected ?? 0, succeeded));
    }

    private sealed class PendingWrite(SimulatedCommand command, long start, int patienceMs)
    {
        public SimulatedCommand Command { get; set; } = command;

        public long Start { get; } = start;

        public int PatienceMs { get; } = patienceMs;

        public string At { get; set; } = "";

        public long SentMs { get; set; }

        public int Attempts { get; set; } = 1;
    }
}
