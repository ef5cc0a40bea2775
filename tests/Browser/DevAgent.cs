using System.Net;
using System.Text;
using System.Text.Json;
using Praetor.Tests.Executable;
using Praetor.Tests.Support;

namespace Praetor.Tests.Browser;

/// <summary>A real agent for the tests of a class, on a loopback address of its own.</summary>
public class DevAgent : IAsyncLifetime
{
    private AgentProcess? _process;
    private string _configuration = "";

    /// <summary>Where the UI is.</summary>
    public string Ui => $"http://{_process!.Address}:8500/ui/";

    public AgentProcess Process => _process!;

    /// <summary>Sent with the requests of the test itself.</summary>
    protected virtual string Token => "";

    protected virtual string Configuration => _configuration;

    public virtual async ValueTask InitializeAsync()
    {
        string address = Loopback.FreshAddress();
        var flags = new List<string> { "-dev", $"-bind={address}", $"-client={address}", "-node=n1" };
        if (Configuration.Length > 0)
            flags.Add($"-hcl={Configuration}");
        _process = AgentProcess.LaunchAgent(address, flags);
        if (Token.Length > 0)
            _process.Http.DefaultRequestHeaders.Add("X-Consul-Token", Token);
        await _process.WaitAsync(async () => (await _process.Http.GetStringAsync("/v1/status/leader")).Contains(':', StringComparison.Ordinal), "a leader");
        // Sessions need the node. The log tells of it whatever the rights are.
        await _process.WaitAsync(() => Task.FromResult(_process.Output.Contains("marking health alive", StringComparison.Ordinal)), "node");
        if (Token.Length > 0)
            await _process.WaitAsync(async () => (await _process.Http.GetStringAsync("/v1/acl/token/self")).Length > 0, "the first token");
        await FillAsync();
    }

    public virtual ValueTask DisposeAsync()
    {
        _process?.Dispose();
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    /// <summary>Starts an agent for one test, or as a part of a fixture.</summary>
    public static async Task<DevAgent> StartAsync(string configuration)
    {
        var agent = new DevAgent { _configuration = configuration };
        await agent.InitializeAsync();
        return agent;
    }

    /// <summary>What is there before the first test.</summary>
    protected virtual Task FillAsync() => Task.CompletedTask;

    /// <summary>Writes through the API and returns the answer.</summary>
    public async Task<string> PutAsync(string path, string body = "")
    {
        using HttpResponseMessage answer = await _process!.Http.PutAsync($"/v1/{path}", new StringContent(body, Encoding.UTF8));
        string text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {text}");
        return text;
    }

    public Task<string> GetAsync(string path) => _process!.Http.GetStringAsync($"/v1/{path}");

    public async Task<HttpStatusCode> StatusOfAsync(string path)
    {
        using HttpResponseMessage answer = await _process!.Http.GetAsync(path);
        return answer.StatusCode;
    }

    public async Task DeleteAsync(string path)
    {
        using HttpResponseMessage answer = await _process!.Http.DeleteAsync($"/v1/{path}");
        answer.EnsureSuccessStatusCode();
    }

    /// <summary>Registers an instance whose only check has this status and output. On n1, the agent's sync would remove it.</summary>
    public Task RegisterAsync(string node, string service, string status, string output, params string[] tags) => PutAsync("catalog/register", $$"""
        {
          "Node": "{{node}}", "Address": "10.0.0.1", "SkipNodeUpdate": true,
          "Service": { "ID": "{{service}}-1", "Service": "{{service}}", "Port": 8080, "Tags": {{TextOf(tags)}} },
          "Check": { "Node": "{{node}}", "CheckID": "{{service}}", "ServiceID": "{{service}}-1", "Name": "http", "Status": "{{status}}", "Output": {{TextOf(output)}} }
        }
        """);

    public static string TextOf(string text) => $"\"{JsonEncodedText.Encode(text)}\"";

    private static string TextOf(string[] texts) => $"[{string.Join(", ", texts.Select(TextOf))}]";
}
