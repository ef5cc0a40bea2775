using Praetor.Core.Acl;

namespace Praetor.Tests.Move;

/// <summary>How Consul judges the token of <c>move start</c>.</summary>
public sealed class ConsulApiTests : IAsyncDisposable
{
    private readonly ScriptedChild _child = new ScriptedChild().Listening();

    public ValueTask DisposeAsync() => _child.DisposeAsync();

    [Theory]
    [InlineData("200 OK", """{"SecretID":"anonymous"}""")]
    [InlineData("401 Unauthorized", "ACL support disabled")]
    public async Task A_management_token_costs_no_snapshot(string head, string body)
    {
        Task judged = _child.Api.JudgeAsync("secret", default);

        await AnswerAsync(body, head);

        await judged.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.False(_child.IsCalled);
    }

    [Fact]
    public async Task A_token_that_sees_no_secrets_is_refused()
    {
        Task judged = _child.Api.JudgeAsync("secret", default);

        await AnswerAsync("""{"SecretID":"<hidden>"}""", "200 OK");
        await AnswerAsync("Permission denied", "403 Forbidden");

        await Assert.ThrowsAsync<PermissionDeniedException>(() => judged);
    }

    private async Task AnswerAsync(string body, string head)
    {
        using ScriptedChild.Call call = await _child.AcceptAsync();
        await call.ReadAsync();
        await call.AnswerAsync(body, head);
    }
}
