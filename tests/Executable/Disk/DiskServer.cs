using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable.Disk;

/// <summary>
/// A server on a failing disk, over all its restarts. Each request returns whether it was acknowledged, and remembers what must then
/// survive.
/// </summary>
internal sealed class DiskServer(FailingDisk disk) : IDisposable
{
    private const string Root = "5f1c7b0e-52a1-4c55-9d0b-0d6f4a3e7c11";
    private const int LargeBytes = 500_000;

    private const string Settings = $$"""
        acl {
          enabled = true, default_policy = "deny", enable_token_persistence = true
          tokens { initial_management = "{{Root}}", agent = "{{Root}}" }
        }
        encrypt = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
        history { max_bytes = "0" }
        """;

    private const string FrequentSnapshots = """
        raft_snapshot_threshold = 5
        raft_snapshot_interval = "1ms"
        raft_trailing_logs = 1
        """;

    private readonly Dictionary<string, int> _valueLengths = [];
    private readonly List<string> _services = [];
    private readonly Dictionary<string, string> _tokens = [];
    private readonly List<string> _gossipKeys = [];
    private AgentProcess? _agent;
    private string? _nodeId;
    private int _names;

    public string Address { get; } = Loopback.FreshAddress();

    /// <summary>True to limit the memory so far that the heap keeps only 16 MiB of values in it.</summary>
    public bool HasLittleMemory { get; init; }

    public bool IsRunning => _agent is not null;

    public AgentProcess Agent => _agent!;

    /// <summary>The flags with which a command reaches this server.</summary>
    public string[] ClientFlags => [$"-http-addr={Address}:8500", $"-token={Root}"];

    /// <summary>Starts the server and does not wait.</summary>
    public void Launch(bool takesSnapshots = false)
    {
        string[] flags =
        [
            "-server", "-bootstrap-expect=1", "-node=n1", $"-data-dir={disk.Path}", $"-bind={Address}", $"-client={Address}",
            $"-hcl={Settings}\n{(takesSnapshots ? FrequentSnapshots : "")}",
            // The small heap is there to push values to the disk. It must not make the server refuse them.
            "-hcl=limits { state { memory_percent = 0 } }",
        ];
        // Hexadecimal. The native runtime ignores a value that begins with "0x".
        (string, string)[] limit = HasLittleMemory ? [("DOTNET_GCHeapHardLimit", "7F00000")] : [];
        _agent = AgentProcess.LaunchAgent(Address, flags, [.. disk.Environment, .. limit]);
        _agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", Root);
    }

    /// <summary>Waits until the server has applied its log, and checks that it is the same node as before.</summary>
    public async Task UntilReadyAsync()
    {
        await Agent.WaitAsync(() => SendAsync(HttpMethod.Get, "acl/policies?consistent"), "a leader");
        string id = (await GetAsync("agent/self")).GetProperty("Config").GetProperty("NodeID").GetString()!;
        Assert.Equal(_nodeId ??= id, id);
    }

    public void Kill()
    {
        _agent?.Dispose();
        _agent = null;
    }

    public void Dispose() => Kill();

    public Task<bool> PutKeyAsync() => PutAsync($"small/{_names++}", 20);

    public Task<bool> PutLargeKeyAsync() => PutAsync($"large/{_names++}", LargeBytes);

    /// <summary>Writes the oldest large key with the value that it has, which must change nothing.</summary>
    public Task<bool> RepeatLargeKeyAsync() => PutAsync(_valueLengths.First(static each => each.Value == LargeBytes).Key, LargeBytes);

    public async Task<bool> DeleteLargeKeysAsync()
    {
        foreach (string key in _valueLengths.Where(static each => each.Value == LargeBytes).Select(static each => each.Key).ToList())
            _valueLengths.Remove(key);
        return await SendAsync(HttpMethod.Delete, "kv/large?recurse");
    }

    /// <summary>Registers a service with a TTL check.</summary>
    public Task<bool> RegisterAsync()
    {
        string name = $"web{_names++}";
        string service = $$$"""{"Name":"{{{name}}}","Check":{"TTL":"1h"}}""";
        return SendAsync(HttpMethod.Put, "agent/service/register", service, () => _services.Add(name));
    }

