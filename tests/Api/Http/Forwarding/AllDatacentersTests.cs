using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Forwarding;

/// <summary>What other datacenters can do to an answer here, whatever they send.</summary>
public sealed class AllDatacentersTests
{
    [Theory]
    [InlineData("""[{"a":1}]""", "")]
    [InlineData("""{"a":[]}""", "dc2")]
    [InlineData("7", "dc2")]
    [InlineData("[1,", "dc2")]
    [InlineData("refused", "dc2")]
    [InlineData("silence", "dc2")]
    [InlineData("long", "dc2")]
    public async Task A_datacenter_that_answers_wrongly_or_not_at_all_is_only_missing_itself(string answer, string missing)
    {
        var time = new ManualTime();
        var all = new AllDatacenters(static () => ["dc1", "dc2", "dc3"], (_, datacenter, _, _) => datacenter != "dc2" ? Answered($"[\"{datacenter}\"]") : answer switch
        {
            "refused" => new(new DatacenterAnswer(403, 0, "Permission denied"u8.ToArray())),
            "silence" => new(new TaskCompletionSource<DatacenterAnswer>().Task),
            "long" => Answered($"[{new string(' ', 9_000_000)}]"),
            _ => Answered(answer),
        }, time);
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Map = (routes, _) => routes.Map("GET", "/v1/all", all.AnswerAsync, RouteRules.None) });

        Task<Reply> reading = server.GetAsync("/v1/all?dc=*");
        while (!reading.IsCompleted)
        {
            time.Advance(TimeSpan.FromMilliseconds(answer == "silence" ? 500 : 0));
            await Task.Delay(5, TestContext.Current.CancellationToken);
        }

        Reply reply = await reading;
        Assert.Equal((200, missing), (reply.Status, reply.Header("X-Praetor-Missing-Datacenters") ?? ""));
        Assert.StartsWith("[\"dc1\"", reply.Body, StringComparison.Ordinal);
        Assert.EndsWith("\"dc3\"]", reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_one_read_at_a_time_waits_for_a_silent_datacenter_and_finds_its_return()
    {
        var time = new ManualTime();
        var returned = new TaskCompletionSource<DatacenterAnswer>();
        int asked = 0;
        var all = new AllDatacenters(static () => ["dc1", "dc2"], (_, datacenter, _, _) =>
        {
            if (datacenter == "dc1")
                return Answered("[1]");
            Interlocked.Increment(ref asked);
            return new(returned.Task);
        }, time);
        await using TestServer server = await TestServer.StartAsync(
            new TestServerOptions { Map = (routes, _) => routes.Map("GET", "/v1/all", all.AnswerAsync, RouteRules.None) });
        Task<Reply> first = server.GetAsync("/v1/all?dc=*");
        await Transport.Wire.UntilAsync(() => Volatile.Read(ref asked) == 1);
        time.Advance(TimeSpan.FromSeconds(5));
        await first;
        Task<Reply> probe = server.GetAsync("/v1/all?dc=*");
        await Transport.Wire.UntilAsync(() => Volatile.Read(ref asked) == 2);

        Reply beside = await server.GetAsync("/v1/all?dc=*");
        returned.SetResult(await Answered("[2]"));

        Assert.Equal(("[1]", "dc2"), (beside.Body, beside.Header("X-Praetor-Missing-Datacenters")));
        Assert.Equal("[1,2]", (await probe).Body);
        Assert.Equal("[1,2]", (await server.GetAsync("/v1/all?dc=*")).Body);
    }

    [Fact]
    public void An_answer_of_another_datacenter_cannot_run_scripts_or_set_cookies()
    {
        var headers = TestExchange.HeadersOf(
            "Set-Cookie: a=b",
            "Access-Control-Allow-Origin: *",
            "Content-Security-Policy: script-src *",
            "Content-Type: text/html",
            "X-Consul-Index: 7");

        ForeignAnswer.Restrict(headers);

        Assert.Equal("Content-Security-Policy: sandbox, Content-Type: text/html, X-Consul-Index: 7, X-Content-Type-Options: nosniff",
            string.Join(
                ", ", headers.All.ToArray().Select(static header => $"{header.Name}: {header.Value}").Order(StringComparer.Ordinal)));
    }

    private static ValueTask<DatacenterAnswer> Answered(string body) => new(new DatacenterAnswer(200, 0, System.Text.Encoding.UTF8.GetBytes(body)));
}
