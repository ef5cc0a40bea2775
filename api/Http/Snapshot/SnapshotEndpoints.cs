using System.IO.Pipelines;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Restore;
using Praetor.Runtime;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Snapshot;

/// <summary>Archives of the whole state: <c>/v1/snapshot</c> (http-core 8.4). Thread-safe.</summary>
/// <param name="archives">Writes and restores the archives.</param>
/// <param name="newSpool">A file that is gone when it is closed, for an archive that is to be checked before it is restored.</param>
public sealed class SnapshotEndpoints(ArchiveJobs archives, Func<FileStream> newSpool)
{
    private const string Gzip = "application/x-gzip";

    /// <summary>Bytes of an archive that wait for a slow client; then its writing waits.</summary>
    private const int MaxWaitingBytes = 1024 * 1024;

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        // An archive holds every token: reading it takes as much as writing (acl 4).
        RouteRules rules = (RouteRules.State with { Scopes = ScopeRefusals.None }).Needing(AclResource.Acl, AclLevel.Write);
        // GET /v1/snapshot: Downloads an archive of the whole state.
        routes.Map("GET", "/v1/snapshot", SaveAsync, rules, isStream: true);
        // PUT /v1/snapshot: Replaces the whole state with an archive of Praetor or of Consul.
        routes.Map("PUT", "/v1/snapshot", RestoreAsync, rules, isStream: true);
    }

    private async ValueTask SaveAsync(ApiRequest request)
    {
        QueryOptions options = request.ReadOptions;
        StateRoot root = await request.ReadStateAsync().ConfigureAwait(false);
        request.SetMetadata(root.ClientIndex, options, effectiveConsistency: false);
        request.SetHeader(HeaderNames.Stamp, RestoreCondition.StampOf(root));
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: MaxWaitingBytes, resumeWriterThreshold: MaxWaitingBytes / 2, useSynchronizationContext: false));
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted);
        Task written = WriteAsync(request.Services.Runtime, root, pipe.Writer, gone.Token);
        try
        {
            request.SetHeader("Content-Type", Gzip);
            await request.StreamAsync(pipe.Reader).ConfigureAwait(false);
        }
        finally
        {
            // A client that has gone ends the writing, which may wait for it.
            await gone.CancelAsync().ConfigureAwait(false);
            await pipe.Reader.CompleteAsync().ConfigureAwait(false);
            await written.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends the pipe as the writing ends, so that a reader of half an archive hears of it.</summary>
    private async Task WriteAsync(ServerRuntime runtime, StateRoot root, PipeWriter output, CancellationToken gone)
    {
        try
        {
            await archives.WriteAsync(runtime, root, output.AsStream(), gone).ConfigureAwait(false);
            await output.CompleteAsync().ConfigureAwait(false);
        }
#pragma warning disable CA1031 // The cause reaches the reader of the pipe.
        catch (Exception cause)
#pragma warning restore CA1031
        {
            await output.CompleteAsync(cause).ConfigureAwait(false);
        }
    }

    private async ValueTask RestoreAsync(ApiRequest request)
    {
        if (request.ReadOptions.Consistency == ReadConsistency.Stale)
        {
            await request.RespondErrorAsync(500, "stale not allowed for restore").ConfigureAwait(false);
            return;
        }

        bool keepsKeys = request.Query.Has("keep-keys");
        RestoreCondition? condition = keepsKeys || request.Query.Has("cas") ? new(request.Query.Get("cas"), keepsKeys) : null;
        ImportReport? report;
        FileStream spool = newSpool();
        await using (spool.ConfigureAwait(false))
        {
            await request.BodyReader.CopyToAsync(spool, request.Aborted).ConfigureAwait(false);
            await spool.FlushAsync(request.Aborted).ConfigureAwait(false);
            try
            {
                var options = new ImportOptions
                {
                    FromDatacenter = request.Query.Get("from-datacenter"),
                    AcceptsLosses = request.Query.Has("accept-losses") && request.Query.Get("accept-losses") is "" or "true" or "1",
                };
                report = await archives.RestoreAsync(request.Services.Runtime, spool, options, condition, request.Aborted)
                    .ConfigureAwait(false);
            }
            catch (ArchiveException unfit)
            {
                await request.RespondErrorAsync(unfit.IsConflict ? 409 : 500, unfit.Message).ConfigureAwait(false);
                return;
            }
        }

        if (report is null)
        {
            await request.RespondEmptyAsync().ConfigureAwait(false);
            return;
        }

        report.Write(request.BeginJson());
        await request.RespondJsonAsync().ConfigureAwait(false);
    }
}
