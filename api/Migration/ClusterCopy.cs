using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Http;
using Praetor.Core.Import;
using Praetor.Runtime.Archives;
using Praetor.Storage;

namespace Praetor.Api.Migration;

/// <summary>Ends a migration. The text is for the operator.</summary>
internal sealed class MigrationException(string message) : IOException(message);

/// <summary>A live cluster as it was at one moment.</summary>
/// <param name="Servers">Ids of its servers, which tell it from other clusters.</param>
/// <param name="State">What it held.</param>
/// <param name="Stamp">Names that state in a conditional restore. Empty if the cluster has no such restore.</param>
/// <param name="Time">That moment.</param>
internal sealed record ClusterCopy(IReadOnlyList<string> Servers, LoadedState State, string Stamp, DateTimeOffset Time)
{
    /// <summary>Empty if no node is registered yet.</summary>
    public string Datacenter => State.Root.Catalog.Nodes().FirstOrDefault(static node => node.Datacenter.Length > 0)?.Datacenter ?? "";

    /// <summary>Downloads the state of a cluster, which errors call <paramref name="role"/>.</summary>
    /// <exception cref="MigrationException">It cannot be read completely.</exception>
    public static async Task<ClusterCopy> TakeAsync(ConsulClient client, string role, ImportOptions options, DateTimeOffset now, CancellationToken cancellation)
    {
        try
        {
            using StreamedAnswer answer = await client.OpenAsync(new ApiQuery("/v1/snapshot"), cancellation).ConfigureAwait(false);
            if (answer.Error is { } refusal)
                throw new MigrationException(refusal);
            using FileStream spool = SpoolFile.Create();
            await (await answer.OpenAsync(cancellation).ConfigureAwait(false)).CopyToAsync(spool, cancellation).ConfigureAwait(false);
            using JsonDocument raft = (await client.GetAsync(new ApiQuery("/v1/operator/raft/configuration"), cancellation).ConfigureAwait(false)).ReadJson(out string? error)
                ?? throw new MigrationException(error!);
            string[] servers = [.. raft.RootElement.Field("Servers").Elements().Select(static server => server.Text("ID"))];
            return new ClusterCopy(servers, new LoadedState(ArchiveState.Read(spool, options, now, checksRecords: false, cancellation)), answer.Header(HeaderNames.Stamp), now);
        }
        catch (Exception cause) when (cause is IOException or InvalidDataException or HttpRequestException or UnauthorizedAccessException)
        {
            throw new MigrationException($"cannot read the {role}: {cause.Message}");
        }
    }
}
