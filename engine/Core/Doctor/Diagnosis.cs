namespace Praetor.Core.Doctor;

/// <summary>Turns what is known of a datacenter into findings, the worst first. Entry of this room. Pure.</summary>
public static class Diagnosis
{
    /// <summary>All findings.</summary>
    /// <param name="agents">The members that have not left.</param>
    public static List<Finding> Of(IReadOnlyList<SeenAgent> agents)
    {
        var found = new FindingList();
        agents = SymptomChecks.WithoutUnverified(agents, found);
        var quorum = new Quorum(agents);
        quorum.Check(found);
        MemberChecks.Check(agents, quorum, found);
        RefusedClientCheck.Check(agents, found);
        SickServers.Check(agents, found);
        StateCheck.Check(agents, found);
        MemoryChecks.Check(agents, found);
        HashSet<string> wrongClocks = ClockCheck.Check(agents, found);
        foreach (SeenAgent agent in agents)
        {
            if (agent.Facts is not { } facts)
                continue;
            ResourceChecks.Check(agent, facts, found);
            SettingChecks.Check(agent, facts, found);
            Expiries.CheckCertificates(agent, facts, found);
            if (!wrongClocks.Contains(agent.Name))
                Expiries.CheckBeginOfRoot(facts, found);
            foreach (Symptom symptom in facts.Symptoms)
            {
                if (!SymptomChecks.IsHearsay(symptom, agent, agents))
                    SymptomChecks.Check(symptom, found);
            }
        }

        // The state is the same on all servers.
        if (quorum.Newest?.Facts is { } state)
            Expiries.CheckTokens(state, found);
        BackupCheck.Check(agents, quorum.Newest, found);
        if (quorum.Newest?.Report is { AwaitsFinish: true })
        {
            found.Warn(Topics.Move, [], "The move from Consul has switched, but is not finished: the extra port is still open.",
                "Run `praetor move finish`. `praetor move status` shows what stops it.");
        }

        AddressCheck.Check(agents.SelectMany(static agent => agent.Facts?.Symptoms ?? []), found);
        return found.WorstFirst();
    }

    /// <summary>For a token that no server can check: only the quorum, with addresses in place of names.</summary>
    /// <param name="agents">The servers.</param>
    /// <param name="ownSkewMs">See <see cref="SeenAgent.SkewMs"/>. A wrong clock may be why the asked agent reaches no server.</param>
    /// <param name="lostAddresses">The symptoms of the asked agent's addresses, which may be the cause as well.</param>
    public static List<Finding> WithoutRights(IReadOnlyList<SeenAgent> agents, long ownSkewMs = 0, List<Symptom>? lostAddresses = null)
    {
        var found = new FindingList();
        new Quorum([.. agents.Select(static agent => agent with { IsHidden = true })]).Check(found);
        ClockCheck.CheckAsked(ownSkewMs, found);
        found.Warn(Topics.Acl, [], "No server can check the token now, so only the quorum was examined.",
            "Bring back the servers, or in a secondary datacenter the connection to the primary, and ask again.");
        AddressCheck.Check(lostAddresses ?? [], found);
        return found.WorstFirst();
    }
}
