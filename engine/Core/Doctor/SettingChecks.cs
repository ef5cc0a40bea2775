namespace Praetor.Core.Doctor;

/// <summary>Findings about one agent's configuration.</summary>
internal static class SettingChecks
{
    public static void Check(SeenAgent agent, AgentFacts facts, FindingList found)
    {
        if (facts.IsDev)
        {
            found.Warn(Topics.Settings, [agent],
                "Development mode: all data is lost when the agent stops, and nothing is secured by default.",
                "For a cluster that must last, use `praetor init` in place of -dev.");
        }

        if (!facts.EncryptsGossip && !facts.IsDev)
        {
            found.Warn(Topics.Encryption, [agent], "Gossip is sent or accepted without encryption: any program can join.",
                "Set encrypt to one key from `praetor keygen` on all agents, and leave both encrypt_verify settings on.");
        }

        if (!facts.VerifiesRpc && !facts.IsDev)
        {
            found.Warn(Topics.Encryption, [agent], "Calls to servers lack TLS or its verification: other programs can act as a server.",
                "Set verify_outgoing and verify_server_hostname in tls.internal_rpc, and on servers verify_incoming.");
        }

        if (facts.AllowsByDefault)
        {
            found.Warn(Topics.Acl, [agent], "ACLs allow whatever no rule denies, also without a token.",
                "Give all programs their tokens, then set acl.default_policy = \"deny\".");
        }

        foreach (string setting in facts.IdleSettings)
            found.Warn(Topics.Settings, [agent], $"{setting.TrimEnd('.')}.", "Correct or remove the setting, and restart the agent.");
        foreach (string note in facts.Notes)
            found.Add(false, Topics.Settings, [agent], $"{note}.", "None is needed. The settings can be removed.", isNote: true);
        if (facts.PendingKeys.Count > 0)
        {
            found.Warn(Topics.Settings, [agent], $"Changed, but not in effect before a restart: {string.Join(", ", facts.PendingKeys)}.",
                "Restart the agent, and servers one at a time.");
        }
    }
}
