using Praetor.Core.Memory;
using Praetor.Core.Ports;
using Praetor.Runtime.Admission;

namespace Praetor.Runtime.Server;

/// <summary>Both ends of the call by which a server asks another voter for its room. Thread-safe.</summary>
/// <param name="consensus">The voters, and the state.</param>
/// <param name="admission">Judges this server's memory. Optional.</param>
/// <param name="log">The log, whose end a voter should have applied.</param>
/// <param name="time">The clock.</param>
internal sealed class RoomCalls(ConsensusView consensus, WriteAdmission? admission, IRaftLog log, TimeProvider time)
{
    /// <summary>A voter that has not applied the asker's log within this time reports what it has.</summary>
    private static readonly TimeSpan s_catchUp = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan s_patience = TimeSpan.FromMilliseconds(MajorityRoom.PatienceMs);

    /// <summary>Lets admission ask the other voters.</summary>
    public void Connect(string ownId, IRpcClient calls) =>
        admission?.Voters = new VoterRooms(ownId, () => admission.Memory.Marks, () => consensus.Now.Servers, () => log.LastIndex,
            (id, question) => calls.CallAsync(consensus.ServerAddressOf(id), ServerMethod.Room, question, s_patience, consensus.Stopping),
            time);

    /// <summary>Answers an encoded <see cref="RoomQuestion"/>.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var question = RoomQuestion.Decode(request.Span);
        if (admission is null)
            return RoomReport.Unlimited.Encode();
        await consensus.WaitUntilAppliedAsync(question.Index, new HoldTime(time, s_catchUp), cancellation).ConfigureAwait(false);
        long applied = consensus.Published.Index;
        RoomReport report = await admission.ReportAsync(question.Claim, consensus.Published.Loaded).ConfigureAwait(false);
        return (report with { Index = applied }).Encode();
    }
}
