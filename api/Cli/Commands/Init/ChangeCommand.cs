using System.Security.Cryptography;
using System.Text.Json;
using Praetor.Api.Cli.Flags;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>A command that changes a running cluster and the directory that init has made for it (cli 13.2).</summary>
internal abstract class ChangeCommand : CliCommand
{
    private const string Ssh = "ssh -o BatchMode=yes -o ConnectTimeout=10 %h sh";

    private readonly StringFlag _directory;
    private readonly BoolFlag _dryRun;
    private readonly StringFlag _ssh;
    private readonly StringFlag _skip;
    private readonly DurationFlag _timeout;

    protected ChangeCommand()
    {
        _directory = Declare(Flag("Directory of the cluster, which init creates. The default is cluster."));
        _dryRun = Declare(new BoolFlag("dry-run", "Shows the steps of a change, and changes nothing."));
        _ssh = Declare(new StringFlag("ssh", "Command that runs its input in a root shell of a member: %h is the node or host name, "
            + $"and %a the address. With none, you copy the changed files while the command waits. The default is: {Ssh}", unset: Ssh));
        _skip = Declare(new StringFlag("skip", "Members that a change does not wait for, separated by commas."));
        _timeout = Declare(new DurationFlag("timeout", "How long a step waits for members. The default is 2m.", TimeSpan.FromMinutes(2)));
    }

    public override bool TakesFlagsAnywhere => true;

    protected string DirectoryOf(CliCall call) => Path.TrimEndingDirectorySeparator(_directory.Get(call.Flags));

    protected bool HasChangeFlags(CliCall call) =>
        _dryRun.IsSet(call.Flags) || _ssh.IsSet(call.Flags) || _skip.IsSet(call.Flags) || _timeout.IsSet(call.Flags);

    /// <summary>Runs a change under the lock of the directory.</summary>
    /// <param name="call">The call.</param>
    /// <param name="command">The words that continue it.</param>
    /// <param name="plan">Checks what is asked, and adds the steps. It changes nothing.</param>
    /// <param name="cancellation">Interrupts it.</param>
    protected async Task<int> ChangeAsync(CliCall call, string command, Func<Change, Task> plan, CancellationToken cancellation)
    {
        (CliIo io, string shown) = (call.Io, DirectoryOf(call));
        var directory = new ClusterDirectory(io.PathOf(shown));
        Change? change = null;
        try
        {
            if (directory.Servers.Count == 0)
                return io.Fail($"There is no server in {Path.Join(shown, Servers)}. Name the directory that init has created, with -dir.");
            using FileStream held = directory.Hold();
            // This reads the files of all agents, so that damage stops a change before it begins.
            _ = directory.Token(NewCluster.ClientsToken);
            change = new Change(io, Word(shown), directory, new ClusterApi(directory, io.Time, cancellation), cancellation)
            {
                Command = command,
                Remote = _ssh.Get(call.Flags) is not ("none" or "") and var ssh ? new RemoteFiles(ssh, io.Time) : null,
                Skipped = [.. _skip.Get(call.Flags).Split(',', StringSplitOptions.TrimEntries)],
                Timeout = _timeout.Get(call.Flags),
            };
            await plan(change);
            await change.RunAsync(_dryRun.Get(call.Flags));
            return ExitCode.Success;
        }
        catch (Exception failure) when (failure
            is IOException or UnauthorizedAccessException or FormatException or CryptographicException or JsonException)
        {
            return io.Fail(failure.Message + (change?.Journal.Command == command ? "\nTo go on, run the same command again." : ""));
        }
    }
}
