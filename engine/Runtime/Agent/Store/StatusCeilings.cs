using System.Collections.Concurrent;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Store;

/// <summary>
/// The status that each check's own token wrote last. The agent token may restore that status, and no better one (http-agent 4.2).
/// Passing is not stored, so a check without a stored ceiling may recover. Thread-safe for different checks.
/// </summary>
internal sealed class StatusCeilings(RegistrationFiles files)
{
    /// <summary>A ceiling is stored as an expired result with this prefix.</summary>
    private const string Prefix = "\0ceiling:";

    private readonly ConcurrentDictionary<string, string> _statuses = new(concurrencyLevel: 1, capacity: 0, StringComparer.Ordinal);

    /// <summary>Takes the ceilings out of the results of the last run, and drops those of checks that are gone.</summary>
    public void TakeFrom(List<StoredCheckState> results, LocalSnapshot local)
    {
        foreach (StoredCheckState stored in results.FindAll(IsCeiling))
        {
            string checkId = stored.CheckId[Prefix.Length..];
            if (local.Checks.ContainsKey(checkId))
                _statuses[checkId] = stored.Status;
            else
                files.RemoveResult(stored.CheckId);
        }

        results.RemoveAll(IsCeiling);
    }

    /// <summary>Returns the status of a check, or its ceiling if that is worse.</summary>
    public string Limit(CheckRecord check) =>
        _statuses.TryGetValue(check.CheckId, out string? ceiling) && CheckStatus.IsWorse(ceiling, check.Status) ? ceiling : check.Status;

    /// <summary>Makes the status of a check its ceiling.</summary>
    public void Set(CheckRecord check)
    {
        if (check.Status == CheckStatus.Passing)
        {
            Remove(check.CheckId);
        }
        else if (_statuses.GetValueOrDefault(check.CheckId) != check.Status)
        {
            _statuses[check.CheckId] = check.Status;
            files.PutResult(Prefix + check.CheckId, check.Status, "", DateTimeOffset.UnixEpoch);
        }
    }

    /// <summary>Forgets the ceiling of a check.</summary>
    public void Remove(string checkId)
    {
        if (_statuses.TryRemove(checkId, out _))
            files.RemoveResult(Prefix + checkId);
    }

    private static bool IsCeiling(StoredCheckState stored) => stored.CheckId.StartsWith(Prefix, StringComparison.Ordinal);
}
