using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>snapshot restore (cli 12).</summary>
internal sealed class SnapshotRestoreCommand : ClientCommand
{
    private readonly StringFlag _from;
    private readonly BoolFlag _acceptsLosses;
    private readonly SnapshotSource _source;

    /// <summary>Declares the flags.</summary>
    public SnapshotRestoreCommand() : base(ClientFlagGroups.Server)
    {
        _source = new SnapshotSource(Declare);
        _acceptsLosses = Declare(ImportText.AcceptLosses());
        _from = Declare(new StringFlag("from-datacenter",
            "Accepts a snapshot that Consul saved in this other datacenter, and renames that to the one of the servers."));
    }

    /// <inheritdoc/>
    public override string Usage => "snapshot restore [options] FILE";

    /// <inheritdoc/>
    public override string Description => """
        Replaces the state of the servers with the state in a file. The servers verify the file first.
        Snapshots of Consul 1.10 to 2.1 are imported, with a list of what is changed or left out.
        FILE may be s3://BUCKET/KEY, or s3://BUCKET/PREFIX/ for the newest good snapshot there.

            $ consul snapshot restore backup.snap
        """;

    /// <inheritdoc/>
    public override Task<int> RunAsync(CliCall call, CancellationToken cancellation) =>
        _source.UseAsync(call, (path, ended) => RestoreAsync(call, path, ended), cancellation);

    private async Task<int> RestoreAsync(CliCall call, string path, CancellationToken cancellation)
    {
        var io = call.Io;
        FileStream archive;
        try
        {
            archive = File.OpenRead(path);
        }
        catch (Exception e) when (GoFile.IsFailure(e))
        {
            return io.Fail($"Error opening snapshot file: {GoFile.Explain(path, e)}");
        }

        await using (archive.ConfigureAwait(false))
        {
            using var client = Connect(call);
            ApiQuery query = new ApiQuery("/v1/snapshot").WithOptional("from-datacenter", _from.Get(call.Flags))
                .WithFlag("accept-losses", _acceptsLosses.Get(call.Flags));
            // A pipe can be read only once.
            Task<string?> contents = archive.CanSeek
                ? Task.Run(() => SnapshotContents.Describe(path), cancellation)
                : Task.FromResult<string?>(null);
            MeshRoots before = await MeshRoots.ReadAsync(client, cancellation).ConfigureAwait(false);
            ApiAnswer answer;
            using (Progress.Of(io, "Sending", archive, after: "The servers verify and restore it"))
                answer = await client.UploadAsync(query, archive, cancellation).ConfigureAwait(false);
            // Windows cannot remove a download that is still being read.
            string? described = await contents.ConfigureAwait(false);
            if (answer.Error is { } error)
                return io.Fail($"Error restoring snapshot: {error}");
            // Scripts match standard output.
            if (described is not null)
                io.Error.WriteLine(described);
            if (before.Ids.Length > 0 && (await MeshRoots.ReadAsync(client, cancellation).ConfigureAwait(false)).AddsTo(before))
                io.Error.WriteLine("The mesh trusts a former root again. If rotate mesh-ca had dropped it, run that again.");
            using var report = answer.ReadJson(out _);
            if (report is not null && answer.Body.Length > 0)
                ImportText.Print(io.Out, report.RootElement);
        }

        io.Out.WriteLine("Restored snapshot");
        return ExitCode.Success;
    }
}
