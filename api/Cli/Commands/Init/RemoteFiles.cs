using System.Text;
using Praetor.Runtime.Processes;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>Edits the files of init on a machine, through a command that gives a root shell there. Secrets travel in its input.</summary>
/// <param name="ssh">The command, with %h for the host and %a for its address.</param>
/// <param name="time">Clock.</param>
internal sealed class RemoteFiles(string ssh, TimeProvider time)
{
    private const string FileMark = "praetor-file";
    private const int MaxOutputBytes = 1 << 20;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    /// <summary>Returns why the files could not be edited, or null.</summary>
    public async Task<string?> EditAsync(ListedMember member, KnownAgent? agent, FileEdit edit, CancellationToken cancellation)
    {
        // A member chooses its own name and address. Those of a server come from the directory.
        (string host, string address) = agent is { IsServer: true } ? (agent.Host, agent.Address) : (member.Name, member.Address);
        if (!IsWord(host) || !IsWord(address))
            return "its node name is no host name";
        string command = ssh.Replace("%h", host, StringComparison.Ordinal).Replace("%a", address, StringComparison.Ordinal);
        try
        {
            string[] lines = await RunAsync(command, $$"""
                for f in {{string.Join(' ', Edited)}}; do
                  if [ -f $f ]; then text=$(base64 $f); echo {{FileMark}} $f $text; fi
                done
                """, cancellation);
            string writes = string.Concat(lines.Select(line => WriteOf(line, agent, edit)));
            // Agents do not watch the file of the CA, but read it at each reload.
            await RunAsync(command, $"{writes}touch -c {Configuration} {BesidePackage}", cancellation);
            return null;
        }
        catch (Exception failure) when (failure is IOException or FormatException or ChildStartException)
        {
            return failure.Message;
        }
    }

    private static bool IsWord(string text) =>
        text is [not '-', ..] && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or ':');

    /// <summary>The new file gets the owner and mode of the old one, and replaces it whole.</summary>
    private static string WriteOf(string line, KnownAgent? agent, FileEdit edit)
    {
        if (line.Split(' ', 3) is not [FileMark, var file, var content] || !Edited.Contains(file))
            return "";
        // Latin-1 keeps every byte.
        string text = Encoding.Latin1.GetString(Convert.FromBase64String(content)), next = edit(agent, file, text);
        return next == text ? "" : $"new=$(mktemp tls/new.XXXXXX); cp -p {file} $new; "
            + $"echo {Convert.ToBase64String(Encoding.Latin1.GetBytes(next))} | base64 -d >$new; sync $new; mv $new {file}\n";
    }

    private async Task<string[]> RunAsync(string command, string script, CancellationToken cancellation)
    {
        const string EndMark = "praetor-end";
        using var timer = new CancellationTokenSource(s_patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        // A shell runs nothing of a block that is cut off.
        byte[] input = Encoding.UTF8.GetBytes($"{{\nset -e +x\ncd {Installed}\n{script}\necho {EndMark}\n}}\n");
        await using ChildProcess child = ChildProcess.Start(ChildCommand.InSystemShell(command) with { Input = input });
        byte[] output = new byte[MaxOutputBytes];
        try
        {
            int length = await child.Output.ReadAtLeastAsync(output, output.Length, throwOnEndOfStream: false, either.Token);
            string[] lines = Encoding.UTF8.GetString(output, 0, length).Split('\n', StringSplitOptions.TrimEntries);
            int code = await child.WaitForExitAsync(either.Token);
            // The content of a file is in no message.
            string? last = lines.LastOrDefault(static line => line.Length is > 0 and < 200 && line.Split(' ')[0] != FileMark);
            return lines.Contains(EndMark) ? lines : throw new IOException(last ?? $"{command} gave no shell, and exit code {code}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"{command} did not end in time");
        }
    }
}
