using Praetor.Api.Manual.Generator;

namespace Praetor.Tests.Manual;

/// <summary>The help from which the page of commands is made.</summary>
public class CommandsPageTests
{
    [Fact]
    public void Every_command_and_flag_has_help() => Assert.Empty(CommandsPage.Below("")
        .SelectMany(static entry => entry.Create().Flags
            .Where(static flag => flag.Help.Length == 0).Select(flag => $"{entry.Path} -{flag.Name}")
            .Concat(entry.Synopsis.Length == 0 || entry.Create().Description.Length == 0 ? [entry.Path] : [])));
}
