using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary>Blocking queries whose token gets other rights, at a server and in a view (acl 7).</summary>
public sealed class RightsWaitTests
{
    private const string Key = "/v1/kv/app/a?raw";
    private const string Keys = "/v1/kv/app/?recurse";
    private const string Instances = "/v1/health/service/web?passing";

    private const string Narrow = """
        key "app/a" { policy = "read" }
        service "web" { policy = "read" }
        node "a" { policy = "read" }
        """;

    private const string Unrelated = Narrow + "\nkey_prefix \"other/\" { policy = \"write\" }\nnode \"other\" { policy = \"read\" }";
    private const string Wide = Narrow + "\nkey \"app/b\" { policy = \"read\" }\nnode \"b\" { policy = \"read\" }";

    [Theory]
    [InlineData(Key, false)]
    [InlineData(Key, true)]
    [InlineData(Keys, false)]
    [InlineData(Keys, true)]
    [InlineData(Instances, false)]
    [InlineData(Instances, true)]
    public async Task A_change_of_rights_that_shows_the_same_ends_no_wait(string path, bool atClient)
    {
        await using Watcher watcher = await Watcher.StartAsync(path, atClient);

        await watcher.SetRulesAsync(Narrow);
        await watcher.SetRulesAsync(Unrelated);
        await watcher.WriteAsync("a", "changed");

        Assert.Matches("changed|Y2hhbmdlZA", (await watcher.Waiting).Body);
    }

    [Theory]
    [InlineData(Keys, false)]
    [InlineData(Keys, true)]
    [InlineData(Instances, false)]
    [InlineData(Instances, true)]
    public async Task Other_rows_end_a_wait_with_a_higher_index_that_then_rests(string path, bool atClient)
    {
        await using Watcher watcher = await Watcher.StartAsync(path, atClient);

        await watcher.SetRulesAsync(Wide);
        Reply woken = await watcher.Waiting;
        Reply rested = await watcher.GetAsync($"&index={woken.Index}&wait=10ms");

        Assert.Equal(2, JsonDocument.Parse(woken.Bytes).RootElement.GetArrayLength());
        Assert.True(woken.Index > watcher.Index);
        Assert.Equal(woken.Index, rested.Index);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_wait_that_went_on_is_refused_when_its_right_is_taken_away(bool atClient)
    {
        await using Watcher watcher = await Watcher.StartAsync(Key, atClient);

        await watcher.SetRulesAsync(Unrelated);
        await watcher.SetRulesAsync("");

        Assert.Equal(403, (await watcher.Waiting).Status);
    }

    [Fact]
    public async Task Each_of_two_equal_waits_that_a_client_agent_forwards_gets_the_higher_index()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync(ofClient: """{"views": {"max_bytes": "0"}}""");
        await cluster.PutAsync("/v1/kv/app/a", "1");
        await cluster.PutAsync("/v1/kv/app/b", "2");
        (string token, _, string policy) = await cluster.TokenAsync(Narrow);
        long index = (await cluster.Server.GetAsync(Keys)).Index;
        int others = cluster.Server.Host.Services.Runtime.Watches.Count;
        string target = $"{Keys}&index={index}&wait=5m";
        Task<Reply>[] waiting = [ViewCluster.GetAsync(cluster.Client, target, token), ViewCluster.GetAsync(cluster.Client, target, token)];
        await cluster.Client.UntilAsync(async () => await cluster.MetricAsync("client_rpc_shared") > 0
            && cluster.Server.Host.Services.Runtime.Watches.Count > others, "shared wait");

        await cluster.PutAsync($"/v1/acl/policy/{policy}", JsonSerializer.Serialize(new { Name = "wide", Rules = Wide }));

        Assert.All(await Task.WhenAll(waiting), reply => Assert.True(reply.Index > index));
    }

    /// <summary>A query that waits with the narrow rights, which show one of two keys and instances.</summary>
    private sealed class Watcher(ViewCluster cluster, HostedAgent asked, string path) : IAsyncDisposable
    {
        private (string Secret, string Accessor, string Policy) _token;
        private int _otherWaits;

        private int Waits => (asked.Host.Services.Views?.Watches ?? asked.Host.Services.Runtime.Watches).Count;

        public long Index { get; private set; }

        public Task<Reply> Waiting { get; private set; } = null!;

        public static async Task<Watcher> StartAsync(string path, bool atClient)
        {
            ViewCluster cluster = await ViewCluster.StartAsync();
            var watcher = new Watcher(cluster, atClient ? cluster.Client : cluster.Server, path);
            await watcher.BeginAsync();
            return watcher;
        }

        public Task<Reply> GetAsync(string parameters) => ViewCluster.GetAsync(asked, path + parameters, _token.Secret);

        public async Task WriteAsync(string name, string value)
        {
            var node = new { Node = name, Address = "192.0.2.1", Service = new { Service = "web", Meta = new { value } } };
            await cluster.PutAsync("/v1/catalog/register", JsonSerializer.Serialize(node));
            await cluster.PutAsync($"/v1/kv/app/{name}", value);
        }

        /// <summary>Returns when the query waits again, or has ended.</summary>
        public async Task SetRulesAsync(string rules)
        {
            var policy = new { Name = "policy", Description = Guid.NewGuid().ToString(), Rules = rules };
            await cluster.PutAsync($"/v1/acl/policy/{_token.Policy}", JsonSerializer.Serialize(policy));
            await (asked.IsServer || rules.Length == 0 ? GetAsync("") : cluster.FollowAsync(path, _token.Secret));
            await UntilWaitingAsync();
        }

        public ValueTask DisposeAsync() => cluster.DisposeAsync();

        private async Task BeginAsync()
        {
            await WriteAsync("a", "1");
            await WriteAsync("b", "2");
            _token = await cluster.TokenAsync(Narrow);
            Index = (asked.IsServer ? await GetAsync("") : await cluster.FollowAsync(path, _token.Secret)).Index;
            _otherWaits = Waits;
            Waiting = GetAsync($"&index={Index}&wait=5m");
            await UntilWaitingAsync();
        }

        private Task UntilWaitingAsync() =>
            asked.UntilAsync(() => Task.FromResult(Waiting.IsCompleted || Waits > _otherWaits), "wait");
    }
}
