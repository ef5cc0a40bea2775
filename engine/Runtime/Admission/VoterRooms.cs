using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Memory;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Admission;

/// <summary>Runs <see cref="MajorityRoom"/>: asks the other voters for their room, as writes need it. Thread-safe.</summary>
/// <param name="ownId">Node id of this server.</param>
/// <param name="ownMarks">Returns its marks.</param>
/// <param name="servers">Returns the configuration.</param>
/// <param name="lastIndex">Returns the end of the log.</param>
/// <param name="ask">Sends a question to a voter, and ends within <see cref="MajorityRoom.PatienceMs"/>.</param>
/// <param name="time">The clock.</param>
internal sealed class VoterRooms(string ownId, Func<MemoryMarks> ownMarks, Func<ClusterConfiguration> servers, Func<long> lastIndex,
    Func<string, byte[], ValueTask<ReadOnlyMemory<byte>>> ask, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly MajorityRoom _room = new(ownMarks);
    private readonly ChangeSignal _answered = new();
    private ClusterConfiguration? _servers;
    private volatile MajorityFigures _figures = MajorityFigures.Unlimited;

    /// <summary>What is known of the majority since the last event.</summary>
    public MajorityFigures Figures => _figures;

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    /// <inheritdoc cref="MajorityRoom.Spend"/>
    public void Spend(long bytes) => Run(nowMs => _room.Spend(bytes, nowMs));

    /// <inheritdoc cref="MajorityRoom.Outdate"/>
    public void Outdate() => Run(_ => _room.Outdate());

    /// <summary>True if enough voters have room for a claim. It then takes so much of their credit.</summary>
    public async ValueTask<bool> FitsAsync(MemoryClaim claim, long costBytes)
    {
        RoomInquiry? inquiry = null;
        MemoryVerdict verdict = default;
        while (true)
        {
            Task answered = _answered.Next;
            Run(nowMs => verdict = _room.Judge(inquiry ??= _room.Inquire(claim, costBytes, nowMs), nowMs));
            if (verdict != MemoryVerdict.Waits)
                return verdict == MemoryVerdict.Fits;
            var left = TimeSpan.FromMilliseconds(Math.Max(inquiry!.EndsAtMs - NowMs, 1));
            await answered.WithinAsync(left, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Gives the core an event, and asks the questions that follow.</summary>
    private void Run(Action<long> step)
    {
        KeyValuePair<string, MemoryClaim>[] questions;
        lock (_gate)
        {
            if (servers() is var now && !ReferenceEquals(now, _servers))
                SetVoters(now);
            long nowMs = NowMs;
            step(nowMs);
            _figures = _room.FiguresAt(nowMs);
            questions = [.. _room.ToAsk];
            _room.ToAsk.Clear();
        }

        foreach ((string id, MemoryClaim claim) in questions)
            Duties.OfProcess.Track("question for room", Task.Run(() => AskAsync(id, claim)));
    }

    private void SetVoters(ClusterConfiguration now)
    {
        _servers = now;
        IEnumerable<string> others = now.Servers.Where(server => server.IsVoter && server.Id != ownId).Select(static server => server.Id);
        _room.SetVoters(others, now.IsVoter(ownId) ? now.Majority - 1 : now.Majority);
    }

    private async Task AskAsync(string id, MemoryClaim claim)
    {
        RoomReport? report = null;
        long index = 0;
        try
        {
            index = lastIndex();
            report = RoomReport.Decode((await ask(id, new RoomQuestion(claim, index).Encode()).ConfigureAwait(false)).Span);
        }
        catch (Exception failure)
            when (failure is ServerCallException or ServerErrorException or OperationCanceledException or ObjectDisposedException)
        {
            // The voter is silent, or this server stops.
        }
        finally
        {
            Run(_ => _room.Answer(id, report, index));
            _answered.Raise();
        }
    }
}
