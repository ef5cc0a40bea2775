using Praetor.Tests.Executable;
using Praetor.Tests.Support;

namespace Praetor.Tests.Browser;

/// <summary>What pages show after their agent has started again (ui 2.3, ui 4.8).</summary>
public sealed class RestartTests(Chromium chromium) : IDisposable
{
    private readonly string _address = Loopback.FreshAddress();
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory();
    private AgentProcess? _agent;

    [Fact]
    public Task Events_arrive_again_and_earlier_changes_are_still_listed() => chromium.WalkAsync($"http://{_address}:8500/ui/", async person =>
    {
        await StartAsync();
        await PutAsync("kv/kept");
        await PutAsync("kv/gone");
        (await _agent!.Http.DeleteAsync("/v1/kv/gone")).Dispose();
        foreach (string status in new[] { "warning", "critical" })
            await PutAsync("catalog/register", $$"""{"Node": "m1", "Address": "10.0.0.1", "Check": {"Name": "disk", "Status": "{{status}}"} }""");
        await PutAsync("event/fire/earlier");
        await person.OpenAsync("dc1/events");
        await person.SeeAsync("earlier");

        DateTimeOffset stopped = TimeProvider.System.GetUtcNow();
        await StartAsync();
        await PutAsync("event/fire/afterwards");

        await person.SeeAsync("afterwards");
        await person.ShowAsync("dc1/changes");
        await person.SeeRowAsync("gone deleted 2 changes");
        await person.SeeRowAsync("m1 warning -> critical (disk)");
        await person.ShowAsync("dc1/changes?filter=kept");
        Assert.InRange(Assert.Single(await person.Page.EvaluateExpressionAsync<long[]>("[...main.querySelectorAll('li time')].map(time => Date.parse(time.dateTime))")), 1, stopped.ToUnixTimeMilliseconds());
    });

    public void Dispose()
    {
        _agent?.Dispose();
        _data.Delete(recursive: true);
    }

    private async Task StartAsync()
    {
        _agent?.Dispose();
        _agent = AgentProcess.LaunchAgent(_address, ["-server", "-ui", "-bootstrap", "-node=n1", $"-data-dir={_data.FullName}", $"-bind={_address}", $"-client={_address}"]);
        await _agent.WaitAsync(async () =>
        {
            await PutAsync("kv/probe", Guid.NewGuid().ToString());
            return (await _agent.Http.GetStringAsync("/v1/kv/probe?history")).Split("\"Time\"").Length > 2;
        }, "a history of keys");
    }

    private async Task PutAsync(string path, string body = "")
    {
        using var content = new StringContent(body);
        using HttpResponseMessage answer = await _agent!.Http.PutAsync($"/v1/{path}", content);
        answer.EnsureSuccessStatusCode();
    }
}
