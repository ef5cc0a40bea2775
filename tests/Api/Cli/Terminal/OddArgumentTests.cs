using System.Text.RegularExpressions;
using Praetor.Api.Cli;
using Praetor.Api.Cli.Flags;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Cli.Terminal;

/// <summary>
/// No command ends with a stack trace (cli 5). All addresses lead to an agent of the test that knows nothing, only flags for files get
/// paths, and no line is complete enough to start an agent or a program, to set a firewall, or to ask a cloud.
/// </summary>
public sealed partial class OddArgumentTests
{
    /// <summary>What a command needs to get as far as its other flags. AGENT is the test's agent, and FILE an empty file.</summary>
    private static readonly Dictionary<string, string> s_needs = new()
    {
        ["acl policy create"] = "-name=a",
        ["acl role create"] = "-name=a",
        ["acl auth-method create"] = "-name=a -type=jwt",
        ["acl templated-policy preview"] = "-name=a",
        ["agent"] = "-log-level=refused -bind=127.0.0.1",
        ["catalog sync"] = "-status-addr=refused",
        ["connect envoy"] = "-bootstrap -proxy-id=a",
        ["intention create"] = "-file",
        ["login"] = "-method=a -bearer-token-file=FILE -token-sink-file=FILE",
        ["migrate"] = "-from=AGENT",
        ["services register"] = "-name=a",
        ["snapshot agent"] = "-interval=0",
        ["tls cert create"] = "-server",
        ["watch"] = "-type=nodes",
    };

    /// <summary>These would go on trying, so they are interrupted at their first request.</summary>
    private static readonly string[] s_endless = ["connect proxy", "lock", "watch"];

    public static TheoryData<string> Groups => [.. ConsulCommands.Tree().Below("").Select(static each => each.Name)];

    [Slow]
    [Theory]
    [MemberData(nameof(Groups))]
    public async Task Empty_absent_and_unusable_arguments_get_an_error_of_the_command(string group)
    {
        await using var agent = new FakeAgent();
        List<string> faults = [];
        foreach (CommandEntry entry in Below(ConsulCommands.Tree().Find(group)!))
        {
            using var directory = new TemporaryDirectory();
            string file = Path.Join(directory.Path, "file");
            string[] needs = s_needs.GetValueOrDefault(entry.Path, "").Replace("AGENT", agent.Address, StringComparison.Ordinal)
                .Replace("FILE", file, StringComparison.Ordinal).Split(' ', StringSplitOptions.RemoveEmptyEntries);
            await File.WriteAllTextAsync(file, "", TestContext.Current.CancellationToken);
            string[] paths = [directory.Path, file, Path.Join(directory.Path, "none", "none"), Path.Join(file, "below")];
            foreach (string[] words in LinesOf(entry.Create(), needs, paths))
            {
                // Without a host, this command tries no port.
                TestConsole console = ConsoleOf(entry.Path, entry.Path == "troubleshoot ports" ? "" : agent.Address, directory.Path);
                try
                {
                    await console.RunAsync([.. entry.Path.Split(' '), .. words]);
                }
                catch (OperationCanceledException) when (s_endless.Contains(entry.Path))
                {
                }

                if (console.Error.Contains(CliApp.Unexpected, StringComparison.Ordinal))
                    faults.Add($"{entry.Path} '{string.Join("' '", words)}': {console.Error}");
            }
        }

        Assert.True(faults.Count == 0, string.Concat(faults));
    }

    [Theory]
    [InlineData("inspect")]
    [InlineData("decode")]
    [InlineData("restore")]
    public async Task An_empty_name_is_that_of_no_file(string command)
    {
        var console = new TestConsole();

        Assert.Equal(1, await console.RunAsync("snapshot", command, ""));
        Assert.EndsWith("open : no such file or directory\n", console.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData("1", 2)]
    public async Task A_failure_that_no_command_foresees_is_one_line_unless_its_place_is_asked_for(string? trace, int lines)
    {
        using var error = new MemoryStream();
        var io = new CliIo(Stream.Null, error, static () => Stream.Null, name => name == "PRAETOR_STACK_TRACE" ? trace : null);
        var tree = new CommandTree([new("broken", "", static () => throw new InvalidOperationException("no way"))]);

        Assert.Equal(1, await CliApp.RunAsync(["broken"], tree, io, TestContext.Current.CancellationToken));
        string printed = System.Text.Encoding.UTF8.GetString(error.ToArray());
        Assert.Matches($"^{CliApp.Unexpected}.*no way", printed);
        Assert.Equal(lines, Math.Min(2, printed.Count(static each => each == '\n')));
    }

    private static TestConsole ConsoleOf(string command, string agent, string directory) =>
        new(("CONSUL_HTTP_ADDR", agent), ("CONSUL_GRPC_ADDR", agent), ("ENVOY_ADMIN_ENDPOINT", agent))
        {
            Directory = directory,
            Cancellation = s_endless.Contains(command) ? new CancellationToken(canceled: true) : TestContext.Current.CancellationToken,
        };

    private static IEnumerable<CommandEntry> Below(CommandEntry entry) =>
        ConsulCommands.Tree().Below(entry.Path).SelectMany(static each => Below(each.Entry)).Prepend(entry);

    private static IEnumerable<string[]> LinesOf(CliCommand command, string[] needs, string[] paths)
    {
        string[][] arguments = [[], [""], ["", ""], ["", "", ""], ["-"], ["@"], ["a", "@"], ["a", ""]];
        foreach (string[] words in arguments.Concat(paths.Select(static path => new[] { path })))
            yield return [.. needs, .. words];
        foreach (CliFlag flag in command.Flags)
        {
            string[] values = flag.Name switch
            {
                "rules" or "config" or "kubernetes-ca-cert" => ["@"],
                "http-addr" or "grpc-addr" => ["unix://"],
                _ => FlagOfFile().IsMatch(flag.Name) ? paths : [],
            };
            foreach (string value in values.Append(""))
                yield return [.. needs, $"-{flag.Name}={value}"];
        }
    }

    [GeneratedRegex("(file|filename|dir|ca-path|local-path|scratch-path|^ca|^key|^output)$")]
    private static partial Regex FlagOfFile();
}
