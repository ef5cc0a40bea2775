using System.Text.Json;
using Microsoft.Extensions.Logging;
using Praetor.Api.Cli.Locks;
using Praetor.Api.Client;
using Praetor.Api.Config;
using Praetor.Core.Background;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Backups;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>Takes backups through the HTTP API: once, or on a schedule while it holds a lock (cli 12.2).</summary>
internal sealed partial class SnapshotAgent(ConsulClient client, BackupSettings settings, CliIo io, ILogger log)
{
    /// <summary>Longer than another instance needs to take the lock.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(10);

    private readonly BackupSchedule _schedule = new(settings.Plan(io.PathOf(""), SnapshotSource.CloudOf(io)), io.Time, log);
    private readonly SnapshotAgentService _service = new(client, settings, io.Time);

    /// <summary>Runs until it is done or cancelled. Returns null, or the error that has ended it.</summary>
    /// <param name="datacenter">The datacenter that the client asks; empty for that of its agent.</param>
    /// <param name="cancellation">Stops it.</param>
    public async Task<string?> RunAsync(string? datacenter, CancellationToken cancellation)
    {
        bool isOnce = settings.Interval == TimeSpan.Zero;
        try
        {
            await _schedule.LookAsync(cancellation).ConfigureAwait(false);
            if (_schedule.ErrorAfter(0) is { } unusable)
                return unusable;
            if (isOnce)
                return await TakeAsync(cancellation).ConfigureAwait(false) ? null : _schedule.ErrorAfter(0);
            return await RegisterAsync(datacenter, cancellation).ConfigureAwait(false)
                ?? await ServeAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return isOnce ? "interrupted" : null;
        }
    }

    /// <summary>Waits for an agent that is not there yet. Returns the error if waiting would not help.</summary>
    private async Task<string?> RegisterAsync(string? datacenter, CancellationToken cancellation)
    {
        if (datacenter is { Length: > 0 })
        {
            // The nearest comes first.
            ApiAnswer listed = await client.GetAsync(new ApiQuery("/v1/catalog/datacenters"), cancellation).ConfigureAwait(false);
            using JsonDocument? known = listed.ReadJson(out _);
            if (known?.RootElement is { ValueKind: JsonValueKind.Array } names && names.GetArrayLength() > 0
                && !names[0].ToString().Equals(datacenter, StringComparison.OrdinalIgnoreCase))
                return $"the agent is not in the datacenter {datacenter}. Use an agent there, or -interval=0";
        }

        while (await _service.RegisterAsync(cancellation).ConfigureAwait(false) is { Error: { } error } answer)
        {
            if (answer.Status is 400 or 403)
                return $"cannot register the service {settings.Service}: {error}";
            Retrying(log, error);
            await io.Time.Delay(s_pause, cancellation).ConfigureAwait(false);
        }

        return null;
    }

    private async Task<string?> ServeAsync(CancellationToken cancellation)
    {
        Note(log, "Snapshot agent running");
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task registered = _service.KeepAsync(ended.Token);
        try
        {
            while (true)
            {
                if (await CompeteAsync(cancellation).ConfigureAwait(false) is { } error)
                    Retrying(log, error);
                await io.Time.Delay(s_pause, cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await registered.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits for the lock, and saves while it is held. Returns why that has ended.</summary>
    private async Task<string?> CompeteAsync(CancellationToken cancellation)
    {
        Note(log, "Waiting to obtain leadership...");
        var form = new LockKey(new LockStore(client), settings.Text("snapshot.lock_key", "consul-snapshot/lock").TrimStart('/'));
        (LockSession? session, string? error) = await LockSession.CreateAsync(
            client, io.Time, "Consul Snapshot Agent", form.SessionBehavior, cancellation).ConfigureAwait(false);
        if (session is null)
            return error;
        await using (session.ConfigureAwait(false))
        {
            var patience = new LockPatience(TimeSpan.Zero, MonitorRetries: 3);
            (HeldLock? held, error) = await HeldLock.AcquireAsync(form, session, io.Time, patience, cancellation).ConfigureAwait(false);
            if (held is null)
                return error;
            await using (held.ConfigureAwait(false))
            {
                Note(log, "Obtained leadership");
                using var leading = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                Task saving = SaveAsync(leading.Token);
                bool isLost = await Task.WhenAny(saving, held.Lost).ConfigureAwait(false) != saving;
                await leading.CancelAsync().ConfigureAwait(false);
                await saving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await held.ReleaseAsync().ConfigureAwait(false);
                // After failures the check stays, and shows why.
                if (isLost)
                    await _service.WithdrawAsync(cancellation).ConfigureAwait(false);
                return cancellation.IsCancellationRequested ? null
                    : isLost ? "leadership was lost" : saving.Exception?.Message ?? "leadership was given up, because snapshots fail";
            }
        }
    }

    /// <summary>Returns after too many failures in a row.</summary>
    private async Task SaveAsync(CancellationToken cancellation)
    {
        await _schedule.LookAsync(cancellation).ConfigureAwait(false);
        for (int failures = 0; ;)
        {
            long newest = _schedule.Newest(static _ => true), lastGood = _schedule.Newest(static file => !file.IsUnrestored);
            long behindOther = _schedule.Newest(file => file.IsUnrestored && _schedule.EarlierThan(file.ClusterId) > 0);
            (string status, string output) = _schedule.ErrorAfter(newest) is { } error ? (CheckStatus.Critical, error)
                : behindOther > lastGood ? (CheckStatus.Warning, BackupSchedule.Unrestored(_schedule.PathOf(lastGood)))
                : (CheckStatus.Passing, newest > lastGood ? "No client has written to this cluster"
                    : newest > 0 ? $"Saved snapshot {_schedule.PathOf(newest)}" : "No snapshot yet");
            long reported = behindOther > lastGood ? lastGood : newest;
            if (await _service.ReportAsync(status, output, reported, cancellation).ConfigureAwait(false) is { } unreported)
                Retrying(log, unreported);
            if (failures >= Math.Max(settings.MaxFailures, 1))
                return;
            // Short waits notice a clock that was set, and a machine that slept.
            while (_schedule.UntilDue(newest) is { Ticks: > 0 } wait)
            {
                wait = wait < s_pause ? wait + TimeSpan.FromMilliseconds(1) : s_pause;
                await io.Time.Delay(wait, cancellation).ConfigureAwait(false);
            }

            failures = await TakeAsync(cancellation).ConfigureAwait(false) ? 0 : failures + 1;
        }
    }

    private async Task<bool> TakeAsync(CancellationToken cancellation)
    {
        return await _schedule.TakeAsync(Download, earlierElsewhere: null, pace: null, cancellation).ConfigureAwait(false) is not null;

        // The schedule's thread may block.
        void Download(Stream output) => DownloadAsync(output, cancellation).GetAwaiter().GetResult();
    }

    private async Task DownloadAsync(Stream output, CancellationToken cancellation)
    {
        ApiQuery query = new ApiQuery("/v1/snapshot").WithFlag("stale", _schedule.Plan.IsStale);
        using StreamedAnswer answer = await client.OpenAsync(query, cancellation).ConfigureAwait(false);
        if (answer.Error is { } error)
            throw new IOException(error);
        await (await answer.OpenAsync(cancellation).ConfigureAwait(false)).CopyToAsync(output, cancellation).ConfigureAwait(false);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Text}")]
    private static partial void Note(ILogger log, string text);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Trying again: error={Error}")]
    private static partial void Retrying(ILogger log, string error);
}
