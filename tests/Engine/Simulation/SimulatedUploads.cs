using System.Text;
using Praetor.Core.State;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Txn;
using Praetor.Runtime.Server;
using Praetor.Runtime.Uploads;

namespace Praetor.Tests.Simulation;

/// <summary>Faults around writes in pieces that the simulation must detect.</summary>
public enum UploadSabotage
{
    None,

    /// <summary>Commands are retried without a request id.</summary>
    RetryWithoutId,

    /// <summary>The last command is acknowledged when it is sent.</summary>
    AcknowledgedWhenSent,

    /// <summary>No leader drops the pieces of a dead sender.</summary>
    NeverSwept,

    /// <summary>The leader drops idle pieces without a log entry.</summary>
    SweptOutsideTheLog,

    /// <summary>The value of a write whose condition fails stays in the heap.</summary>
    UnusedValueKept,
}

/// <summary>The product's senders write values and transactions in pieces to a cluster with all its faults. Some die between two pieces.</summary>
internal sealed class SimulatedUploads(int seed, UploadSabotage sabotage)
{
    private const int PieceBytes = 16;
    private const int RetryMs = 120;
    private const int SweepMs = 250;
    private const int QuietFromMs = SimulatedCluster.EndMs - 400;

    private readonly Random _random = new(seed);
    private readonly RequestIds _numbers = new();
    private readonly List<Call> _calls = [];
    private readonly List<Write> _writes = [];
    private long _nowMs;

    /// <summary>Returns the number of acknowledged writes.</summary>
    /// <exception cref="InvalidOperationException">An invariant was violated.</exception>
    public int Run()
    {
        var cluster = new SimulatedCluster(seed) { Applied = Applied };
        cluster.BeginDurably();
        var sweepers = cluster.Servers.ToDictionary(static server => server, server => new IdleUploads(sabotage != UploadSabotage.SweptOutsideTheLog ? ProposeAsync
            : (command, _) => new(server.State.Product.Apply(command.Span.ToArray()) ? server.State.Product.Result : default)));
        Task level = ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), default).AsTask();
        for (_nowMs = 1; _nowMs < SimulatedCluster.EndMs; _nowMs++)
        {
            cluster.Pass(_nowMs);
            if (level.IsCompleted && _nowMs < SimulatedCluster.FaultsEndMs && _calls.Count < 4 && _random.Next(40) == 0)
                Begin($"key{_writes.Count}");
            foreach (SimulatedServer server in _nowMs % SweepMs == 0 && sabotage != UploadSabotage.NeverSwept ? cluster.Servers : [])
                sweepers[server].Sweep(server.ReadyTerm is null ? null : server.State.Product.Root);
            if (_nowMs < QuietFromMs)
                SendDue(cluster);
        }

        cluster.End();
        return CheckEnd(cluster.Servers.MaxBy(static server => server.Applied)!.State.Product);
    }

    private void Begin(string name)
    {
        byte[] key = Encoding.UTF8.GetBytes(name), value = new byte[_random.Next(1, 4 * PieceBytes)];
        _random.NextBytes(value);
        int callsLeft = _random.Next(5) == 0 ? _random.Next(1, 3) : int.MaxValue;
        var sender = new UploadSender((command, _) => callsLeft-- > 0 ? ProposeAsync(command, default) : new(new TaskCompletionSource<CommandResult>().Task), name, PieceBytes);
        // Index 0 lets only the first execution succeed, and 1 none.
        long index = _random.Next(5) == 0 ? 1 : 0;
        byte[][] keys = _random.Next(3) == 0 ? [[.. key, 0], key] : [key];
        _writes.Add(new Write(name, keys, value, keys.Length == 1
            ? sender.SendAsync(new SetKey(key, 0, index).EncodeFor("client").Memory, new MemoryStream(value), value.Length, default).AsTask()
            : sender.SendAsync(new RunTxn([new() { Verb = TxnVerb.KvSet, Key = keys[0], Value = value }, new() { Verb = TxnVerb.KvCas, Key = key, Value = value, Index = index }]).Encode().Memory, default).AsTask()));
    }

    private ValueTask<CommandResult> ProposeAsync(CommandBuffer command, CancellationToken cancellation)
    {
        (long number, long settled) = _numbers.Begin();
        using CommandBuffer numbered = new ForwardedCommand(_numbers.Origin, number, settled, command.Span).Encode();
        var call = new Call(new SimulatedCommand(-number, 0, 0, null, (sabotage == UploadSabotage.RetryWithoutId ? command : numbered).Span.ToArray()));
        _calls.Add(call);
        return sabotage == UploadSabotage.AcknowledgedWhenSent && CommandTable.KindOf(command.Span) == CommandKind.UploadCommit ? default : new(call.Answer.Task);
    }

    private void SendDue(SimulatedCluster cluster)
    {
        foreach (Call call in _calls.FindAll(call => call.DueMs <= _nowMs))
        {
            if (cluster.Servers.Where(server => server.Leads && server.PausedUntilMs <= _nowMs).ToList() is not [_, ..] leaders)
                return;
            (call.At, call.DueMs) = (leaders[_random.Next(leaders.Count)], _nowMs + RetryMs);
            cluster.Propose(call.At, call.Command);
        }
    }

    private void Applied(SimulatedServer server, SimulatedCommand command)
    {
        if (command.Product is null)
            return;
        ProductState state = server.State.Product;
        foreach (long version in sabotage == UploadSabotage.UnusedValueKept && !state.Result.IsApplied ? [] : state.Changes.Superseded)
            state.Heap.Free(version);
        Check(state.Heap.Count == state.Root.Kv.Count + state.Root.Uploads.Length || sabotage == UploadSabotage.SweptOutsideTheLog, $"the heap of {server.Id} has records without an owner");
        foreach (Write write in state.Changes.KvKeys.Count > 0 ? _writes : [])
            IsIn(state, write);
        // Some answers are lost.
        if (_calls.Find(call => call.Command.Id == command.Id && call.At == server) is not { } answered || (_nowMs < SimulatedCluster.FaultsEndMs && _random.Next(10) == 0))
            return;
        _calls.Remove(answered);
        _numbers.End(-command.Id);
        answered.Answer.SetResult(state.Result);
    }

    private bool IsIn(ProductState state, Write write)
    {
        int found = 0;
        foreach (byte[] key in write.Keys)
        {
            if (!state.Root.Kv.TryGet(key, out KvEntry? entry))
                continue;
            Check(state.Heap.Holds(entry.Version, write.Value), $"{write.Name} has other bytes than were sent");
            found++;
        }

        Check(found == 0 || found == write.Keys.Length, $"only a part of {write.Name} is applied");
        return found > 0;
    }

    private int CheckEnd(ProductState state)
    {
        Check(state.Root.Uploads.Length == 0, "pieces are left at the end");
        List<Write> answered = _writes.FindAll(static write => write.Answer.IsCompleted);
        foreach (Write write in answered)
            Check(write.Answer.Result.IsApplied == IsIn(state, write), $"{write.Name} was answered with {write.Answer.Result.Outcome}, which is not true");
        return answered.Count(static write => write.Answer.Result.IsApplied);
    }

    private void Check(bool holds, string violation)
    {
        if (!holds)
            throw new InvalidOperationException($"seed {seed}, {_nowMs} ms: {violation}");
    }

    private sealed record Write(string Name, byte[][] Keys, byte[] Value, Task<CommandResult> Answer);

    private sealed record Call(SimulatedCommand Command)
    {
        public TaskCompletionSource<CommandResult> Answer { get; } = new();

        public SimulatedServer? At { get; set; }

        public long DueMs { get; set; }
    }
}
