using System.Text.Json.Nodes;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>Whatever duration a user gives, it is refused with a reason, or the agents work with it.</summary>
public sealed class DurationTests : IDisposable
{
    /// <summary>These have a lower limit, which the tests of the configuration try.</summary>
    private static readonly string[] s_withMinimum = ["server_rejoin_age_max", "performance.grpc_keepalive_", "connect.tcp_idle_timeout"];

    /// <summary>Servers refuse the first, the second has a range, and the last would fail members. The WAN stands for it.</summary>
    private static readonly string[] s_leftOut = ["advertise_reconnect_timeout", "connect.handover_time", "gossip_lan."];

    /// <summary>Requests with durations. Each has <c>@</c> in their place.</summary>
    private static readonly (string Path, string Body)[] s_writes =
    [
        ("agent/check/register", """{"Name": "a", "TCP": "127.0.0.1:0", "Interval": "@"}"""),
        ("agent/check/register", """{"Name": "b", "HTTP": "http://127.0.0.1:0/", "Interval": "1s", "Timeout": "@"}"""),
        ("agent/check/register", """{"Name": "c", "TTL": "@"}"""),
        ("agent/service/register", """{"Name": "d", "Check": {"TTL": "1s", "DeregisterCriticalServiceAfter": "@"}}"""),
        ("session/create", """{"TTL": "@"}"""),
        ("session/create", """{"LockDelay": "@"}"""),
        ("kv/leased?ttl=@", "x"),
        ("acl/token", """{"ExpirationTTL": "@"}"""),
        ("operator/autopilot/configuration", """{"LastContactThreshold": "@", "ServerStabilizationTime": "@"}"""),
        ("config", """{"Kind": "service-resolver", "Name": "d", "ConnectTimeout": "@", "RequestTimeout": "@"}"""),
        ("connect/ca/configuration", """{"Provider": "consul", "Config": {"LeafCertTTL": "@"}}"""),
        ("connect/ca/configuration", """{"Provider": "consul", "Config": {"IntermediateCertTTL": "@", "RootCertTTL": "@"}}"""),
    ];

    private static readonly string[] s_reads =
        ["kv/a?index=1&wait=@", "health/service/consul?index=1&wait=@", "catalog/nodes?max_stale=@", "agent/service/d?hash=x&wait=@"];

    private readonly TemporaryDirectory _data = new();

    public void Dispose() => _data.Dispose();

    [Theory]
    [InlineData("0s")]
    [InlineData("-1h")]
    [InlineData("876000h")]
    public async Task A_server_and_a_client_agent_work_with_it_in_every_setting_and_request(string duration)
    {
        string address = Loopback.FreshAddress();
        string file = Path.Combine(_data.Path, "settings.json");
        await File.WriteAllTextAsync(file, SettingsWith(duration, address).ToJsonString());
        using AgentProcess server = await AgentProcess.StartAsync(Path.Combine(_data.Path, "server"), address, $"-config-file={file}");
        string other = Loopback.FreshAddress();
        using var client = AgentProcess.LaunchAgent(other,
        [
            $"-data-dir={_data.Path}/client", $"-bind={other}", $"-client={other}", "-node=c1", $"-retry-join={address}",
            $"-config-file={file}",
        ]);
        await client.WaitAsync(() => client.PutAsync("/v1/kv/a", "1"), "first write");

        foreach ((string path, string body) in s_writes)
            await client.PutAsync($"/v1/{With(path)}", With(body));
        foreach (string path in s_reads)
            (await client.Http.GetAsync($"/v1/{With(path)}")).Dispose();

        await client.WaitAsync(async () => (await client.Http.GetAsync("/v1/kv/handled")).IsSuccessStatusCode, "call of the watch");
        await client.WaitAsync(async () => (await client.Http.GetAsync("/v1/agent/connect/ca/leaf/d")).IsSuccessStatusCode, "leaf");
        string logs = server.Output + client.Output;
        Assert.DoesNotMatch(@"Exception|\(Parameter '|overflow", logs);

        string With(string text) => text.Replace("@", duration, StringComparison.Ordinal);
    }

    private static JsonObject SettingsWith(string duration, string server)
    {
        JsonObject settings = JsonNode.Parse($$"""
            {
              "acl": {"enabled": true, "default_policy": "deny", "tokens": {"initial_management": "root", "default": "root"} },
              "connect": {"enabled": true},
              "ports": {"grpc": 8502},
              "watches": [{"type": "key", "key": "a", "handler_type": "http",
                "http_handler_config": {"path": "http://{{server}}:8500/v1/kv/handled", "method": "PUT", "timeout": "{{duration}}"} }]
            }
            """)!.AsObject();
        bool isPositive = duration[0] is not ('0' or '-');
        foreach (string key in DurationKeys().Where(key => isPositive || !s_withMinimum.Any(key.StartsWith)))
        {
            string[] names = key.Split('.');
            names[..^1].Aggregate((JsonNode)settings, static (group, name) => group[name] ??= new JsonObject())[names[^1]] = duration;
        }

        return settings;
    }

    /// <summary>Lists the keys from the generated page.</summary>
    private static IEnumerable<string> DurationKeys() =>
        from line in File.ReadLines(Repository.PathOf("api/Manual/settings.md"))
        where line.Contains("` | duration |", StringComparison.Ordinal)
        let key = line.Split('`')[1]
        where !s_leftOut.Any(key.StartsWith)
        select key;
}
