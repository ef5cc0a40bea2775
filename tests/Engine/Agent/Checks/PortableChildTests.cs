using System.Text;
using Praetor.Runtime.Processes;

namespace Praetor.Tests.Agent.Checks;

/// <summary>The child processes of macOS and Windows, run on this system. tests/Release/windows.sh tries what only Windows has.</summary>
public sealed class PortableChildTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("echo out", "out\n", 0)]
    [InlineData("echo err >&2; exit 3", "err\n", 3)]
    [InlineData("cat", "", 0)]
    public async Task Output_and_exit_code_are_those_of_the_command(string line, string output, int code) =>
        Assert.Equal((output, code), await RunAsync(ChildCommand.InSystemShell(line)));

    [Fact]
    public async Task Arguments_variables_and_input_arrive_as_they_are() =>
        Assert.Equal(("a \"b\"|set|given", 0), await RunAsync(new ChildCommand(["sh", "-c", "printf %s \"$0|$OWN|\"; cat", "a \"b\""])
        {
            Environment = [new("OWN", "set")],
            Input = Encoding.UTF8.GetBytes("given"),
        }));

    [Fact]
    public async Task Both_pipes_may_carry_more_than_the_buffers_hold()
    {
        (string output, _) = await RunAsync(ChildCommand.InSystemShell("head -c 300000 /dev/zero >&2 & head -c 300000 /dev/zero; wait"));
        Assert.Equal(600_000, output.Length);
    }

    [Fact]
    public async Task Standard_error_can_be_dropped() =>
        Assert.Equal(("out\n", 0), await RunAsync(ChildCommand.InSystemShell("echo err >&2; echo out") with { DropsErrors = true }));

    [Fact]
    public async Task A_kill_ends_the_children_that_hold_the_output()
    {
        await using ChildProcess child = PortableChild.Spawn(ChildCommand.InSystemShell("sleep 600 & printf ab; wait"));
        byte[] first = new byte[1], rest = new byte[8];
        await child.Output.ReadExactlyAsync(first, Cancellation);
        child.KillGroup();

        Assert.Equal("b", Encoding.UTF8.GetString(rest, 0, child.ReadAvailable(rest)));
        Assert.Equal(0, await child.Output.ReadAsync(rest, Cancellation));
        Assert.Equal(-1, await child.WaitForExitAsync(Cancellation));
    }

    [Fact]
    public async Task A_command_that_is_asked_to_end_chooses_its_exit_code()
    {
        await using ChildProcess child =
            PortableChild.Spawn(ChildCommand.InSystemShell("trap 'exit 7' TERM; echo; while :; do sleep 0.05; done"));
        await child.Output.ReadExactlyAsync(new byte[1], Cancellation);
        child.TerminateGroup();
        Assert.Equal(7, await child.WaitForExitAsync(Cancellation));
    }

    [Fact]
    public void A_missing_program_is_named() => Assert.Equal("fork/exec /no/such/file: no such file or directory",
        Assert.Throws<ChildStartException>(() => PortableChild.Spawn(new ChildCommand(["/no/such/file"]))).Message);

    [Theory]
    [InlineData("/S /C \"echo \"a b\"\"", "cmd", "/C", "echo \"a b\"")]
    [InlineData("/S /C \"dir\"", "C:/Windows/CMD.EXE", "/c", "dir")]
    [InlineData(null, "cmd", "/C", "echo", "a b")]
    [InlineData(null, "other", "/C", "dir")]
    public void Only_a_line_for_cmd_keeps_its_quotes(string? expected, params string[] args) =>
        Assert.Equal(expected, PortableChild.CmdArguments(args));

    [Fact]
    public void Windows_finds_a_program_by_folder_and_then_by_extension()
    {
        DirectoryInfo top = Directory.CreateTempSubdirectory();
        try
        {
            string first = top.CreateSubdirectory("first").FullName, second = top.CreateSubdirectory("second").FullName;
            foreach (string file in new[] { $"{first}/tool", $"{first}/tool.cmd", $"{second}/tool.exe" })
                File.WriteAllText(file, "");
            string path = $"\"{first}\";{second}";

            Assert.Equal($"{first}/tool.cmd", ChildPath.FindOnWindows("tool", path, null));
            Assert.Equal($"{second}/tool.exe", ChildPath.FindOnWindows("tool", path, ".exe"));
            Assert.Equal($"{second}/tool.exe", ChildPath.FindOnWindows("tool.exe", path, null));
            Assert.Equal($"{second}/tool.exe", ChildPath.FindOnWindows($"{second}/tool", "", null));
            Assert.Throws<ChildStartException>(() => ChildPath.FindOnWindows("other", path, null));
        }
        finally
        {
            top.Delete(recursive: true);
        }
    }

    private static async Task<(string Output, int Code)> RunAsync(ChildCommand command)
    {
        await using ChildProcess child = PortableChild.Spawn(command);
        using var reader = new StreamReader(child.Output, leaveOpen: true);
        return (await reader.ReadToEndAsync(Cancellation), await child.WaitForExitAsync(Cancellation));
    }
}
