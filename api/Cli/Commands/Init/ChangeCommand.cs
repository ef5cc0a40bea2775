using Praetor.Api.Cli.Flags;
using Praetor.Storage;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>A command that changes a running cluster, and the files of its members.</summary>
internal abstract class ChangeCommand : FolderCommand
{
    private const string Ssh = "ssh -o BatchMode=yes -o ConnectTimeout=10 %h sh";

    private readonly BoolFlag _dryRun;
    private readonly StringFlag _ssh;
    private readonly StringFlag _skip;
    private readonly StringFlag _also;
    private readonly StringFlag? _id;
    private readonly DurationFlag _timeout;

    protected ChangeCommand(bool hasOut) : base(hasOut)
    {
        _dryRun = Declare(new BoolFlag("dry-run", "Shows the steps of a change, and changes nothing."));
        _ssh = Declare(new StringFlag("ssh", "Command that runs its input in a root shell of a member: %h is the node or host name, "
            + $"and %a the address. With -ssh=none, you copy the files while the command waits. The default is: {Ssh}", unset: Ssh));
        _skip = Declare(new StringFlag("skip", "Members that a change does not wait for, separated by commas. "
            + "NODE.DC is one of another datacenter, and *.DC all of them."));
        _also = Declare(new StringFlag("also", $"With {(hasOut ? "the repeat of a change that has ended" : "-sync")}: members that are "
            + "down, and get their files, too. Separated by commas. *.DC lets a datacenter catch up that a rotation has left out."));
        _id = !hasOut ? null
            : Declare(new StringFlag("id", "Names this change, such as 2027-q1. A finished change of that name is not made again."));
        _timeout = Declare(new DurationFlag("timeout", "How long a step waits for members. The default is 2m."
            + (hasOut ? " With -out, the default is to exit with 3 when hosts need files." : "")));
    }

    protected bool IsDryRun(CliCall call) => _dryRun.Get(call.Flags);

    protected bool HasAlso(CliCall call) => _also.IsSet(call.Flags);

    protected bool HasChangeFlags(CliCall call) =>
        _dryRun.IsSet(call.Flags) || _ssh.IsSet(call.Flags) || _skip.IsSet(call.Flags) || _timeout.IsSet(call.Flags);

    /// <summary>Runs a change under the lock of its folder.</summary>
    /// <param name="call">The call.</param>
    /// <param name="command">The words that continue it.</param>
    /// <param name="plan">Checks what is asked, and adds the steps. It changes nothing.</param>
    /// <param name="cancellation">Interrupts it.</param>
    protected Task<int> ChangeAsync(CliCall call, string command, Func<Change, Task> plan, CancellationToken cancellation) =>
        ReportAsync(call, async report =>
        {
            (CliIo io, string shown, string id) = (call.Io, Word(DirectoryOf(call)), _id?.Get(call.Flags) ?? "");
            if (id.Length > 0 && !OutFolder.IsName(id))
                return report.Fail("-id can have letters, digits, dots, - and _");
            WorkFolder folder = Open(call);
            using FileStream? held = Directory.Exists(folder.PathOf()) ? folder.Hold() : null;
            var change = new Change(io, shown, folder, new(folder, SettingsOf(call, folder), io.Time, cancellation), cancellation)
            {
                Command = id.Length > 0 ? $"{command} -id={id}" : command,
                Report = report,
                Remote = _ssh.Get(call.Flags) is not ("none" or "") and var ssh ? new RemoteFiles(ssh, io.Time) : null,
                Skipped = [.. _skip.Get(call.Flags).Split(',', StringSplitOptions.TrimEntries)],
                Also = [.. _also.Get(call.Flags).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)],
                Timeout = _timeout.IsSet(call.Flags) ? _timeout.Get(call.Flags) : null,
                IsRemembered = id.Length > 0 || folder is OutFolder,
            };
            report.Remedy = RemedyOf(change);
            try
            {
                await plan(change);
                if (!IsDryRun(call))
                    change.Fates.Save();
                return await change.RunAsync(IsDryRun(call));
            }
            catch (WaitingException waiting)
            {
                return report.Wait(waiting.Members, (OutFolder)folder, shown);
            }
            catch (Exception failure) when (IsExpected(failure) && change.Journal.Command == change.Command && !change.Journal.IsRefused)
            {
                return report.Fail(failure.Message + "\nTo go on, run the same command again.");
            }
        });

    /// <summary>Returns what to do about members that the change does not reach.</summary>
    private static string RemedyOf(Change change) => change switch
    {
        { Folder: OutFolder } => $"Give them their files from {change.Shown}/{OutFolder.Hosts} before they start.",
        { Remote: null, Directory.IsAdopted: false } =>
            $"Copy their folders from the directory {change.Shown} to {Installed} again, for the user consul.",
        _ => $"When they can be reached, run: {change.Io.ProgramName} init -sync -also=NAME",
    };

    private WorkFolder Open(CliCall call)
    {
        string shown = DirectoryOf(call), path = call.Io.PathOf(shown);
        var directory = new ClusterDirectory(path);
        if (HasOut(call))
        {
            if (_ssh.IsSet(call.Flags) || directory.Servers.Count > 0)
                throw new IOException("-out takes the place of -ssh and of the directory of init. Give it a folder of its own.");
            if (!IsDryRun(call))
                DurableFile.CreateDirectory(path);
            return new OutFolder(path);
        }

        if (directory.Servers.Count == 0)
        {
            throw new IOException($"There is no server in {Path.Join(shown, Servers)}. Name the directory that init has created, with -dir."
                + $"\nWithout one, run {call.Io.ProgramName} init -adopt{(_id is null ? "" : ", or use -out")}.");
        }

        // This reads the files of all agents, so that damage stops a change before it begins.
        _ = directory.Token(NewCluster.ClientsToken);
        return directory.IsAdopted && _ssh.Get(call.Flags) is "none" or "" && _id is not null
            ? throw new IOException("The hosts do not have the files of this directory. Use -out in place of -ssh none.")
            : directory;
    }
}
