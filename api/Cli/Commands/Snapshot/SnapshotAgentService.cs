using Praetor.Api.Client;
using Praetor.Api.Config;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Backups;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>The service of a <c>snapshot agent</c> at its agent. One check says that it is alive, another how its backups fare.</summary>
internal sealed class SnapshotAgentService(ConsulClient client, BackupSettings settings, TimeProvider time)
{
    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(10);

    private readonly string _id = $"{settings.Service}:{Guid.NewGuid()}";

    /// <summary>Registers the service as alive.</summary>
    public Task<ApiAnswer> RegisterAsync(CancellationToken cancellation) => PutAsync("service/register", CompactJson.ObjectBytesOf(json =>
    {
        json.Member("ID"u8, _id);
        json.Member("Name"u8, settings.Service);
        json.Name("Check"u8);
        json.BeginObject();
        json.Member("CheckID"u8, $"{_id}:alive");
        json.Member("Name"u8, "Consul Snapshot Agent Alive");
        json.Member("Status"u8, CheckStatus.Passing);
        json.Member("TTL"u8, Format(3 * s_heartbeat));
        if (settings.DeregisterAfter > TimeSpan.Zero)
            json.Member("DeregisterCriticalServiceAfter"u8, Format(settings.DeregisterAfter));
        json.EndObject();
    }), cancellation);

    /// <summary>Keeps the service alive until cancelled, and then deregisters it.</summary>
    public async Task KeepAsync(CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                await time.Delay(s_heartbeat, cancellation).ConfigureAwait(false);
                // The agent may have lost it. Other errors also end the session, which is logged.
                if ((await PutAsync($"check/pass/{_id}:alive", null, cancellation).ConfigureAwait(false)).Error is not null)
                    await RegisterAsync(cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            using var limit = time.Deadline(s_heartbeat);
            await PutAsync($"service/deregister/{_id}", null, limit.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Sets the check of the backups, which servers read. Returns null, or the error.</summary>
    public async Task<string?> ReportAsync(string status, string output, long lastId, CancellationToken cancellation)
    {
        byte[] check = CompactJson.ObjectBytesOf(json =>
        {
            json.Member("ID"u8, $"{_id}:saving");
            json.Member("ServiceID"u8, _id);
            json.Member("Name"u8, SnapshotAgentCheck.Name);
            json.Member("Notes"u8, SnapshotAgentCheck.Notes(settings.Interval, lastId));
            json.Member("Status"u8, status);
            json.Member("TTL"u8, Format((2 * settings.Interval) + TimeSpan.FromMinutes(1)));
        });
        byte[] update = CompactJson.ObjectBytesOf(json =>
        {
            json.Member("Status"u8, status);
            json.Member("Output"u8, output);
        });
        Task<ApiAnswer> UpdateAsync() => PutAsync($"check/update/{_id}:saving", update, cancellation);
        // A check that exists takes the output first, so that it reaches the catalog with the notes.
        await UpdateAsync().ConfigureAwait(false);
        return (await PutAsync("check/register", check, cancellation).ConfigureAwait(false)).Error
            ?? (await UpdateAsync().ConfigureAwait(false)).Error;
    }

    /// <summary>Removes the check of the backups.</summary>
    public Task WithdrawAsync(CancellationToken cancellation) => PutAsync($"check/deregister/{_id}:saving", null, cancellation);

    private static string Format(TimeSpan duration) => GoDuration.Format(GoDuration.FromTimeSpan(duration));

    private Task<ApiAnswer> PutAsync(string path, byte[]? body, CancellationToken cancellation) =>
        client.PutAsync(new ApiQuery($"/v1/agent/{ApiQuery.EscapePath(path)}"), body, cancellation);
}
