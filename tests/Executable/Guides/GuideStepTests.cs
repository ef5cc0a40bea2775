namespace Praetor.Tests.Executable.Guides;

/// <summary>The rules by which the guides are judged.</summary>
public sealed class GuideStepTests
{
    [Theory]
    [InlineData("praetor kv get a", true)]
    [InlineData("curl -s http://127.0.0.1:8500/v1/kv/a | grep Value", true)]
    [InlineData("praetor kv put a 1", false)]
    [InlineData("praetor kv get a; praetor kv delete a", false)]
    [InlineData("curl -s -X PUT http://127.0.0.1:8500/v1/kv/a", false)]
    [InlineData("curl -s http://127.0.0.1:8500/v1/query -d {}", false)]
    [InlineData("cat a > b", false)]
    [InlineData("unknown", false)]
    public void Only_reads_may_be_repeated(string command, bool isRead) => Assert.Equal(isRead, new GuideStep(command, []).IsRead);

    [Fact]
    public void A_command_without_shown_output_must_print_nothing() => Assert.False(new GuideStep("true", []).Matches(["Error"], 0));

    [Theory]
    [InlineData("first|...", true)]
    [InlineData("...|first|...|last", true)]
    [InlineData("first|in ... middle|last", true)]
    [InlineData("first|in ...", false)]
    [InlineData("...|middle|...", false)]
    [InlineData("...|last|...|first|...", false)]
    public void Three_dots_stand_for_what_a_page_omits(string shown, bool matches) =>
        Assert.Equal(matches, new GuideStep("true", [.. shown.Split('|')]).Matches(["first", "in the middle", "last"], 0));

    [Theory]
    [InlineData("ID 2-10-1798", "ID 2-8-1799", true)]
    [InlineData("20 keys", "0 keys", false)]
    [InlineData("2 keys", "3 keys", false)]
    [InlineData("2 keys", "20 keys", false)]
    public void Only_numbers_that_a_page_shows_with_several_digits_may_differ(string shown, string printed, bool matches) =>
        Assert.Equal(matches, new GuideStep("true", [shown]).Matches([printed], 0));

    [Theory]
    [InlineData("true", 0)]
    [InlineData("false; true", 1)]
    [InlineData("false | cat", 1)]
    [InlineData("f() { (exit 3); true; }; f", 3)]
    [InlineData("value=$(false)", 1)]
    public async Task A_failure_in_any_part_of_a_command_is_its_exit_code(string command, int exitCode)
    {
        using var shell = new GuideShell();
        Assert.Equal(exitCode, (await shell.RunAsync(command)).ExitCode);
    }
}
