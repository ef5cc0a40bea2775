namespace Praetor.Core.Doctor;

/// <summary>Findings about the backups that the leader or a <c>snapshot agent</c> makes.</summary>
internal static class BackupCheck
{
    public static void Check(IReadOnlyList<SeenAgent> agents, SeenAgent? newest, FindingList found)
    {
        List<SeenAgent> servers = [.. agents.Where(static agent => agent is { IsServer: true, Facts.IsDev: false })];
        List<SeenAgent> without = servers.FindAll(static server => server.Facts is { MakesBackups: false, HasBackupAgent: false });
        if (without.Count > 0)
        {
            found.Warn(Topics.Backups, without,
                without.Count < servers.Count ? "No backups are made while one of these servers leads." : "No backups are made.",
                "Add a snapshot_agent block to all servers, or run `praetor snapshot agent`. "
                + "If another program saves snapshots, use `doctor -skip=backups`.");
        }

        // The servers tell each other of their backups, so one of them speaks for all.
        servers.RemoveAll(without.Contains);
        if ((servers.Find(server => server.Id == newest?.Id) ?? servers.FirstOrDefault()) is not { Facts: { } facts } speaker)
            return;
        // Only the leader knows of the newest backup. Another server does not count what lies on one that is down.
        bool isLate = speaker.Report?.LeaderId == speaker.Id && facts.BackupIntervalMs > 0
            && facts.BackupAgeMs > (facts.BackupIntervalMs * Thresholds.BackupLateIntervals) + Thresholds.BackupGraceMs;
        if (isLate || facts.BackupError.Length > 0)
        {
            string age = isLate ? $"There has been no good backup for {Words.Duration(facts.BackupAgeMs)}. " : "";
            string error = facts.BackupError.Length > 0 ? $"The last backup failed: {facts.BackupError.TrimEnd('.')}." : "";
            found.Add(isLate, Topics.Backups, facts.MakesBackups ? [speaker] : [], (age + error).TrimEnd(),
                "Backups need a leader, and a directory or bucket that exists, has free space, and is writable. "
                + "The log of the leader or of `snapshot agent` has the details.");
        }

        if (facts.Unrestored.Length > 0)
        {
            found.Add(true, Topics.Backups, [speaker], $"A restore is due: {facts.Unrestored.TrimEnd('.')}.",
                "Run `praetor snapshot restore` with that snapshot before programs write new data (runbooks/restore.md).");
        }
    }
}
