using Praetor.Core.Consensus;

namespace Praetor.Tests.Simulation.Sickness;

/// <summary>The rounds of a server's <c>CallCheck</c>, with the product's <see cref="CallRule"/>.</summary>
internal sealed class SickCalls(SickWorld world, SickServer server)
{
    private const int ProbeBytes = 10_000;

    private long _term;
    private CallFault _fault;
    private bool _sendsAgentsAway;
    private string? _lostId;

    public bool SendsAgentsAway => _sendsAgentsAway && _term == server.Core.Term && world.Missing != MissingRepair.KeepsAgentsWithoutCalls;

    public void Start() => world.After(CallRule.PauseMs, Look);

    /// <summary>The model waits for the connection to break, as a system does that tells nothing of retransmissions.</summary>
    public void OnLost(SickServer called) => _lostId = called.Id;

    private bool Reaches(SickServer from, SickServer to) => world.Network.Carries(from, to, ProbeBytes, answerBytes: ProbeBytes);

    private void Look()
    {
        Raft core = server.Core;
        bool isInDoubt = _lostId == core.LeaderId || (_fault != CallFault.None && core.Term == _term);
        bool hasGivenWay = core.CampaignsLast && core.Term != _term;
        if ((isInDoubt || hasGivenWay) && core is { Role: RaftRole.Follower, LeaderId: { } id })
            Judge(world.Find(id), core.Term, asksWitnesses: isInDoubt);
        else
            Start();
    }

    private void Judge(SickServer leader, long term, bool asksWitnesses)
    {
        _lostId = null;
        if (Reaches(server, leader))
        {
            Take(term, CallFault.None);
            return;
        }

        List<SickServer> others = world.Servers.FindAll(other => asksWitnesses && other != server && other != leader);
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
        _sendsAgentsAway = CallRule.SendsAgentsAway(fault, _term == term ? _fault : CallFault.None);
        _term = term;
        _fault = fault;
        if (world.Missing != MissingRepair.StaysWithoutCalls)
            server.Step(RaftEvent.BlameLeader(world.NowMs, fault == CallFault.Leader ? term : 0));
        Start();
    }
}
