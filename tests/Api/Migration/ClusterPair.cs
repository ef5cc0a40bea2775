using Praetor.Tests.Host;
using Praetor.Tests.Support;

namespace Praetor.Tests.Migration;

/// <summary>An old and a new server that deny by default. Their management tokens are <c>old-root</c> and <c>new-root</c>.</summary>
internal sealed class ClusterPair : IAsyncDisposable
{
    /// <summary>Enough keys that a later run sends only the changed ones.</summary>
    public static readonly string ManyKeys = $"PUT txn [{string.Join(',', Enumerable.Range(0, 60).Select(static i => $$$"""{"KV":{"Verb":"set","Key":"many/{{{i}}}","Value":"eA=="}}"""))}]";

    private readonly AgentCluster _old = AgentCluster.Empty();
    private readonly AgentCluster _new = AgentCluster.Empty();

    public HostedAgent Old => _old.Agents[0];

    public HostedAgent New => _new.Agents[0];

    public static async Task<ClusterPair> StartAsync()
    {
        var pair = new ClusterPair();
        await Task.WhenAll(StartAsync(pair._old, "old"), StartAsync(pair._new, "new"));
        return pair;
    }

    /// <summary>Sends requests, one a line as <c>METHOD path body</c>, and returns the last answer.</summary>
    public static async Task<string> SendAsync(HostedAgent server, string lines)
    {
        string last = "";
        foreach (string[] words in lines.Split('\n').Select(static line => line.Split(' ', 3)))
        {
            Reply reply = await server.SendAsync(words[0], $"/v1/{words[1]}", words.ElementAtOrDefault(2), $"X-Consul-Token: {server.Name}-root");
            Assert.True(reply.Status == 200, $"{words[1]}: {reply.Status} {reply.Body}");
            last = reply.Body;
        }

        return last;
    }

    /// <summary>Migrates, checks the exit code, and returns all that is printed.</summary>
    public static async Task<string> MigrateAsync(HostedAgent from, HostedAgent to, int code = 0, params string[] flags)
    {
        var run = await to.RunAsync(["migrate", $"-from={from.Address}:8500", $"-from-token={from.Name}-root", $"-token={to.Name}-root", .. flags]);
        Assert.True(run.Code == code, $"{run.Code}: {run.Output}{run.Error}");
        await UntilReadyAsync(to);
        return run.Output + run.Error;
    }

    /// <summary>After a start or a restore, a server creates its token, its defaults and its node.</summary>
    public static Task UntilReadyAsync(HostedAgent server) => server.UntilAsync(async () =>
    {
        string token = $"X-Consul-Token: {server.Name}-root";
        return (await server.SendAsync("GET", $"/v1/health/node/{server.Name}", null, token)).Body.Contains("serfHealth", StringComparison.Ordinal)
            && (await server.SendAsync("GET", "/v1/connect/ca/roots", null, token)).Status == 200
            && (await server.SendAsync("GET", "/v1/operator/autopilot/configuration", null, token)).Status == 200;
    }, "its own objects");

    public Task<string> ForwardAsync(int code = 0, params string[] flags) => MigrateAsync(Old, New, code, flags);

    public Task<string> BackAsync(int code = 0) => MigrateAsync(New, Old, code, "-back");

    public async ValueTask DisposeAsync()
    {
        await _old.DisposeAsync();
        await _new.DisposeAsync();
    }

    private static async Task StartAsync(AgentCluster cluster, string name) => await UntilReadyAsync(await cluster.AddAsync(
        isServer: true, expect: 1, $$$"""{"acl": {"tokens": {"initial_management": "{{{name}}}-root"}, "enabled": true, "default_policy": "deny"}}""", name));
}
