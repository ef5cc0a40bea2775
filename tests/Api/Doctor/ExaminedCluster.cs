using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Praetor.Tests.Cli;
using Praetor.Tests.Host;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Doctor;

/// <summary>Servers s1 to s3 and client agents c1 and c2 in this process, from the files that init writes.</summary>
internal sealed class ExaminedCluster : IAsyncDisposable
{
    private static readonly string[] s_names = ["s1", "s2", "s3", "c1", "c2"];

    private readonly TemporaryDirectory _directory = new();
    private readonly string _network = Loopback.FreshNetwork();
    private readonly Dictionary<string, HostedAgent> _agents = [];

    public Dictionary<string, SetGauges> Gauges { get; } = s_names.ToDictionary(static name => name, static _ => new SetGauges());

    public LogLines Log { get; } = new(LogLevel.Information);

    /// <summary>Ends the starts that still wait.</summary>
    public CancellationTokenSource Starts { get; } = new();

    public string Root => File.ReadAllText(PathOf("cluster/management.token")).Trim();

    public HostedAgent this[string name] => _agents[name];

    public async Task StartAsync()
    {
        await RunOfflineAsync("init", $"-servers={string.Join(',', s_names[..3].Select(AddressOf))}");
        foreach (string name in s_names)
        {
            Directory.CreateDirectory(PathOf($"{name}.backups"));
            await File.WriteAllTextAsync(PathOf($"{name}.hcl"), "");
            await StartAsync(name);
        }

        await this["c1"].UntilBodyAsync($"/v1/agent/members?token={Root}", "c2");
    }

    /// <summary>Starts an agent, or starts it again. Gossip never declares one failed, so load cannot cause a finding.</summary>
    public async Task StartAsync(string name, string more = "")
    {
        if (_agents.Remove(name, out HostedAgent? old))
            await old.DisposeAsync();
        (bool isServer, string address) = (name[0] == 's', AddressOf(name));
        string files = PathOf(isServer ? $"cluster/servers/{address}" : "cluster/clients");
        string written = (await File.ReadAllTextAsync(Path.Join(files, "consul.hcl")))
            .Replace("/etc/consul.d", files, StringComparison.Ordinal).Replace("/opt/consul", PathOf(name), StringComparison.Ordinal);
        // The token of a server may write only the node that has its name.
        foreach (string server in s_names[..3])
            written = written.Replace($"\"server-{AddressOf(server).Replace('.', '-')}\"", $"\"{server}\"", StringComparison.Ordinal);
        string own = $$"""
            node_name = "{{name}}" bind_addr = "{{address}}" client_addr = "{{address}}" retry_interval = "200ms"
            encrypt_verify_changes = true
            gossip_lan { suspicion_mult = 1000 gossip_interval = "50ms" } performance { raft_multiplier = 2 }
            """;
        string backups = $$"""snapshot_agent { snapshot { interval = "1s" } local_storage { path = "{{PathOf(name)}}.backups" } }""";
        string[] paths = [PathOf($"{name}.init.hcl"), PathOf($"{name}.hcl")];
        await File.WriteAllTextAsync(paths[0], written);
        _agents[name] = await HostedAgent.StartAsync(Gauges[name], TimeProvider.System, Log, name, address, isServer,
            [own, isServer ? backups : "", more], paths, Starts.Token).WaitAsync(TimeSpan.FromMinutes(2));
    }

    /// <summary>Starts one more agent, which has the gossip key and nothing else of init.</summary>
    public async Task<HostedAgent> AddAsync(string name, string settings, string? address = null)
    {
        address ??= $"{_network}.{_agents.Count + 1}";
        string own = $"""
            node_name = "{name}" bind_addr = "{address}" client_addr = "{address}" data_dir = "{PathOf($"added-{name}")}"
            encrypt = "{SettingOf("encrypt")}" retry_interval = "200ms" retry_interval_wan = "200ms" leave_on_terminate = false
            """;
        return _agents[$"added-{name}"] = await HostedAgent.StartAsync(new SetGauges(), TimeProvider.System, Log, name, address, false,
            [own, "gossip_lan { suspicion_mult = 1000 }", settings], [], Starts.Token);
    }

    /// <summary>A value in the file that init has written for client agents.</summary>
    public string SettingOf(string key) =>
        Regex.Match(File.ReadAllText(PathOf("cluster/clients/consul.hcl")), $"\\b{key} *= \"(.*)\"").Groups[1].Value;

    public string AddressOf(string name) => $"{_network}.{Array.IndexOf(s_names, name) + 1}";

    public string PathOf(string name) => Path.Join(_directory.Path, name);

    public async Task RunOfflineAsync(params string[] words) =>
        Assert.Equal(0, await new TestConsole { Directory = _directory.Path }.RunAsync(words));

    public async Task ReloadAsync(string name, string settings = "")
    {
        await File.WriteAllTextAsync(PathOf($"{name}.hcl"), settings);
        Assert.Null(await this[name].Host.ReloadAsync(TestContext.Current.CancellationToken));
    }

    public async Task<string> LeaderAsync()
    {
        string leader = (await this["c1"].UntilBodyAsync("/v1/status/leader", ":8300")).Body;
        return s_names.Single(name => leader.Contains($"{AddressOf(name)}:", StringComparison.Ordinal));
    }

    /// <summary>Sends a write of the management token to a server until it is accepted.</summary>
    public async Task<JsonElement> WriteAsync(string method, string path, string? body = null)
    {
        Reply? reply = null;
        HostedAgent server = this["s1"];
        await server.UntilAsync(async () => (reply = await server.SendAsync(method, $"{path}?token={Root}", body)).Status == 200, path);
        return JsonDocument.Parse(reply!.Bytes).RootElement;
    }

    /// <summary>Runs doctor until its exit code and its output are as expected, and returns the output.</summary>
    public async Task<string> UntilAsync(int code, string pattern, string? token = null, string asked = "c1")
    {
        for (DateTime end = DateTime.UtcNow.AddSeconds(60); ; await Task.Delay(100))
        {
            (int exit, string output, string error) = await this[asked].RunAsync("doctor", $"-token={token ?? Root}");
            if (exit == code && Array.Exists([output, error], text => Regex.IsMatch(text, pattern)))
                return output + error;
            Assert.True(DateTime.UtcNow < end, $"Expected {code} and {pattern}, but got {exit}:\n{output}{error}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (HostedAgent agent in _agents.Values)
            await agent.DisposeAsync();
        Starts.Dispose();
        _directory.Dispose();
    }
}
