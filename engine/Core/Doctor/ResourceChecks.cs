namespace Praetor.Core.Doctor;

/// <summary>Findings about one agent's disk and collector.</summary>
internal static class ResourceChecks
{
    public static void Check(SeenAgent agent, AgentFacts facts, FindingList found)
    {
        CheckDamage(agent, found);
        bool isFull = facts.FreeBytes < Thresholds.DiskCriticalBytes;
        long mark = Math.Min(Thresholds.DiskWarningBytes, facts.DiskBytes / 100 * Thresholds.DiskWarningPercent);
        // A client agent writes a few small files.
        if (facts.DiskBytes > 0 && (facts.FreeBytes < mark || (isFull && agent.IsServer)))
        {
            found.Add(isFull && agent.IsServer, Topics.Disk, [agent],
                $"The disk of the data directory has {Words.Size(facts.FreeBytes)} of {Words.Size(facts.DiskBytes)} free.",
                "Free or add space, but delete nothing in the data directory. A server stops when it cannot write its log.");
        }

        // No other server can replace a development server.
        if (facts is { IsDev: false, ElectionTimeoutMs: > 0 }
            && facts.PauseMs >= facts.ElectionTimeoutMs * Thresholds.PauseWarningPercent / 100)
        {
            found.Warn(Topics.Memory, [agent],
                $"Within the last hour the garbage collector paused the server for {Words.Number(facts.PauseMs)} ms. "
                + $"A leader that is silent for the election timeout of {Words.Number(facts.ElectionTimeoutMs)} ms is replaced.",
                "Give the server more memory and processor time, or raise performance.raft_multiplier above 5 on all servers.");
        }
    }

    private static void CheckDamage(SeenAgent server, FindingList found)
    {
        Warn(DiskDamage.LostData, "found that a part of its Raft log or its vote was gone",
            "It will recover. Unless you emptied the directory, check the disk, and never start a server from an earlier copy.");
        Warn(DiskDamage.DroppedWrite, "dropped a damaged last write. It is the only voter, so an acknowledged write may be lost",
            "Repeat the last writes before its start, and check the disk. Three servers survive this without a loss.");
        Warn(DiskDamage.Snapshot, "could not read one of its snapshots", "It replaces the snapshot by itself. Check the disk.");

        void Warn(DiskDamage damage, string text, string remedy)
        {
            if (server.Report is { } report && (report.Damage & damage) != 0)
            {
                found.Warn(Topics.Disk, [server], $"Within the last {Words.Number(Thresholds.DamageHours)} hours the server {text}.",
                    $"{remedy} Its log has the details. A restart ends this finding.");
            }
        }
    }
}
