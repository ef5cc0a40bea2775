using Praetor.Api.Http.Ui;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Tests.Http.Agent;

/// <summary>The outputs of <c>internal/ui/local-checks</c> (ui 2.2).</summary>
public sealed class CheckTargetTests
{
    [Theory]
    [InlineData("http://h/a?k=secret", "HTTP GET http://h/a?k=secret: 200 OK Output: up?", "HTTP GET http://h/a?...: 200 OK Output: up?")]
    [InlineData("http://secret@h/", "HTTP GET http://secret@h/: 200 OK Output: ", "HTTP GET http://h/: 200 OK Output: ")]
    [InlineData("http://h/?k=\"secret", "Get \"http://h/?k=\\\"secret\": EOF", "Get \"http://h/?...\": EOF")]
    [InlineData("http://h/", "Get \"http://login/?state=secret\": EOF", "Get \"http://login/?...\": EOF")]
    public void The_output_of_an_http_check_has_neither_query_nor_credentials(string url, string output, string shown) =>
        Assert.Equal(shown, CheckTargets.OutputOf(new CheckSpec { Http = url }, output));

    [Fact]
    public void The_output_of_another_check_has_no_credentials() => Assert.Equal(
        "dial tcp: address h:1: too many colons",
        CheckTargets.OutputOf(new CheckSpec { Tcp = "u:secret@h:1" }, "dial tcp: address u:secret@h:1: too many colons"));
}
