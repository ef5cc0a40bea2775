using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;
using Praetor.Runtime.Archives;
using Praetor.Storage;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>snapshot save (cli 12).</summary>
internal sealed class SnapshotSaveCommand : ClientCommand
{
    private readonly StringFlag _append;

    /// <summary>Declares the flags.</summary>
    public SnapshotSaveCommand() : base(ClientFlagGroups.Server) =>
        _append = Declare(new StringFlag("append-filename", "Puts the leader's version, the datacenter, or both into the name of the file: version, dc, or version,dc."));

    /// <summary>The group's help.</summary>
    public static GroupCommand Group() => new("snapshot <subcommand> [options] [args]", """
        Saves the state of the servers to a file, looks into such files, and restores from them.

            $ consul snapshot save backup.snap
            $ consul snapshot inspect backup.snap
            $ consul snapshot restore backup.snap
        """);

    /// <inheritdoc/>
    public override string Usage => "snapshot save [options] FILE";

    /// <inheritdoc/>
    public override string Description => """
        Saves the state of the servers at one moment to a file, and verifies the file.

            $ consul snapshot save backup.snap
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        var io = call.Io;
        if (call.Arguments is [] or [""])
            return io.Fail("Missing FILE argument");
        call.RequireAtMost(1);
        using var client = Connect(call);
        var file = call.Arguments[0];
        if (_append.Get(call.Flags) is { Length: > 0 } parts)
        {
            foreach (string part in parts.Split(',').Except(["version", "dc"]))
                call.Warn($"-append-filename ignores {GoQuote.Quote(part)}: it knows version and dc");
            if (await NameAsync(client, file, parts.Split(','), cancellation).ConfigureAwait(false) is not { } named)
                return io.Fail("Error saving snapshot: the agent does not tell its version and datacenter");
            file = named;
        }

        using var answer = await client.OpenAsync(new ApiQuery("/v1/snapshot").WithFlag("stale", Client.IsStale(call.Flags)), cancellation).ConfigureAwait(false);
        if (answer.Error is { } error)
            return io.Fail($"Error saving snapshot: {error}");
        if (await SaveAsync(io, answer, file, cancellation).ConfigureAwait(false) is { } failure)
            return io.Fail(failure);
        io.Out.WriteLine($"Saved and verified snapshot to index {answer.Header("X-Consul-Index")}");
        return ExitCode.Success;
    }

    private static async Task<string?> NameAsync(ConsulClient client, string file, string[] parts, CancellationToken cancellation)
    {
        var self = await client.GetAsync(new ApiQuery("/v1/agent/self"), cancellation).ConfigureAwait(false);
        using var json = self.ReadJson(out _);
        if (json is null)
            return null;
        var config = json.RootElement.Field("Config");
        var suffix = (parts.Contains("version") ? $"-{config.Text("Version")}" : "") + (parts.Contains("dc") ? $"-{config.Text("Datacenter")}" : "");
        return Path.Join(Path.GetDirectoryName(file), Path.GetFileNameWithoutExtension(file) + suffix + Path.GetExtension(file));
    }

    private static async Task<string?> SaveAsync(CliIo io, StreamedAnswer answer, string file, CancellationToken cancellation)
    {
        var unverified = file + ".unverified";
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.ReadWrite };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        FileStream? saved = null;
        try
        {
            var archive = await answer.OpenAsync(cancellation).ConfigureAwait(false);
            saved = new FileStream(unverified, options);
            await using (saved.ConfigureAwait(false))
            {
                using (Progress.Of(io, "Saving", saved, isGrowing: true))
                    await archive.CopyToAsync(saved, cancellation).ConfigureAwait(false);
                using Progress verifying = Progress.Of(io, "Verifying", saved);
                await saved.FlushAsync(cancellation).ConfigureAwait(false);
                DurableFile.Sync(saved.SafeFileHandle, unverified);
                ArchiveReader.Check(saved, cancellation);
            }

            DurableFile.Rename(unverified, file);
            return null;
        }
        catch (ArchiveException broken)
        {
            return $"Error verifying snapshot file: {broken.Message}";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or HttpRequestException)
        {
            return $"Error writing unverified snapshot file: {GoFile.Explain(unverified, e)}";
        }
        finally
        {
            // What a failed save has written holds secrets, and would keep a full disk full.
            if (saved is not null)
                DurableFile.Discard(unverified);
        }
    }
}
