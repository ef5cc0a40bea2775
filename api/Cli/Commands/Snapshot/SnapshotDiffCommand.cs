using Praetor.Api.Migration;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>snapshot diff (cli 12.1).</summary>
internal sealed class SnapshotDiffCommand : CliCommand
{
    /// <inheritdoc/>
    public override string Usage => "snapshot diff A B";

    /// <inheritdoc/>
    public override string Description => """
        Lists what snapshot B adds to, changes in and removes from snapshot A. Either may be Consul's.
        It prints names, never values, and needs no agent. The exit code is 2 if they differ.

            $ consul snapshot diff monday.snap tuesday.snap
        """;

    /// <inheritdoc/>
    public override Task<int> RunAsync(CliCall call, CancellationToken cancellation) => Task.FromResult(Run(call));

    private static int Run(CliCall call)
    {
        if (call.Arguments.Count != 2)
            return call.Io.Fail(call.TooMany(2) ?? "Missing A or B argument");
        LoadedState? before = Load(call.Io, call.Arguments[0]), after = Load(call.Io, call.Arguments[1]);
        if (before is null || after is null)
            return ExitCode.Failure;
        List<Difference> differences = StateComparison.Between(before, after);
        foreach (Difference each in differences)
            call.Io.Out.WriteLine(each.ToString());
        call.Io.Out.WriteLine(Difference.Summary(differences));
        return differences.Count == 0 ? ExitCode.Success : ExitCode.Special;
    }

    private static LoadedState? Load(CliIo io, string path)
    {
        string? error = SnapshotFile.Open(path, out SnapshotFile file);
        if (error is null)
        {
            using (file)
            {
                foreach (var note in file.State.Import?.LeftOut.All ?? [])
                    io.Error.WriteLine($"Not compared in {path}: {note.What}: {note.Count}");
                try
                {
                    return new LoadedState(file.State);
                }
                catch (InvalidDataException broken)
                {
                    error = broken.Message;
                }
            }
        }

        io.Fail($"Error reading snapshot {path}: {error}");
        return null;
    }
}
