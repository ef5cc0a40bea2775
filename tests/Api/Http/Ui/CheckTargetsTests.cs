using Praetor.Api.Http.Ui;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Http.Ui;

/// <summary>What the web UI shows of the target of a check (ui 4.3).</summary>
public sealed class CheckTargetsTests
{
    [Theory]
    [InlineData("db:1", "db:1")]
    [InlineData("anna:se@cret@db:1?key=secret", "db:1")]
    [InlineData("db:1?key=a@secret", "")]
    [InlineData("anna:secret?@db:1", "")]
    public void An_address_shows_no_part_of_credentials_or_query(string address, string expected) => Assert.Equal(expected, CheckTargets.Of(new CheckDefinitionRecord { Grpc = address }));

    [Fact]
    public void The_name_of_an_OS_service_is_shown_whole() => Assert.Equal("getty@tty1", CheckTargets.Of(new CheckDefinitionRecord { OsService = "getty@tty1" }));
}
