using Praetor.Api.Cli.Locks;
using Praetor.Api.Client;

namespace Praetor.Tests.Cli;

/// <summary>Commands that share token and address with a client that floods (http-core 1.8).</summary>
public sealed class SlowedCommandTests
{
    [Theory]
    [InlineData(5, 0)]
    [InlineData(6, 1)]
    public async Task A_refused_write_is_repeated_five_times(int refusals, int code)
    {
        await using FakeAgent agent = new FakeAgent { Refusals = refusals }.Answer("PUT /v1/kv/a", "true");

        Assert.Equal(code, await new TestConsole(("CONSUL_HTTP_ADDR", agent.Address)).RunAsync(["kv", "put", "a", "one"]));
        Assert.Equal(Enumerable.Repeat("one", 6), agent.Bodies);
    }

    [Fact]
    public async Task A_refused_download_is_repeated()
    {
        await using FakeAgent agent = new FakeAgent { Refusals = 1 }.Answer("GET /v1/snapshot", "");
        using ConsulClient client = ClientOf(agent);
        using StreamedAnswer answer = await client.OpenAsync(new ApiQuery("/v1/snapshot"), TestContext.Current.CancellationToken);

        Assert.Null(answer.Error);
    }

    [Fact]
    public async Task A_refusal_without_a_time_is_left_to_the_retries_of_a_lock()
    {
        await using FakeAgent agent = new FakeAgent().Answer("GET /v1/kv/a", "", status: 429);
        using ConsulClient client = ClientOf(agent);

        Assert.True((await new LockStore(client).ReadAsync("a", isPrefix: false, 0, default, isConsistent: true, TestContext.Current.CancellationToken)).MayPass);
        Assert.Single(agent.Requests);
    }

    private static ConsulClient ClientOf(FakeAgent agent)
    {
        Assert.Null(ConsulClient.Create(new ClientSettings { Address = agent.Address }, out ConsulClient client));
        return client;
    }
}
