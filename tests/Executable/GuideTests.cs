using System.Diagnostics;
using System.Text.RegularExpressions;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using Praetor.Tests.Tidy;

namespace Praetor.Tests.Executable;

/// <summary>
/// Runs the README and the guides as a reader does: commands (lines with <c>$</c>, continued with <c>></c>) are typed into one shell, and must print what stands below them.
/// Ids, addresses, indexes, the width of columns, and numbers of several digits may differ. What is not there yet is asked for again.
/// </summary>
[Collection(Alone.Name)]
public sealed partial class GuideTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    public static TheoryData<string> Pages() =>
        ["README.md", .. Directory.EnumerateFiles(Path.Combine(TreeTests.Top(), "api", "Guides"), "*.md").Select(path => Path.GetRelativePath(TreeTests.Top(), path))];

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task Commands_print_what_the_page_shows(string page)
    {
        string[] tools = ["bash", "curl", "dig", "jq", "openssl", "python3"];
        string[] folders = Environment.GetEnvironmentVariable("PATH")!.Split(':');
        Assert.SkipUnless(tools.All(tool => folders.Any(folder => File.Exists(Path.Combine(folder, tool)))), "one of these tools is not installed: " + string.Join(' ', tools));

        using var shell = new Shell();
        foreach ((string command, List<string> output) in Steps(await File.ReadAllLinesAsync(Path.Combine(TreeTests.Top(), page))))
        {
            string expected = Comparable(output);
            long started = Stopwatch.GetTimestamp();
            List<string> printed = await shell.RunAsync(command);
            while (expected.Length > 0 && Comparable(printed) != expected)
            {
                Assert.True(Stopwatch.GetElapsedTime(started) < s_patience, $"$ {command}\nprints\n{string.Join('\n', printed)}\nand not\n{string.Join('\n', output)}");
                await Task.Delay(100);
                printed = await shell.RunAsync(command);
            }
        }
    }

    /// <summary>The commands of a page with what it shows below them. Blocks without a command are files or logs.</summary>
    private static List<(string Command, List<string> Output)> Steps(IEnumerable<string> page)
    {
        var steps = new List<(string Command, List<string> Output)>();
        bool isOpen = false;
        foreach (string line in page.Where(line => line.Length > 0))
        {
            if (line.StartsWith("    $ ", StringComparison.Ordinal))
                steps.Add((line[6..], []));
            else if (isOpen && line.StartsWith("    > ", StringComparison.Ordinal))
                steps[^1] = (steps[^1].Command + "\n" + line[6..], []);
            else if (isOpen && line.StartsWith("    ", StringComparison.Ordinal))
                steps[^1].Output.Add(line[4..]);
            isOpen = line.StartsWith("    $ ", StringComparison.Ordinal) || (isOpen && line.StartsWith("    ", StringComparison.Ordinal));
        }

        Assert.NotEmpty(steps);
        return steps;
    }

    private static string Comparable(List<string> lines) =>
        string.Join('\n', lines.Select(line => Blanks().Replace(Varying().Replace(line, "~"), " ").Trim()).Where(line => line.Length > 0));

    /// <summary>Ids, addresses, indexes, numbers of several digits, and digits in words (s1, 10s).</summary>
    [GeneratedRegex(@"\b[0-9a-f]{8}(?:-[0-9a-f]{4,12})*\b|\d+(?:\.\d+){3}|\d{2,}|(?<=[Ii]ndex\W+|\bid: )\d|(?<=[a-z])\d|\d(?=[a-z])")]
    private static partial Regex Varying();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();

    /// <summary>A shell in an empty directory. It knows <c>praetor</c>, and has 127.x.y.1, 2, ... where pages say 127.0.0.1, 2, ...</summary>
    private sealed class Shell : IDisposable
    {
        private const string End = "-- end of output --";

        private readonly TemporaryDirectory _directory = new();
        private readonly string _network = AgentProcess.FreshAddress() is var address ? address[..(address.LastIndexOf('.') + 1)] : "";
        private readonly Process _bash;

        public Shell()
        {
            string tools = Directory.CreateDirectory(Path.Combine(_directory.Path, ".tools")).FullName;
            string praetor = Path.Combine(tools, "praetor");
            File.WriteAllText(praetor, $"""
                #!/bin/sh
                case "$*" in *-dev*) set -- "$@" -bind={_network}1 -client={_network}1 ;; esac
                exec dotnet {Path.Combine(AppContext.BaseDirectory, "praetor.dll")} "$@"
                """);
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(praetor, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            var start = new ProcessStartInfo("bash", ["--norc"]) { WorkingDirectory = _directory.Path, RedirectStandardInput = true, RedirectStandardOutput = true };
            start.Environment["PATH"] = tools + ":" + start.Environment["PATH"];
            start.Environment["CONSUL_HTTP_ADDR"] = _network + "1:8500";
            start.Environment["CHECKOUT"] = TreeTests.Top();
            _bash = Process.Start(start)!;
        }

        public async Task<List<string>> RunAsync(string command)
        {
            await _bash.StandardInput.WriteLineAsync($"{{ {command.Replace("127.0.0.", _network, StringComparison.Ordinal)}\n}} < /dev/null 2>&1; echo; echo '{End}'");
            await _bash.StandardInput.FlushAsync();
            using var limit = new CancellationTokenSource(s_patience);
            var lines = new List<string>();
            while (await _bash.StandardOutput.ReadLineAsync(limit.Token) is { } line && line != End)
                lines.Add(line);

            // The shell's own words about a process that was killed.
            lines.RemoveAll(line => line.StartsWith("bash: line ", StringComparison.Ordinal) && line.Contains(" Killed ", StringComparison.Ordinal));
            return lines;
        }

        public void Dispose()
        {
            _bash.StandardInput.WriteLine("kill -9 $(jobs -p) 2>/dev/null; wait");
            _bash.StandardInput.Close();
            _bash.WaitForExit();
            _bash.Dispose();
            _directory.Dispose();
        }
    }
}
