using System.Text.Json;
using Praetor.Tests.Executable;
using Praetor.Tests.Host;

namespace Praetor.Tests.Upgrade;

/// <summary>A program at c1 that holds a lock, and keeps calling a service at c2 through the built-in proxies of both.</summary>
internal sealed class MeshAndLock(ClusterOfProcesses cluster) : IAsyncDisposable
{
    /// <summary>A client agent that leaves would lose its sessions.</summary>
    public const string Settings = "-hcl=leave_on_terminate = false, connect { proxy = \"built-in\" }";

    private const int Upstream = 9100;

    private readonly HttpClient _http = new(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero, UseProxy = false });
    private readonly NamedApp _app = new("api");
    private Task _calling = Task.CompletedTask;
    private string _session = "";
    private int _steps;
    private int _failures;
    private volatile bool _isHostRestarting;
    private volatile bool _hasEnded;

    private AgentProcess Caller => cluster.Agents[3];

    public static async Task<MeshAndLock> StartAsync(ClusterOfProcesses cluster)
    {
        var users = new MeshAndLock(cluster);
        await users.AddServiceAsync();
        using var session = new StringContent("""{"NodeChecks":[]}""");
        using HttpResponseMessage made = await users.Caller.Http.PutAsync("/v1/session/create", session);
        users._session = JsonSerializer.Deserialize<JsonElement>(await made.Content.ReadAsStringAsync()).GetProperty("ID").GetString()!;
        Assert.True(await users.Caller.PutAsync($"/v1/kv/lock?acquire={users._session}", ""));
        users._calling = users.KeepCallingAsync();
        return users;
    }

    /// <summary>Calls may fail only while c1 or c2 restarts: under the JIT, a start can take longer than a caller waits.</summary>
    public void BeginRestart(int agent) => _isHostRestarting = agent >= 3;

    /// <summary>The lock is still held, no call has failed, and plans, endpoints and intentions still reach both proxies.</summary>
    public async Task AssertUndisturbedAsync()
    {
        await AddServiceAsync();
        await Caller.WaitAsync(() => CallAsync(Upstream), "call after a restart");
        _isHostRestarting = false;
        JsonElement key = JsonSerializer.Deserialize<JsonElement>(await Caller.Http.GetStringAsync("/v1/kv/lock"))[0];
        Assert.Equal((_session, 1, 0), (key.GetProperty("Session").GetString(), key.GetProperty("LockIndex").GetInt32(), _failures));
    }

    public async ValueTask DisposeAsync()
    {
        _hasEnded = true;
        await _calling;
        _http.Dispose();
        _app.Dispose();
    }

    private static async Task PutAsync(AgentProcess agent, string path, string json) =>
        Assert.True(await agent.PutAsync(path, json.Replace('\'', '"')), json);

    private Task RegisterAsync(AgentProcess agent, string name, int port, string proxy) =>
        PutAsync(agent, "/v1/agent/service/register", $$"""
        {'Name':'{{name}}','Port':{{_app.Port}},'Connect':{'SidecarService':{
         'Address':'{{agent.Address}}','Port':{{port}},
         'Check':{'TCP':'{{agent.Address}}:{{port}}','Interval':'1s'},'Proxy':{ {{proxy}} } } } }
        """);

    private async Task AddServiceAsync()
    {
        int step = _steps++;
        IEnumerable<string> upstreams = Enumerable.Range(0, _steps)
            .Select(i => $"{{'DestinationName':'api{i}','LocalBindAddress':'{Caller.Address}','LocalBindPort':{Upstream + i}}}");
        await RegisterAsync(Caller, "web", 21000, $"'Upstreams':[{string.Join(',', upstreams)}]");
        await RegisterAsync(cluster.Agents[4], $"api{step}", 21000 + step, "");
        await PutAsync(Caller, $"/v1/connect/intentions/exact?source=web&destination=api{step}", "{'Action':'allow'}");
        await Caller.WaitAsync(() => CallAsync(Upstream + step), $"call to api{step}");
    }

    private async Task<bool> CallAsync(int port)
    {
        Task<string> call = _http.GetStringAsync($"http://{Caller.Address}:{port}/");
        await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return call.IsCompletedSuccessfully;
    }

    private async Task KeepCallingAsync()
    {
        while (!_hasEnded)
        {
            bool wasRestarting = _isHostRestarting;
            if (!await CallAsync(Upstream) && !wasRestarting && !_isHostRestarting)
                _failures++;
            await Task.Delay(20);
        }
    }
}
