using System.Text;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Api.Client;
using Praetor.Core.Codec;

namespace Praetor.Tests.Cli.Init;

/// <summary>A server of 0.5.0 names those who have failed only in the text of its error (http-core 10.1).</summary>
public sealed class KeyringAnswerTests
{
    [Fact]
    public void The_text_tells_each_member_and_each_datacenter_that_has_failed()
    {
        KeyringAnswer answer = Read(MultiError.Of(
        [
            "WAN error: 1/3 nodes reported failure",
            "s1.example.dc2: dial: refused",
            "dc1 (LAN) error: 1/4 nodes reported failure",
            "c1.dc2: no answer",
            "dc2 (LAN) error: Remote DC has no server currently reachable",
        ]));

        Assert.Equal([(true, "dc2", "s1.example"), (false, "dc1", "c1.dc2"), (false, "dc2", "*")],
            answer.Failures.Select(static each => (each.IsWan, each.Datacenter, each.Node)));
    }

    [Theory]
    [InlineData("No known Consul servers")]
    [InlineData("2 errors occurred:\n\t* dc2 (LAN) error: it does not answer\n\t* something else\n\n")]
    public void Any_other_text_is_an_error_that_no_skip_excuses(string text) =>
        Assert.True(Read(text) is { Failures: [], Error: not null });

    private static KeyringAnswer Read(string text) => KeyringAnswer.Of(new ApiAnswer(500, Encoding.UTF8.GetBytes(text)));
}
