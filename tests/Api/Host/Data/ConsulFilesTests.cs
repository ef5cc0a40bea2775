using System.Text.Json;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Data;
using Praetor.Tests.Cli;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Data;

/// <summary>Agents in a data directory that Consul has used (config 7). The documents have the members that Consul 1.7.3 writes.</summary>
public sealed class ConsulFilesTests : IDisposable
{
    private const string NodeId = "7b1f3c0e-5b1a-4c58-9f0b-2f4d1a7c9e11";
    private const string Key = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=";

    /// <summary>The SHA-256 of <c>service:web</c> is the name that both programs give the files of that check.</summary>
    private static readonly string s_shared = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData("service:web"u8));

    private readonly TemporaryDirectory _data = new();
    private readonly string _address = $"{Loopback.FreshNetwork()}.1";

    private string Settings => $$"""
        data_dir = "{{_data.Path}}" bind_addr = "{{_address}}" client_addr = "{{_address}}" node_name = "c" encrypt = "{{Key}}"
        acl { enable_token_persistence = true }
        """;

    public void Dispose() => _data.Dispose();

    [Theory]
    [InlineData("raft/raft.db")]
    [InlineData("raft/wal/wal-meta.db")]
    [InlineData("raft/snapshots/2-25-1798353397778/state.bin")]
    public async Task A_server_refuses_the_Raft_data_of_Consul_and_writes_nothing(string file)
    {
        Write(file, "x");
        var console = new TestConsole();

        Assert.Equal(1, await console.RunAsync("agent", "-server", "-bootstrap-expect=1", $"-hcl={Settings}"));

        Assert.Contains("Move from Consul", console.Error, StringComparison.Ordinal);
        Assert.Equal([Path.Join(_data.Path, file)], Directory.GetFiles(_data.Path, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_server_keeps_the_log_that_an_older_release_began_beside_that_of_Consul()
    {
        await using (HostedAgent older = await StartAsync(isServer: true))
            await older.UntilAsync(async () => (await older.SendAsync("PUT", "/v1/kv/color", "red")).Status == 200, "write");
        Write("raft/raft.db", "x");

        await using HostedAgent server = await StartAsync(isServer: true);

        await server.UntilBodyAsync("/v1/kv/color?raw", "red");
    }

    [Theory]
    [InlineData("serf/local.snapshot", "alive: s 127.0.0.1:8301\nclock: 1\n", true)]
    [InlineData("serf/local.snapshot", "alive: c 127.0.0.1:8301\n", true)]
    [InlineData("serf/local.snapshot", "alive: s 127.0.0.1:8301\nleave\n", false)]
    [InlineData("checks/state/a", """{"CheckID":"a","Expires":1}""", true)]
    [InlineData("checks/state/a", """{"CheckID":"a","ExpiresUnixMs":1}""", false)]
    [InlineData("node-id", NodeId, false)]
    public void Only_a_file_of_Consul_gives_the_agent_a_directory_of_its_own(string file, string text, bool isOfConsul)
    {
        Write(file, text);

        Assert.Equal(isOfConsul, ConsulFiles.Protect(Load(Settings), []));
    }

    [Fact]
    public async Task A_client_goes_on_with_the_node_id_services_and_checks_of_Consul()
    {
        WriteClient();

        await using HostedAgent client = await StartAsync(isServer: false);

        JsonElement services = await client.JsonAsync("/v1/agent/services"), checks = await client.JsonAsync("/v1/agent/checks");
        JsonElement proxy = services.GetProperty("web-sidecar-proxy").GetProperty("Proxy");
        Assert.True(services.GetProperty("web").GetProperty("Connect").GetProperty("Native").GetBoolean());
        Assert.Equal("local", proxy.GetProperty("MeshGateway").GetProperty("Mode").GetString());
        Assert.Equal("remote", proxy.GetProperty("Upstreams")[0].GetProperty("MeshGateway").GetProperty("Mode").GetString());
        Assert.Equal("/up", proxy.GetProperty("Expose").GetProperty("Paths")[0].GetProperty("Path").GetString());
        Assert.Equal("warning", checks.GetProperty("service:web").GetProperty("Status").GetString());
        Assert.Equal("repair", checks.GetProperty("_node_maintenance").GetProperty("Notes").GetString());
        Assert.Equal(200, (await client.SendAsync("PUT", "/v1/agent/check/pass/service:web")).Status);
        Assert.Contains(NodeId, (await client.GetAsync("/v1/agent/self")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_changes_no_file_of_Consul_and_what_it_deregisters_stays_gone()
    {
        WriteClient();
        string[] before = FilesOfConsul();
        await using (HostedAgent first = await StartAsync(isServer: false))
            Assert.Equal(200, (await first.SendAsync("PUT", "/v1/agent/service/deregister/web")).Status);

        await using (HostedAgent second = await StartAsync(isServer: false))
            Assert.Equal(404, (await second.GetAsync("/v1/agent/service/web")).Status);

        Assert.Equal(before, FilesOfConsul());
    }

    [Fact]
    public async Task The_files_of_an_older_release_are_copied_only_after_it_has_stopped()
    {
        WriteClient();
        string own = Path.Join(_data.Path, OwnDirectory.BesideConsul);
        using (DataLock.Take(_data.Path))
        {
            await Assert.ThrowsAsync<AgentStartException>(() => StartAsync(isServer: false));
            Assert.False(Directory.Exists(own));
            Write("proxies/late.json", "{}");
        }

        Assert.True(ConsulFiles.FinishCopy(Load(Settings)));

        Assert.True(File.Exists(Path.Join(own, "proxies", "late.json")));
        Assert.True(File.Exists(Path.Join(own, "serf", "local.keyring")));
    }

    [Fact]
    public async Task An_agent_with_a_directory_of_its_own_keeps_an_older_release_out()
    {
        WriteClient();

        await using HostedAgent client = await StartAsync(isServer: false);

        Assert.Throws<AgentStartException>(() => DataLock.Take(_data.Path));
    }

    [Fact]
    public async Task A_second_move_does_not_take_the_keys_of_Consul_for_those_of_an_older_release()
    {
        WriteClient();
        string own = Path.Join(_data.Path, OwnDirectory.BesideConsul);
        await (await StartAsync(isServer: false)).DisposeAsync();
        Directory.Delete(own, recursive: true);

        ConsulFiles.Protect(Load(Settings), []);

        Assert.True(ConsulFiles.FinishCopy(Load(Settings)));
        Assert.False(File.Exists(Path.Join(own, "serf", "local.keyring")));
    }

    private static AgentConfig Load(params string[] settings) =>
        ConfigLoader.Load(new ConfigInput { Fragments = settings }, HostFacts.OfThisMachine()).Config!;

    private Task<HostedAgent> StartAsync(bool isServer)
    {
        string[] settings = [Settings, isServer ? "server = true bootstrap_expect = 1" : "server = false"];
        ConsulFiles.Protect(Load(settings), []);
        return HostedAgent.StartAsync("c", _address, isServer, settings);
    }

    private string[] FilesOfConsul() =>
    [
        .. Directory.GetFiles(_data.Path, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Where(static path => !path.Contains(OwnDirectory.BesideConsul, StringComparison.Ordinal))
            .Where(static path => Path.GetFileName(path) != DataLock.Name)
            .Select(static path => $"{path} {File.GetLastWriteTimeUtc(path).Ticks} {File.ReadAllText(path)}"),
    ];

    private void Write(string name, string text)
    {
        string path = Path.Join(_data.Path, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private void WriteClient()
    {
        Write("node-id", NodeId);
        Write("acl-tokens.json", """{"default":"root"}""");
        Write("serf/local.keyring", $"[\"{Key}\"]");
        Write("serf/local.snapshot", "alive: c 127.0.0.2:8301\nclock: 1\nevent-clock: 1\n");
        Write("services/2567a5ec9705eb7ac2c984033e06189d", """
            {"Token":"","Service":{"ID":"web","Service":"web","Tags":null,"Meta":null,"Port":80,"Weights":{"Passing":1,"Warning":1},
             "Proxy":{"MeshGateway":{},"Expose":{}},"Connect":{"Native":true},"CreateIndex":0,"ModifyIndex":0},"Source":"remote"}
            """);
        Write("services/252ecd1f329632e74a20f35a05bc80fd", """
            {"Token":"","Service":{"Kind":"connect-proxy","ID":"web-sidecar-proxy","Service":"web-sidecar-proxy","Port":21000,"Proxy":{
             "DestinationServiceName":"web","Upstreams":[{"DestinationName":"db","LocalBindPort":9,"MeshGateway":{"Mode":"remote"}}],
             "MeshGateway":{"Mode":"local"},"Expose":{"Paths":[{"ListenerPort":21500,"Path":"/up","LocalPathPort":80}]}},"Connect":{}},
             "Source":"remote"}
            """);
        Write($"checks/{s_shared}", """
            {"Check":{"Node":"c","CheckID":"service:web","Name":"web","Status":"critical","ServiceID":"web","Type":"ttl"},
             "ChkType":{"CheckID":"","ScriptArgs":null,"Header":null,"Interval":0,"Timeout":0,"TTL":3600000000000},"Source":"remote"}
            """);
        Write($"checks/state/{s_shared}", """{"CheckID":"service:web","Output":"","Status":"warning","Expires":4102444800}""");
        Write("checks/e5b8f5ee703685797dee971addc24b9f", """
            {"Check":{"Node":"c","CheckID":"_node_maintenance","Name":"Node Maintenance Mode","Notes":"repair","Type":"maintenance"},
             "ChkType":null,"Source":"local"}
            """);
    }
}
