using Praetor.Runtime;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;
using Praetor.Tests.Support;

namespace Praetor.Tests.Simulation;

/// <summary>
/// Clients that read a key at one server and then at another. The servers decide with the product's own <see cref="ReadGate"/>, <see cref="ReadIndexQueue"/> and
/// <see cref="CoalescedRounds{TQuestion, TAnswer}"/>; only waiting is done here, by looking again at each millisecond.
/// </summary>
internal sealed class SimulatedReads(Random random, Sabotage sabotage, ClientHistory history)
{
    private const int MaxUnderWay = 12;
    private const int CallPatienceMs = 100;

    private readonly List<Reading> _readings = [];
    private readonly List<Call> _calls = [];

    /// <summary>Begins a read now and then.</summary>
    public void Act(long nowMs, List<SimulatedServer> servers)
    {
        if (random.Next(8) == 0 && _readings.Count < MaxUnderWay)
            Begin(random.Next(SimulatedClients.Keys), nowMs, servers);
    }

    /// <summary>Answers what can be answered, and carries questions to leaders and back.</summary>
    /// <param name="nowMs">Time.</param>
    /// <param name="servers">All servers.</param>
    /// <param name="delay">How long a message takes; null for a lost one.</param>
    public void Pass(long nowMs, List<SimulatedServer> servers, Func<string, string, int?> delay)
    {
        for (int i = _calls.Count - 1; i >= 0; i--)
        {
            if (Carry(_calls[i], nowMs, delay))
                _calls.RemoveAt(i);
        }

        foreach (SimulatedServer server in servers.Where(each => each.IsUp && each.PausedUntilMs <= nowMs))
        {
            foreach (ReadConsistency consistency in server.MustAsk)
                Ask(server, consistency, nowMs, servers, delay);
            server.MustAsk.Clear();
        }

        for (int i = _readings.Count - 1; i >= 0; i--)
        {
            Reading reading = _readings[i];
            if (reading.At.PausedUntilMs > nowMs || !MayAnswer(reading, nowMs))
                continue;
            _readings.RemoveAt(i);
            Answer(reading);
            // What was seen here must be there, too.
            if (random.Next(2) == 0)
                Begin(reading.Key, nowMs, servers);
        }
    }

    /// <summary>Whoever waits at a server that crashes gets no answer.</summary>
    public void Crashed(SimulatedServer server)
    {
        _readings.RemoveAll(reading => reading.At == server);
        _calls.RemoveAll(call => call.From == server);
    }

    private void Begin(int key, long nowMs, List<SimulatedServer> servers)
    {
        // Half of them where somebody believes to lead: an old leader must not answer.
        List<SimulatedServer> leaders = random.Next(2) == 0 ? [.. servers.Where(static server => server.Leads)] : [];
        SimulatedServer at = leaders.Count > 0 ? leaders[random.Next(leaders.Count)] : servers[random.Next(servers.Count)];
        if (!at.IsUp || at.PausedUntilMs > nowMs)
            return;
        ReadConsistency consistency = random.Next(4) == 0 ? ReadConsistency.Consistent : ReadConsistency.Default;
        var reading = new Reading(at, key, consistency, history.NextMoment(), history.ToldThrough);
        if (sabotage == Sabotage.StaleReadAsDefault && random.Next(4) == 0)
            Answer(reading);
        else
            _readings.Add(reading);
    }

    /// <summary>As <c>ServerRuntime.ReadAsync</c> does: the index first, from wherever it can be had; then this server must have applied it.</summary>
    private bool MayAnswer(Reading reading, long nowMs)
    {
        SimulatedServer at = reading.At;
        if (reading.Index is null)
        {
            reading.Asked ??= at.Reads.IndexAsync(reading.Consistency, at.ClockOf(nowMs));
            if (reading.Asked is not { IsCompleted: true } asked)
                return false;
            reading.Asked = null;
            if (!TryResult(asked, out long index))
                return false;
            reading.Index = sabotage == Sabotage.AppliedTakenForCommitted && at.Leads ? Math.Min(index, at.Applied) : index;
        }

        return at.Applied >= reading.Index;
    }

    /// <summary>What clients were told before the read began must be in what it sees; this finds at once what the search through histories may take long for.</summary>
    private void Answer(Reading reading)
    {
        SimulatedServer at = reading.At;
        if (at.Applied < reading.NotBefore)
            throw new InvalidOperationException($"stale read: {at.Id} answers from {at.Applied}, clients know of {reading.NotBefore}");
        history.Tell(at.Applied);
        history.Add(reading.Key, new RegisterOperation(reading.Start, history.NextMoment(), RegisterKind.Read, at.State.Get(reading.Key)));
    }

    /// <summary>Asks the leader for all who wait at a server.</summary>
    private void Ask(SimulatedServer from, ReadConsistency consistency, long nowMs, List<SimulatedServer> servers, Func<string, string, int?> delay)
    {
        while (from.TakeRound(consistency) is { } round)
        {
            if (servers.Find(server => server.Id == from.Core.LeaderId && server != from) is { } leader)
            {
                _calls.Add(new Call(from, leader, consistency, round) { ArrivesMs = nowMs + delay(from.Id, leader.Id), EndsMs = nowMs + CallPatienceMs });
                return;
            }

            round.Answer.SetException(new NoLeaderException());
        }
    }

    /// <summary>True when a call has ended.</summary>
    private bool Carry(Call call, long nowMs, Func<string, string, int?> delay)
    {
        if (call.From.PausedUntilMs > nowMs)
            return false;
        if (call.Index is { } index && nowMs >= call.ReturnsMs)
        {
            call.Round.Answer.SetResult(index);
        }
        else if (nowMs >= call.EndsMs)
        {
            call.Round.Answer.SetException(new NoLeaderException());
        }
        else
        {
            if (call.Index is null && nowMs >= call.ArrivesMs && call.To.IsUp && call.To.PausedUntilMs <= nowMs)
                AnswerAsLeader(call, nowMs, delay);
            return false;
        }

        call.From.MustAsk.Add(call.Consistency);
        return true;
    }

    private void AnswerAsLeader(Call call, long nowMs, Func<string, string, int?> delay)
    {
        call.Asked ??= call.To.Reads.LeadersIndexAsync(call.Consistency, call.To.ClockOf(nowMs));
        if (call.Asked is not { IsCompleted: true } asked)
            return;
        call.Asked = null;
        if (!TryResult(asked, out long index))
            return;
        call.Index = sabotage == Sabotage.AppliedTakenForCommitted ? Math.Min(index, call.To.Applied) : index;
        call.ReturnsMs = nowMs + delay(call.To.Id, call.From.Id);
    }

    public static bool TryResult(Task<long> ended, out long index)
    {
        index = ended.IsCompletedSuccessfully ? ended.Result : 0;
        // Seen: an unobserved one would be reported when it is collected.
        _ = ended.Exception;
        return ended.IsCompletedSuccessfully;
    }

    private sealed record Reading(SimulatedServer At, int Key, ReadConsistency Consistency, long Start, long NotBefore)
    {
        public Task<long>? Asked { get; set; }

        public long? Index { get; set; }
    }

    private sealed record Call(SimulatedServer From, SimulatedServer To, ReadConsistency Consistency, CoalescedRounds<ReadConsistency, long>.Round Round)
    {
        public long? ArrivesMs { get; init; }

        public required long EndsMs { get; init; }

        public long? ReturnsMs { get; set; }

        public Task<long>? Asked { get; set; }

        public long? Index { get; set; }
    }
}