    public Task<bool> DeregisterAsync() =>
        SendAsync(HttpMethod.Put, $"agent/service/deregister/{_services[^1]}", null, () => _services.RemoveAt(_services.Count - 1));

    public Task<bool> PassCheckAsync() => SendAsync(HttpMethod.Put, $"agent/check/pass/service:{_services[^1]}?note={_names++}");

    public Task<bool> SetTokenAsync(string name)
    {
        string secret = Guid.NewGuid().ToString();
        // A change that is refused at its last sync may be in the file.
        _tokens.Remove(name);
        return SendAsync(HttpMethod.Put, $"agent/token/{name}", $$"""{"Token":"{{secret}}"}""", () => _tokens[name] = secret);
    }

    public Task<bool> InstallGossipKeyAsync()
    {
        string key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        return SendAsync(HttpMethod.Post, "operator/keyring", $$"""{"Key":"{{key}}"}""", () => _gossipKeys.Add(key));
    }

    /// <summary>Saves the state and restores it.</summary>
    public async Task<bool> RestoreAsync()
    {
        using var archive = new ByteArrayContent(await Agent.Http.GetByteArrayAsync("/v1/snapshot"));
        using HttpResponseMessage answer = await Agent.Http.PutAsync("/v1/snapshot", archive);
        return answer.IsSuccessStatusCode;
    }

    /// <summary>Leaves a file that makes the next start recover the cluster with this server alone.</summary>
    public Task WritePeersFileAsync() =>
        File.WriteAllTextAsync($"{disk.Path}/raft/peers.json", $$"""[{"id":"{{_nodeId}}","address":"{{Address}}:8300"}]""");

    /// <summary>Leaves a file of values for the next start to delete. A small state has none.</summary>
    public Task WriteScratchFileAsync() => File.WriteAllTextAsync($"{disk.Path}/raft/heap/records.0", "");

    /// <summary>Checks that the server has everything that it ever acknowledged.</summary>
    public async Task AssertNothingIsLostAsync()
    {
        foreach ((string key, int length) in _valueLengths)
        {
            JsonElement entry = (await GetAsync($"kv/{key}"))[0];
            Assert.Equal(ValueOf(key, length), System.Text.Encoding.ASCII.GetString(entry.GetProperty("Value").GetBytesFromBase64()));
            Assert.Equal(entry.GetProperty("CreateIndex").GetInt64(), entry.GetProperty("ModifyIndex").GetInt64());
        }

        Assert.Equal(_services.Order(), await NamesAsync("agent/services"));
        Assert.Equal(_services.Select(static name => $"service:{name}").Order(), await NamesAsync("agent/checks"));
        foreach (JsonElement pool in (await GetAsync("operator/keyring")).EnumerateArray())
            Assert.All(_gossipKeys, key => Assert.True(pool.GetProperty("Keys").TryGetProperty(key, out _), "a gossip key is lost"));
        foreach (string secret in _tokens.Values)
            Assert.Contains(secret, await File.ReadAllTextAsync($"{disk.Path}/acl-tokens.json"), StringComparison.Ordinal);
    }

    private static string ValueOf(string key, int length) => key.PadRight(length, '.');

    private Task<bool> PutAsync(string key, int length) =>
        SendAsync(HttpMethod.Put, $"kv/{key}", ValueOf(key, length), () => _valueLengths[key] = length);

    private async Task<IEnumerable<string>> NamesAsync(string path) =>
        (await GetAsync(path)).EnumerateObject().Select(static each => each.Name).Order();

    private async Task<JsonElement> GetAsync(string path) => JsonElement.Parse(await Agent.Http.GetByteArrayAsync($"/v1/{path}"));

    private async Task<bool> SendAsync(HttpMethod method, string path, string? body = null, Action? onAcknowledged = null)
    {
        using var request = new HttpRequestMessage(method, $"/v1/{path}") { Content = body is null ? null : new StringContent(body) };
        try
        {
            using HttpResponseMessage answer = await Agent.Http.SendAsync(request);
            if (answer.StatusCode != HttpStatusCode.OK)
                return false;
        }
        catch (Exception gone) when (gone is HttpRequestException or SocketException)
        {
            // The server does not listen yet, or has stopped.
            return false;
        }

        onAcknowledged?.Invoke();
        return true;
    }
}
