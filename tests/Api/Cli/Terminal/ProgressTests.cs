using System.Text;
using Praetor.Api.Cli;
using Praetor.Tests.Support;

namespace Praetor.Tests.Cli.Terminal;

/// <summary>The line of a long command (cli 5).</summary>
public sealed class ProgressTests
{
    [Theory]
    [InlineData(false, 5, "Imported: a\n")]
    [InlineData(true, 0, "Imported: a\n")]
    [InlineData(true, 1, "\rStep (1s)\r         \rImported: a\n\rStep (1s)\r         \r")]
    public void Only_a_slow_step_on_a_terminal_shows_a_line_and_removes_it_again(bool isTerminal, int seconds, string shown)
    {
        var time = new ManualTime();
        using var screen = new MemoryStream();
        var io = new CliIo(screen, screen, static () => Stream.Null, static _ => null) { Time = time, IsErrorTerminal = () => isTerminal };

        using (var progress = new Progress(io, static () => "Step"))
        {
            time.Advance(TimeSpan.FromSeconds(seconds));
            progress.WriteLine("Imported: a");
        }

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(shown, Encoding.UTF8.GetString(screen.ToArray()));
    }
}
