using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary><c>X-Cache</c>, <c>Age</c> and <c>Cache-Control</c> at a client agent (views 2).</summary>
public sealed class CacheTests
{
    private const string Web = "/v1/health/service/web?cached";
    private const string Instance = """{"Node": "n", "Address": "10.0.0.1", "Service": {"Service": "web"}}""";

    [Theory]
    [InlineData("""{"views": {"max_bytes": 0}}""", "MISS")]
    [InlineData("""{"views": {"max_bytes": 0}, "http_config": {"use_cache": false}}""", null)]
    public async Task A_forwarded_read_is_no_hit_although_the_server_has_rendered_it_before(string settings, string? expected)
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync(settings);
        await cluster.PutAsync("/v1/catalog/register", Instance);
        await cluster.Server.GetAsync(Web);
        Assert.Equal("HIT", (await cluster.Server.GetAsync(Web)).Header("X-Cache"));

        Reply reply = await cluster.Client.GetAsync(Web);

        Assert.Equal((200, expected, null), (reply.Status, reply.Header("X-Cache"), reply.Header("Age")));
    }

    [Fact]
    public async Task Cache_control_decides_whether_a_view_answers_without_asking()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await cluster.PutAsync("/v1/catalog/register", Instance);
        await cluster.FollowAsync(Web);
        (string Control, string? Cache)[] cases =
        [
            ("max-age=600", "HIT"), ("no-store, stale-if-error=0", "HIT"), ("MAX-AGE=0, stale-if-error=600", "MISS"),
            ("max-age=600, must-revalidate", "MISS"), ("max-age=-1", "MISS"), ("must-revalidate, max-age=x", null),
        ];

        foreach ((string control, string? cache) in cases)
        {
            Reply reply = await cluster.Client.SendAsync("GET", Web, header: $"Cache-Control: {control}");
            Assert.Equal((control, cache is null ? 400 : 200, cache), (control, reply.Status, reply.Header("X-Cache")));
        }
    }
}
