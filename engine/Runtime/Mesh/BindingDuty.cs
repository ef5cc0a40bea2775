using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Binding;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State;
using Praetor.Core.State.ConfigEntries;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Mesh;

/// <summary>Duty of the leader: binds routes to API gateways and keeps the statuses of both current (mesh 4.11).</summary>
/// <param name="server">The server.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class BindingDuty(ServerRuntime server, TimeProvider time, ILogger log)
{
    private const int BurstWrites = 20;

    private static readonly TimeSpan s_leastGap = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_longestWait = TimeSpan.FromHours(1);

    private readonly DutyState _writing = new("gateway statuses");
    private readonly EntryWrites _writes = new(server);
    private readonly EntryFollower _followed = new();

    // What the last finished round has read; null if a round is due.
    private BindingInputs? _inputs;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using WatchTicket entries = server.Watches.Register(WatchTopic.Table(WatchTable.ConfigEntries));
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task leadershipChange = server.NextLeadershipChange;
            if (!server.IsReadyLeader)
            {
                // A follower keeps no old entries alive.
                _inputs = null;
                _followed.MoveTo(EntryTable.Empty);
                _writing.Set(null);
                await leadershipChange.WaitAsync(cancellation).ConfigureAwait(false);
                continue;
            }

            bool isDone = !HasNews() || await TryBindAsync(cancellation).ConfigureAwait(false);
            if (!isDone)
                _inputs = null;
            // A former leader that leads again has been woken by the changes of others.
            await entries.WaitAsync(isDone && !_writing.IsFailing ? s_longestWait : s_retryPause, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>True if an entry has changed that can change a binding or a status. Intentions, for example, cannot.</summary>
    private bool HasNews()
    {
        if (_inputs is null)
            return true;
        bool hasNews = false;
        foreach ((_, EntryRecord? before, EntryRecord? after) in _followed.MoveTo(server.Root.ConfigEntries))
        {
            EntryRecord changed = (after ?? before)!;
            hasNews = hasNews || _inputs.Contains(changed.Kind, changed.Name);
        }

        return hasNews;
    }

    /// <summary>Judges and writes until all entries are as they must be. Returns false if this server cannot write at the moment.</summary>
    private async Task<bool> TryBindAsync(CancellationToken cancellation)
    {
        try
        {
            bool hasChanged = true;
            while (hasChanged && server.IsReadyLeader)
            {
                EntryTable entries = (await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false)).ConfigEntries;
                _followed.MoveTo(entries);
                _inputs = new BindingInputs(entries);
                WantedEntry[] changes = [.. GatewayBinding.Changes(
                    _inputs, server.Datacenter, time.GetUtcNow(), route => entries.Find(route.Kind.Name, route.Name)!.CreateIndex)];
                hasChanged = await WriteAsync(entries, changes, cancellation).ConfigureAwait(false);
            }

            return !hasChanged;
        }
        catch (Exception lost) when (FailedWrite.CanRetry(lost))
        {
            return false;
        }
    }

    /// <summary>Writes each change unless a client has changed its entry meanwhile. False if there were none but refused ones.</summary>
    private async Task<bool> WriteAsync(EntryTable judged, WantedEntry[] changes, CancellationToken cancellation)
    {
        bool hasChanged = false;
        string? lastRefusal = null;
        long burstStart = time.GetTimestamp();
        for (int i = 0; i < changes.Length && server.IsReadyLeader; i++)
        {
            (EntryKind kind, string name, ConfigEntry? entry) = changes[i];
            long expected = judged.Find(kind.Name, name)?.ModifyIndex ?? 0;
            EntryChange change = entry is null ? EntryChange.Delete(kind, name, expected) : EntryChange.Set(entry, expected);
            CommandResult result = await _writes.ApplyAsync(_ => change, caller: null, cancellation).ConfigureAwait(false);
            // A refused entry stays as it is until an entry changes.
            if (result.Refusal is { } refusal)
            {
                MeshLog.EntryNotUpdated(log, kind.Name, name, refusal);
                lastRefusal = $"{kind.Name}/{name}: {refusal}";
            }

            hasChanged |= result.Refusal is null;
            if (i % BurstWrites < BurstWrites - 1)
                continue;
            // Writes of entries conflict with each other. Without a gap, a client at another server would lose every attempt.
            await time.Delay((time.GetElapsedTime(burstStart) / 4) + s_leastGap, cancellation).ConfigureAwait(false);
            burstStart = time.GetTimestamp();
        }

        _writing.Set(lastRefusal);
        return hasChanged;
    }
}
