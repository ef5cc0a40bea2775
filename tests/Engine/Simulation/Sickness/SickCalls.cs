using Praetor.Core.Consensus;

namespace Praetor.Tests.Simulation.Sickness;

/// <summary>The rounds of a server's <c>CallCheck</c>, with the product's <see cref="CallRule"/>.</summary>
internal sealed class SickCalls(SickWorld world, SickServer server)
{
    private const int ProbeBytes = 10_000;

    private long _term;
    private CallFault _fault;
    private bool _isInDoubt;
    private bool _isJudging;

    public bool SendsAgentsAway =>
        _fault == CallFault.Follower && _term == server.Core.Term && world.Missing != MissingRepair.KeepsAgentsWithoutCalls;

    public void Doubt(SickServer called)
    {
        _isInDoubt |= called.Id == server.Core.LeaderId;
        if (!_isJudging)
            Judge();
    }

    private bool Reaches(SickServer from, SickServer to) => world.Network.Carries(from, to, ProbeBytes, answerBytes: ProbeBytes);

    private void Judge()
    {
        _isJudging = _isInDoubt || _fault != CallFault.None;
        _isInDoubt = false;
        if (!_isJudging)
            return;
        long term = server.Core.Term;
        if (server.Core is not { Role: RaftRole.Follower, LeaderId: { } id } || Reaches(server, world.Find(id)))
        {
            Take(term, CallFault.None);
            return;
        }

        SickServer leader = world.Find(id);
        List<SickServer> others = world.Servers.FindAll(other => other != server && other != leader);
        List<SickServer> answering = others.FindAll(other => Reaches(server, other));
        int witnesses = world.Missing == MissingRepair.BlameWithoutWitnesses
            ? others.Count
            : answering.Count(other => !Reaches(other, leader));
        CallFault fault = CallRule.Blame(server.Core.Servers, server.Id, witnesses);
        world.After(answering.Count == others.Count ? CallRule.ProbeMs : CallRule.WitnessMs,
            () => Take(term, server.Core.Term == term && server.Contact.IsKnown ? fault : CallFault.None));
    }

    private void Take(long term, CallFault fault)
    {
        world.Trace($"{server.Id} judges its calls in term {term}: {fault}");
        _term = term;
        _fault = fault;
        if (world.Missing != MissingRepair.StaysWithoutCalls)
            server.Step(RaftEvent.BlameLeader(world.NowMs, fault == CallFault.Leader ? term : 0));
        world.After(CallRule.PauseMs, Judge);
    }
}
