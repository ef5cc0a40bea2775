using Praetor.Core.Consensus;

namespace Praetor.Tests.Consensus;

/// <summary>What a leader sends to a follower whose log it does not know yet.</summary>
public partial class RaftTests
{
    [Fact]
    public void Long_entries_are_sent_once_however_late_a_probe_is_answered()
    {
        Raft raft = Elected(s_three);
        Step(raft, RaftEvent.Propose(10_000, Enumerable.Repeat(100_000, 3).ToArray()));
        int sent = 0;
        for (long now = 10_100; now <= 10_500; now += 100)
            sent += EntriesForS2(Step(raft, RaftEvent.Tick(now)));

        sent += EntriesForS2(Step(raft, RaftEvent.Received(10_500, Reply(raft, "s2", 0))));

        Assert.Equal(raft.LastIndex, sent);

        static int EntriesForS2(RaftEffects effects) =>
            effects.Messages.Where(static message => message.To == "s2").Sum(static message => message.Count);
    }
}
