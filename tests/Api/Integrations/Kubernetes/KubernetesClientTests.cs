using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.Integrations.Kubernetes;

public class KubernetesClientTests
{
    private readonly ManualTime _time = new();
    private readonly List<string> _seen = [];
    private int _tokens;

    [Fact]
    public async Task A_list_has_all_pages_also_if_the_server_throttles_it()
    {
        await using CannedServer api = Answering(Ok(Kube.List([Kube.Service("a")], next: "x/y")),
            CannedServer.Answer("429 Too Many Requests", headers: "Retry-After: 0\r\n"), Ok(Kube.List([Kube.Service("b")])));

        Assert.Equal("7", await ClientOf(api).ListAsync("/s", Take, isMetadataOnly: false, default));

        Assert.Equal(["a", "b"], _seen);
        Assert.StartsWith("GET /s?limit=50&continue=x%2Fy ", api.Requests.Last());
    }

    [Theory]
    [InlineData("410 Gone", """{"kind": "Status", "message": "too old"}""", "the API of Kubernetes answered 410 too old")]
    [InlineData("502 Bad Gateway", "a secret of a proxy", "the API of Kubernetes answered 502")]
    [InlineData("200 OK", "{}", "a setting, a file or an answer is not of the documented form (KeyNotFoundException)")]
    public async Task A_list_that_breaks_off_fails(string status, string body, string expected)
    {
        await using CannedServer api = Answering(Ok(Kube.List([], next: "x")), CannedServer.Answer(status, body));

        var failure = await Assert.ThrowsAnyAsync<IOException>(() => ClientOf(api).ListAsync("/s", Take, isMetadataOnly: false, default));

        Assert.Equal(expected, failure.Message);
    }

    [Fact]
    public async Task A_watch_goes_on_from_its_bookmark_with_a_new_token_until_the_history_is_gone()
    {
        string bookmark = Kube.Event("BOOKMARK", """{"metadata": {"resourceVersion": "9"}}""");
        await using CannedServer api = Answering(Ok(Kube.Event("ADDED", Kube.Service("a")) + bookmark),
            Ok(Kube.Event("DELETED", Kube.Service("a")) + Kube.Event("ERROR", Kube.Status(410, "too old"))));

        Task watch = ClientOf(api).WatchAsync("/s", "7", Take, default);
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.EndsWith("410 too old", (await Assert.ThrowsAnyAsync<IOException>(() => watch)).Message);
        Assert.Equal(["a", "a gone"], _seen);
        Assert.Matches(@"resourceVersion=9 (.|\n)*Bearer t2\r", api.Requests.Last());
    }

    [Fact]
    public async Task A_watch_that_stays_silent_fails()
    {
        await using var api = new CannedServer(static _ => null);
        Task watch = ClientOf(api).WatchAsync("/s", "7", Take, default);
        await api.FirstRequest.Task;

        _time.Advance(TimeSpan.FromSeconds(70));

        Assert.EndsWith("did not answer in time", (await Assert.ThrowsAnyAsync<IOException>(() => watch)).Message);
    }

    private static string Ok(string body) => CannedServer.Answer("200 OK", body);

    private static CannedServer Answering(params string[] answers)
    {
        int count = 0;
        return new(_ => answers[count++]);
    }

    private KubernetesClient ClientOf(CannedServer api) =>
        new(_ => Task.FromResult(KubernetesCluster.Of(api.Url, $"t{++_tokens}", null)), _time);

    private void Take(System.Text.Json.JsonElement item, bool isGone) =>
        _seen.Add(item.Field("metadata").Text("name") + (isGone ? " gone" : ""));
}
