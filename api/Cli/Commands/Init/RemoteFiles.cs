using System.Text;
using Praetor.Core.Background;
using Praetor.Core.Json;
using Praetor.Runtime.Processes;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>Edits an agent's files on its machine, through a command that gives a root shell there. Secrets travel in its input.</summary>
/// <param name="ssh">The command, with %h for the host and %a for its address.</param>
/// <param name="time">Clock.</param>
internal sealed class RemoteFiles(string ssh, TimeProvider time)
{
    private const string FileMark = "praetor-file";
    private const string PlaceMark = "praetor-place=";
    private const int MaxOutputBytes = 16 << 20;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_beforeSecondAttempt = TimeSpan.FromSeconds(1);

    /// <summary>Returns why the files could not be edited, or null.</summary>
    public async Task<string?> EditAsync(ListedMember member, KnownAgent? server, HostEdit edit, CancellationToken cancellation)
    {
        // A member chooses its own name and address. Those of a server come from the directory.
        // A name in another datacenter may mean a different host here, even a stolen one.
        (string host, string address) = server is not null ? (server.Host, server.Address)
            : (member.IsForeign ? member.Address : member.Name, member.Address);
        if (!IsWord(host) || !IsWord(address))
            return "its node name is no host name";
        string command = CommandFor(host, address);
        try
        {
            string[] lines = await RunAsync(command, $"echo {PlaceMark}$PWD\n{Reading("*.hcl *.json")}", cancellation);
            string place = Array.Find(lines, static line => line.StartsWith(PlaceMark, StringComparison.Ordinal)) ?? PlaceMark + Installed;
            var files = new HostFiles(FilesIn(lines), place[PlaceMark.Length..]);
            // The address of a member that is away may have passed to another host.
            if (member is { IsForeign: true, IsAlive: false } && files.Setting("datacenter") is [_, ..] found
                && !found.Equals(member.Datacenter, StringComparison.OrdinalIgnoreCase))
                return $"the host at {address} is in another datacenter";
            if (files.OfTls(edit) is [_, ..] paths)
                files.Add(FilesIn(await RunAsync(command, Reading(string.Join(' ', paths.Select(Word))), cancellation)));
            string writes = string.Concat(files.Edited(edit).Select(file => WriteOf(file.Path, file.Text, files.Setting("data_dir"))));
            // Agents do not watch the file of the CA, but read it at each reload. One that is down has nothing to reload.
            string reload = files.Setting("auto_reload_config") == "true" ? $"touch -c {Word($"./{files.First}")}"
                : edit.NeedsReload && member.IsAlive ? "systemctl reload consul" : "";
            await RunAsync(command, writes + reload, cancellation);
            return null;
        }
        catch (Exception failure) when (failure is IOException or FormatException or ChildStartException or TimeoutException
            or System.Security.Cryptography.CryptographicException)
        {
            return failure.Message;
        }
    }

    /// <summary>Has a server leave, through the API that it offers on its own host. Returns null or the error.</summary>
    public async Task<string?> LeaveAsync(KnownAgent server, string token, CancellationToken cancellation)
    {
        if (!IsWord(server.Host) || !IsWord(server.Address))
            return "its name is no host name";
        try
        {
            await RunAsync(CommandFor(server.Host, server.Address), $"CONSUL_HTTP_TOKEN={Word(token)} praetor leave", cancellation);
            return null;
        }
        catch (Exception failure) when (failure is IOException or ChildStartException or TimeoutException)
        {
            return failure.Message;
        }
    }

    private string CommandFor(string host, string address) =>
        ssh.Replace("%h", host, StringComparison.Ordinal).Replace("%a", address, StringComparison.Ordinal);

    private static bool IsWord(string text) =>
        text is [not '-', ..] && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or ':');

    /// <summary>A file is replaced whole, and keeps its owner and mode. A new one belongs to the owner of the agent's data.</summary>
    private static string WriteOf(string path, string text, string data) => $"""
        f={Word(path.StartsWith('/') ? path : $"./{path}")}; new=$(mktemp "$(dirname "$f")/.new.XXXXXX")
        if [ -e "$f" ]; then cp -p "$f" "$new"; else chown "$(stat -L -c %u:%g {(data.StartsWith('/') ? Word(data) : ".")})" "$new"; fi
        echo {Convert.ToBase64String(Encoding.Latin1.GetBytes(text))} | base64 -d >"$new"; sync "$new"; mv "$new" "$f"

        """;

    /// <summary>Returns a script that prints those of some files that exist.</summary>
    private static string Reading(string words) => $"""
        for f in {words}; do
          if [ -f "$f" ]; then text=$(base64 <"$f"); echo {FileMark} $(printf %s "$f" | base64) : $text; fi
        done
        """;

    /// <summary>Latin-1 keeps every byte.</summary>
    private static List<HostFile> FilesIn(string[] lines) =>
    [
        .. from line in lines
           where line.StartsWith(FileMark, StringComparison.Ordinal)
           let parts = Array.ConvertAll(line[FileMark.Length..].Split(':', 2), GoBase64.DecodeText)
           select new HostFile(Encoding.UTF8.GetString(parts[0]), Encoding.Latin1.GetString(parts[^1])),
    ];

    /// <summary>A jump host may drop a connection. Each script can be repeated.</summary>
    private async Task<string[]> RunAsync(string command, string script, CancellationToken cancellation)
    {
        try
        {
            return await RunOnceAsync(command, script, cancellation);
        }
        catch (IOException)
        {
            await time.Delay(s_beforeSecondAttempt, cancellation);
            return await RunOnceAsync(command, script, cancellation);
        }
    }

    private async Task<string[]> RunOnceAsync(string command, string script, CancellationToken cancellation)
    {
        const string EndMark = "praetor-end";
        using var timer = time.Deadline(s_patience);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        // A shell runs nothing of a block that is cut off. A banner may lack its line break.
        byte[] input = Encoding.UTF8.GetBytes($"{{\nset -e +x\necho\ncd {Installed}\n{script}\necho\necho {EndMark}\n}}\n");
        await using ChildProcess child = ChildProcess.Start(ChildCommand.InSystemShell(command) with { Input = input });
        try
        {
            byte[] output = await Runtime.Outbound.BoundedHttp.ReadAsync(child.Output, MaxOutputBytes, either.Token)
                ?? throw new FormatException($"the files in {Installed} have more than {MaxOutputBytes >> 20} MB");
            string[] lines = Encoding.UTF8.GetString(output).Split('\n', StringSplitOptions.TrimEntries);
            int code = await child.WaitForExitAsync(either.Token);
            // The content of a file is in no message.
            string? last = lines.LastOrDefault(static line => line.Length is > 0 and < 200 && line.Split(' ')[0] != FileMark);
            return lines.Contains(EndMark) ? lines : throw new IOException(last ?? $"{command} gave no shell, and exit code {code}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"{command} did not end in time. It cannot ask questions: -o BatchMode=yes shows them as errors");
        }
    }
}
