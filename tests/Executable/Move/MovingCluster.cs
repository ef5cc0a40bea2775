using System.Diagnostics;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable.Move;

/// <summary>
/// The servers s1 to s3 and the clients c1 and c2 as processes, with ACLs. Praetor stands in for their Consul.
/// No step is repeated: an attempt that is aborted fails its test, and all logs are shown.
/// </summary>
internal sealed class MovingCluster : IDisposable
{
    public const string Token = "0c6f1f0a-6a0e-4d59-9d0b-7f3c1c528e11";
    public const string Route = "/v1/operator/move";

    public static readonly string[] Servers = ["s1", "s2", "s3"];

    private readonly TemporaryDirectory _directory = new();
    private readonly string _network = Loopback.FreshNetwork();
    private readonly List<(string Node, AgentProcess Process)> _started = [];

    public MovingCluster()
    {
        WriteScript("consul", "");
        // Unlike Consul, Praetor would join the switched cluster, and does not start beside the files of a move.
        WriteScript("stranded", $"-datacenter=none -data-dir={_directory.Path}/none '-hcl=performance {{ rpc_hold_timeout = \"1ms\" }}'");
    }

    /// <summary>On a busy machine, the JIT takes longer to compile an agent than a request may be held.</summary>
    public static void SkipUnderJit() =>
        Assert.SkipUnless(Environment.GetEnvironmentVariable("PRAETOR_BINARY") is { Length: > 0 }, "needs the native binary");

    /// <summary>The process that was started last on a host.</summary>
    public AgentProcess this[string node] => _started.Last(each => each.Node == node).Process;

    public string AddressOf(string node) => $"{_network}.{(node[0] == 's' ? "" : "1")}{node[1]}";

    public string PathOf(string node, string name) => Path.Join(_directory.Path, node, name);

    /// <param name="node">The host.</param>
    /// <param name="child">"consul"; "stranded" for one that finds no servers; null for a start without the variable.</param>
    /// <param name="hasSeeds">False if only the stand-in knows the servers, from its last run.</param>
    public AgentProcess Start(string node, string? child = "consul", bool hasSeeds = true)
    {
        string address = AddressOf(node), tokens = $"tokens {{ initial_management = \"{Token}\", agent = \"{Token}\" }}";
        string[] role = node[0] == 's' ? ["-server", "-bootstrap-expect=3"] : [];
        string[] flags =
        [
            .. role, $"-node={node}", $"-data-dir={PathOf(node, "")}", $"-bind={address}", $"-client={address}", "-retry-interval=100ms",
            .. (hasSeeds ? Servers : []).Select(each => $"-retry-join={AddressOf(each)}"),
            // A change of either leader aborts an attempt, so elections are as slow as they can be.
            "-hcl=performance { raft_multiplier = 10 }", $"-hcl=acl {{ enabled = true, default_policy = \"deny\", {tokens} }}",
        ];
        (string, string)[] environment = child is null ? [] : [("PRAETOR_MOVE_FROM", Path.Join(_directory.Path, child))];
        _started.Add((node, AgentProcess.LaunchAgent(address, flags, environment)));
        return this[node];
    }

    /// <summary>Sends "METHOD target" to a host.</summary>
    public async Task<Reply> AskAsync(string node, string line, string? body = null, string token = Token)
    {
        string[] words = line.Split(' ');
        using var request = new HttpRequestMessage(new HttpMethod(words[0]), words[1]);
        request.Content = body is null ? null : new StringContent(body);
        request.Headers.Add("X-Consul-Token", token);
        using HttpResponseMessage answer = await this[node].Http.SendAsync(request);
        return await Reply.ReadAsync(answer);
    }

    /// <summary>Sends a request once. Its answer must have the status, and contain the text.</summary>
    public async Task<Reply> ExpectAsync(
        string node, string line, int status = 200, string text = "", string? body = null, string token = Token)
    {
        Reply reply = await AskAsync(node, line, body, token);
        Assert.True(reply.Status == status && reply.Body.Contains(text, StringComparison.Ordinal), $"{line}: {reply.Status} {reply.Body}");
        return reply;
    }

    /// <summary>Repeats a read until its answer contains the text.</summary>
    public Task SeeAsync(string node, string target, string text) => this[node].WaitAsync(
        async () => await AskAsync(node, $"GET {target}") is { Status: 200 } reply && reply.Body.Contains(text, StringComparison.Ordinal),
        $"{text} in {target}");

    public Task SaysAsync(string node, string text) =>
        this[node].WaitAsync(() => Task.FromResult(this[node].Output.Contains(text, StringComparison.Ordinal)), text);

    /// <summary>Waits until three servers vote, and these hosts are healthy in the catalog.</summary>
    public async Task FormedAsync(params string[] clients)
    {
        foreach (string node in Servers.Concat(clients))
        {
            await SeeAsync(node, $"/v1/health/node/{node}", "\"passing\"");
            await this[node].WaitAsync(async () => await AskAsync(node, "GET /v1/operator/raft/configuration") is { Status: 200 } reply
                && reply.Body.Split("\"Voter\":true").Length == 4, "three voters");
        }
    }

    /// <summary>Waits until the extra port of all servers is open, or closed.</summary>
    public async Task ExtraPortsAsync(bool areOpen, params string[] servers)
    {
        foreach (string node in servers.Length > 0 ? servers : Servers)
            await this[node].WaitAsync(async () => await ListensAsync(AddressOf(node)) == areOpen, "change of the extra port");
    }

    /// <summary>Waits until the status has these states, in the order of the names of the hosts.</summary>
    public Task StatesAsync(string states) => this["c1"].WaitAsync(async () => await AskAsync("c1", $"GET {Route}") is { Status: 200 } reply
        && string.Join(' ', JsonNode.Parse(reply.Body)!["Hosts"]!.AsArray().Select(static each => each!["State"])) == states, states);

    /// <summary>Waits until a host would need no Consul at its next start.</summary>
    public Task TakenOverAsync(string node) => HasAsync(node, "praetor-move/switched");

    public Task SetAsideAsync(string node) => HasAsync(node, "consul-before-move/node-id");

    public void Dispose()
    {
        foreach ((string node, AgentProcess process) in _started)
        {
            process.Dispose();
            TestContext.Current.TestOutputHelper?.WriteLine($"--- {node}\n{process.Output}");
        }

        _directory.Dispose();
    }

    private static async Task<bool> ListensAsync(string address)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(address, 8305);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private Task HasAsync(string node, string file) => this[node].WaitAsync(() => Task.FromResult(Path.Exists(PathOf(node, file))), file);

    /// <summary>A child writes it: a fork of another thread could keep the file open, and so from being run.</summary>
    private void WriteScript(string name, string flags)
    {
        string script = $"#!/bin/sh\nexec '{Path.GetFullPath(Repository.Program)}' \"$@\" {flags}";
        using var writer = Process.Start("sh", ["-c", "printf '%s\\n' \"$1\" >$0; chmod +x $0", Path.Join(_directory.Path, name), script]);
        writer.WaitForExit();
    }
}
