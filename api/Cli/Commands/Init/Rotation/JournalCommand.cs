using Praetor.Api.Hosting.Doctor;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>rotate status and rotate abandon (cli 13.2). They need no folder, which may be lost.</summary>
internal sealed class JournalCommand(bool abandons) : FolderCommand(hasOut: true)
{
    public override string Usage => $"rotate {(abandons ? "abandon" : "status")} [options]";

    public override string Description => (abandons ? """
        Gives up the change of init, rotate or evict that has not ended, so that another can begin. Nothing is undone:
        old and new secrets stay valid until the next rotation of their kind.
        """ : """
        Shows the change of init, rotate or evict that has not ended, and exits with 3 if there is one.
        """) + "\nWithout the directory of init, it asks the agent of -http-addr.";

    public override Task<int> RunAsync(CliCall call, CancellationToken cancellation) => ReportAsync(call, async report =>
    {
        if (call.TooMany(0) is { } surplus)
            return report.Fail(surplus);
        string path = call.Io.PathOf(DirectoryOf(call));
        WorkFolder? folder = !Directory.Exists(path) ? null : HasOut(call) ? new OutFolder(path) : new ClusterDirectory(path);
        bool usesDirectory = folder is ClusterDirectory { Servers.Count: > 0 } && !HasClientFlags(call);
        using FileStream? held = abandons ? folder?.Hold() : null;
        var api = new ClusterApi(usesDirectory || folder is OutFolder ? folder : null,
            usesDirectory ? SettingsOf(call, folder!) : SettingsOf(call), call.Io.Time, cancellation);
        await api.ConnectAsync("");
        (long index, ChangeEntry entry) = await Journal.ReadAsync(api);
        Journal? journal = folder is null ? null : new(folder, api);
        await (journal?.ForgetAbandonedAsync() ?? Task.CompletedTask);
        string command = CliOutput.Plain(entry.Command.Length > 0 ? entry.Command : journal?.Command ?? "");
        if (command.Length == 0)
        {
            report.Notes.Add("No change is unfinished.");
            return report.End("unchanged");
        }

        if (!abandons)
        {
            report.Notes.Add($"\"{command}\" has begun{entry.When}, and has not ended. Run it again "
                + (journal?.Command.Length > 0 ? "here" : "where it has begun") + $", or run: {call.Io.ProgramName} rotate abandon");
            report.End("unfinished");
            return ChangeReport.WaitingCode;
        }

        // Only the folder of the change knows its new secrets. Each other one is outdated from now on.
        if (journal?.Owns(entry) == true)
            Write(folder!.PathOf(Serial), $"{entry.Number}\n");
        if (entry.Command.Length > 0 && !await Journal.ReleaseAsync(api, index, entry))
            return report.Fail("The change has just gone on. Look at it again.");
        journal?.Clear();
        report.Notes.Add($"\"{command}\" is abandoned. Its old secrets may still be valid: run it again soon.");
        return report.End("done");
    });
}
