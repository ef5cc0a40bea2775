using System.Diagnostics;
using System.Globalization;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable.Guides;

/// <summary>A shell in an empty directory. It knows <c>praetor</c>, and has 127.x.y.1, 2, ... where pages say 127.0.0.1, 2, ...</summary>
internal sealed class GuideShell : IDisposable
{
    public static readonly string[] Tools = ["bash", "curl", "dig", "jq", "openssl", "python3"];
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private const string End = "-- exit code ";

    private readonly TemporaryDirectory _directory = new();
    private readonly string _network = Loopback.FreshNetwork() + ".";
    private readonly Process _bash;

    public GuideShell()
    {
        string tools = Directory.CreateDirectory(Path.Combine(_directory.Path, ".tools")).FullName;
        string praetor = Path.Combine(tools, "praetor");
        File.WriteAllText(praetor, $"""
            #!/bin/sh
            case "$*" in *-dev*) set -- "$@" -bind={_network}1 -client={_network}1 ;; esac
            exec '{Repository.Program}' "$@"
            """);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(praetor, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var start = new ProcessStartInfo("bash", ["--norc"])
        {
            WorkingDirectory = _directory.Path,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        start.Environment["PATH"] = tools + ":" + start.Environment["PATH"];
        start.Environment["CONSUL_HTTP_ADDR"] = _network + "1:8500";
        start.Environment["CHECKOUT"] = Repository.Top();
        _bash = Process.Start(start)!;

        // A failure counts wherever it happens: in a pipeline, in a function, or before a semicolon.
        _bash.StandardInput.WriteLine("set -E -o pipefail; trap 'failure=$?' ERR");
    }

    public static bool IsInstalled(string tool) =>
        Environment.GetEnvironmentVariable("PATH")!.Split(':').Any(folder => File.Exists(Path.Combine(folder, tool)));

    /// <summary>Returns both outputs of the command, and the exit code of its last part that failed.</summary>
    public async Task<(List<string> Printed, int ExitCode)> RunAsync(string command)
    {
        string local = command.Replace("127.0.0.", _network, StringComparison.Ordinal);
        await _bash.StandardInput.WriteLineAsync($"failure=0; {{ {local}\n}} < /dev/null 2>&1; printf '\\n%s\\n' \"{End}$failure\"");
        await _bash.StandardInput.FlushAsync();
        using var limit = new CancellationTokenSource(Patience);
        var printed = new List<string>();
        try
        {
            while (await _bash.StandardOutput.ReadLineAsync(limit.Token) is { } line)
            {
                if (line.StartsWith(End, StringComparison.Ordinal))
                    return (printed, int.Parse(line[End.Length..], CultureInfo.InvariantCulture));
                if (!IsNoticeOfKill(line))
                    printed.Add(line);
            }
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"$ {command}\nhas not ended, and has printed\n{string.Join('\n', printed)}");
        }

        throw new InvalidOperationException($"the shell ended in: {command}");
    }

    public void Dispose()
    {
        _bash.StandardInput.WriteLine("exec 2>/dev/null; kill -9 $(jobs -p); wait");
        _bash.StandardInput.Close();
        _bash.WaitForExit();
        _bash.Dispose();
        _directory.Dispose();
    }

    private static bool IsNoticeOfKill(string line) =>
        line.StartsWith("bash: line ", StringComparison.Ordinal) && line.Contains(" Killed ", StringComparison.Ordinal);
}
