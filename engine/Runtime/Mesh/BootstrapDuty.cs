using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Mesh;

/// <summary>
/// Duty of a new leader: writes the config entries of the configuration files that do not exist yet (mesh 3). Each leader does this once, so an entry that an operator
/// deletes is gone until another server leads.
/// </summary>
/// <param name="server">The server.</param>
/// <param name="entries">Returns the entries, which a reload of the configuration may change.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class BootstrapDuty(ServerRuntime server, Func<IReadOnlyList<ConfigEntry>> entries, TimeProvider time, ILogger log)
{
    private readonly DutyState _writing = DutyState.Lapsing("configured entries");
    private readonly EntryWrites _writes = new(server);

    /// <summary>Why this leader could not write an entry, by its kind and name.</summary>
    private readonly Dictionary<(string Kind, string Name), string> _refused = [];
    private long? _doneTerm;

    /// <summary>Called when this leader has tried to write each entry.</summary>
    public Action? Finished { get; init; }

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        new DutyRounds(server, time).RunAsync(() => TryWriteAsync(cancellation), cancellation);

    /// <summary>Returns false if this server cannot write at the moment, or a refused entry is still missing.</summary>
    private async Task<bool> TryWriteAsync(CancellationToken cancellation)
    {
        if (server.ReadyTerm is not { } term)
            return true;
        if (term == _doneTerm)
            return !ReportMissing();
        _refused.Clear();
        try
        {
            foreach (ConfigEntry entry in entries())
            {
                CommandResult result = await _writes.ApplyAsync(
                    root => root.ConfigEntries.FindAny(entry.Kind, entry.Name) is null ? EntryChange.Set(entry, expected: 0) : EntryChange.None, caller: null, cancellation).ConfigureAwait(false);
                if (result.Refusal is not { } refusal)
                    continue;
                MeshLog.EntryNotWritten(log, entry.Kind.Name, entry.Name, refusal);
                _refused[(entry.Kind.Name, entry.Name)] = refusal;
            }

            _doneTerm = term;
            Finished?.Invoke();
            return !ReportMissing();
        }
        catch (Exception lost) when (FailedWrite.CanRetry(lost))
        {
            return false;
        }
    }

    /// <summary>Reports a refused entry that is still configured, and that no client has written since. False if there is none.</summary>
    private bool ReportMissing()
    {
        foreach (ConfigEntry entry in _refused.Count > 0 ? entries() : [])
        {
            string kind = entry.Kind.Name;
            string name = entry.Name;
            if (_refused.TryGetValue((kind, name), out string? refusal) && server.Root.ConfigEntries.FindAny(entry.Kind, name) is null)
            {
                _writing.Set($"{kind}/{name}: {refusal}");
                return true;
            }
        }

        _refused.Clear();
        _writing.Set(null);
        return false;
    }
}
