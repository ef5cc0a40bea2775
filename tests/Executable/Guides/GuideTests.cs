using System.Diagnostics;
using Praetor.Tests.Executable.Transparent;
using Praetor.Tests.Grpc.Proxyless;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable.Guides;

/// <summary>
/// Runs the README and the guides as a reader does. Each command must print what the page shows, and end with the exit code that it names.
/// A read is repeated until its answer is there, and a step of a move if it fails. Every other command runs once.
/// </summary>
public static class GuideTests
{
    /// <summary>
    /// Some pages have no commands to type. Others need root or Windows: tests/Neighbours and tests/Release run those.
    /// .ci/programs runs the program of programs.md.
    /// </summary>
    public static TheoryData<string> Pages(int part) =>
    [
        .. Directory.EnumerateFiles(Path.Combine(Repository.Top(), "api", "Guides"), "*.md").Order(StringComparer.Ordinal)
            .Where(static path => Path.GetFileName(path)
                is not ("concepts.md" or "operating.md" or "nomad.md" or "production.md" or "containers.md" or "windows.md"
                    or "moving.md" or "ansible.md" or "kubernetes.md" or "kubernetes-mesh.md" or "programs.md"
                    or "common-programs.md" or "alerts.md"))
            .Select(Relative).Append("README.md").Append("api/Guides/runbooks/deleted-keys.md")
            .Where((_, number) => number % 3 == part),
    ];

    // The rows of one class run one after another, so three classes share the pages.
    public sealed class First
    {
        [Theory]
        [MemberData(nameof(Pages), 0, MemberType = typeof(GuideTests))]
        public Task Commands_do_what_the_page_shows(string page) => TypeAsync(page);
    }

    public sealed class Second
    {
        [Theory]
        [MemberData(nameof(Pages), 1, MemberType = typeof(GuideTests))]
        public Task Commands_do_what_the_page_shows(string page) => TypeAsync(page);
    }

    public sealed class Third
    {
        [Theory]
        [MemberData(nameof(Pages), 2, MemberType = typeof(GuideTests))]
        public Task Commands_do_what_the_page_shows(string page) => TypeAsync(page);
    }

    private static async Task TypeAsync(string page)
    {
        string[] missing = [.. GuideShell.Tools.Where(tool => !GuideShell.IsInstalled(tool))];
        Assert.SkipWhen(missing.Length > 0, "needs " + string.Join(' ', missing));
        Assert.SkipWhen(Path.GetFileName(page) == "grpc.md" && !RealClient.HasPython, "needs python3-grpcio");
        if (Path.GetFileName(page) == "transparent.md")
            TwoMachines.OrSkip(await NetworkNamespace.TryMakeAsync()).Dispose();
        List<GuideStep> steps = GuideStep.Parse(await File.ReadAllLinesAsync(Path.Combine(Repository.Top(), page)));
        Assert.NotEmpty(steps);

        using var shell = new GuideShell();
        foreach (GuideStep step in steps)
        {
            await RunAsync(shell, step);
            if (step.StartsDevAgent)
                await RunAsync(shell, s_devAgentIsReady);
        }
    }

    /// <summary>A development agent is ready before a person has typed the next command, so pages do not wait for it.</summary>
    private static readonly GuideStep s_devAgentIsReady =
        new("curl -sf http://127.0.0.1:8500/v1/catalog/service/consul | grep -c ServiceName", ["1"]);

    private static async Task RunAsync(GuideShell shell, GuideStep step)
    {
        long started = Stopwatch.GetTimestamp();
        (List<string> printed, int exitCode) = await shell.RunAsync(step.Command);
        while (!step.Matches(printed, exitCode) && (step.IsRead || (step.IsStepOfMove && exitCode == 1))
            && Stopwatch.GetElapsedTime(started) < GuideShell.Patience)
        {
            await Task.Delay(100);
            // A switch may have worked although its answer was lost. A second one would be refused.
            if (step.Command == "praetor move switch" && (await shell.RunAsync("praetor move status")).Printed.Exists(IsSwitched))
                return;
            (printed, exitCode) = await shell.RunAsync(step.Command);
        }

        Assert.True(step.Matches(printed, exitCode), $"""
            $ {step.Command}
            ends with {exitCode} and prints
            {string.Join('\n', printed)}
            but should end with {step.ExitCode} and print
            {string.Join('\n', step.Output)}
            """);
    }

    private static bool IsSwitched(string line) => line.StartsWith("Phase:  switched", StringComparison.Ordinal);

    private static string Relative(string path) => Path.GetRelativePath(Repository.Top(), path);
}
