using System.Text.Json;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Tests.Host;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Cli.Init;

/// <summary>A server and the client c1 in this process, from the files of init. Each has a folder in place of /etc/consul.d.</summary>
internal sealed class InitCluster(string gossip) : IAsyncDisposable
{
    private readonly TemporaryDirectory _top = new();
    private readonly string _network = Loopback.FreshNetwork();
    private readonly List<HostedAgent> _agents = [];

    public HostedAgent Server => _agents[0];

    public HostedAgent Client => _agents[1];

    public ClusterDirectory Files => new(PathOf("cluster"));

    /// <summary>A value of -ssh that reaches the folders.</summary>
    public string Ssh => $"sed s,/etc/consul.d,{_top.Path}/%a, | sh";

    /// <param name="detectsFailures">Otherwise gossip never declares an agent failed, however busy the machine is.</param>
    public static async Task<InitCluster> StartAsync(bool detectsFailures = false)
    {
        var cluster = new InitCluster(detectsFailures ? "" : "gossip_lan { suspicion_mult = 1000 }");
        Assert.Equal(0, (await cluster.RunAsync("init", $"-servers={cluster.Address(1)}")).Code);
        await cluster.StartAsync(1, $"servers/{cluster.Address(1)}");
        await cluster.Server.UntilAsync(() => cluster.AcceptsAsync(cluster.Files.Token("management").Secret), "tokens");
        await cluster.StartAsync(11, "clients", $"node_name = \"c1\" bind_addr = \"{cluster.Address(11)}\"");
        await cluster.UntilAsync("/v1/agent/members", static members => members.Split("\"uses\"").Length == 3);
        await cluster.UntilAsync("/v1/operator/autopilot/configuration", static body => body.StartsWith('{'));
        return cluster;
    }

    public string Address(int number) => $"{_network}.{number}";

    public string PathOf(string name) => Path.Join(_top.Path, name);

    public async Task<HostedAgent> StartAsync(int number, string folder, string settings = "")
    {
        string address = Address(number), own = PathOf(address);
        Copy($"cluster/{folder}", address, text => text.Replace("/etc/consul.d", own).Replace("/opt/consul", $"{own}.data"));
        string[] more = [$"client_addr = \"{address}\" {gossip} {settings}"];
        _agents.Add(await HostedAgent.StartAsync(address, address, settings.Length == 0, more, own));
        return _agents[^1];
    }

    public void Copy(string from, string to, Func<string, string> edit)
    {
        foreach (string file in Directory.GetFiles(PathOf(from), "*", SearchOption.AllDirectories))
            ClusterFiles.Write(Path.Join(PathOf(to), Path.GetRelativePath(PathOf(from), file)), edit(File.ReadAllText(file)));
    }

    public async Task<(int Code, string Printed)> RunAsync(params string[] words)
    {
        var console = new TestConsole { Directory = _top.Path };
        return (await console.RunAsync(words), console.Output + console.Error);
    }

    /// <summary>Runs a change that must succeed, and returns what it has printed.</summary>
    public async Task<string> ChangeAsync(string command)
    {
        (int code, string printed) = await RunAsync([.. command.Split(' '), $"-ssh={Ssh}"]);
        Assert.True(code == 0, printed);
        Assert.DoesNotMatch("(?<!accessor )[0-9a-f]{8}-[0-9a-f]{4}|[A-Za-z0-9+/]{43}=", printed);
        return printed;
    }

    public async Task<string> RefusalAsync(string command, string? ssh = null)
    {
        (int code, string printed) = await RunAsync([.. command.Split(' '), $"-ssh={ssh ?? Ssh}"]);
        Assert.True(code == 1, printed);
        return printed;
    }

    public Task<Reply> AskAsync(string path, string? token = null) =>
        Server.SendAsync("GET", path, header: $"X-Consul-Token: {token ?? Files.Read(ClusterFiles.ManagementToken)}");

    public async Task<JsonElement> JsonAsync(string path) => JsonDocument.Parse((await AskAsync(path)).Body).RootElement;

    public async Task<bool> AcceptsAsync(string token) => (await AskAsync("/v1/acl/token/self", token)).Status == 200;

    public Task UntilAsync(string path, Func<string, bool> holds) =>
        Server.UntilAsync(async () => holds((await AskAsync(path)).Body), path);

    /// <summary>Returns a setting of the client's machine.</summary>
    public string AtClient(string key) =>
        AgentFile.Get(ClusterDirectory.TextIn(PathOf(Address(11))), key is "agent" or "dns" ? $"acl.tokens.{key}" : key);

    /// <summary>Flags that reach the server without the directory.</summary>
    public string[] Flags => [$"-http-addr={Address(1)}:8500", $"-token={Files.Read(ClusterFiles.ManagementToken)}"];

    public async Task<string> FindingsAsync() => (await AskAsync("/v1/operator/doctor")).Body;

    public Task UntilFoundAsync(string words) =>
        UntilAsync("/v1/operator/doctor", findings => findings.Contains(words, StringComparison.Ordinal));

    /// <summary>Puts a copy of its files back on a machine, as configuration management does.</summary>
    public void PutBack(string copy, int number)
    {
        Copy(copy, Address(number), static text => text);
        // Agents do not watch the file of the CA, and may have reloaded before it arrived.
        File.SetLastWriteTimeUtc(ClusterDirectory.FileIn(PathOf(Address(number))), DateTime.UtcNow);
    }

    /// <summary>Runs a command with -out to its end, and distributes the files whenever it waits. Returns the rounds.</summary>
    public async Task<int> DistributeAsync(params string[] words)
    {
        string[] flags = [.. Flags, $"-ca-file={PathOf("cluster/consul-agent-ca.pem")}", "-out=out", "-format=json"];
        for (int rounds = 0; ; rounds++)
        {
            (int code, string printed) = await RunAsync([.. words, .. flags]);
            Assert.True(code is 0 or 3, printed);
            if (code == 0)
                return rounds;
            foreach (JsonElement host in JsonDocument.Parse(printed).RootElement.GetProperty("Hosts").EnumerateArray())
            {
                string address = host.GetProperty("Address").GetString()!;
                Copy(host.GetProperty("Folder").GetString()![_top.Path.Length..], address, static text => text);
                File.SetLastWriteTimeUtc(ClusterDirectory.FileIn(PathOf(address)), DateTime.UtcNow);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (HostedAgent agent in _agents)
            await agent.DisposeAsync();
        _top.Dispose();
    }
}
