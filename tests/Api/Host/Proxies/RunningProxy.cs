namespace Praetor.Tests.Host.Proxies;

/// <summary><c>connect proxy</c>, until it is disposed.</summary>
internal sealed class RunningProxy : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task<(int Code, string Output, string Error)> _running;

    public RunningProxy(HostedAgent agent, string flags) => _running = agent.RunUntilAsync(_stop.Token, ["connect", "proxy", "-drain-time=0s", .. flags.Split(' ')]);

    /// <summary>Ends it as a signal does, and returns what it printed.</summary>
    public async Task<string> StopAsync()
    {
        await _stop.CancelAsync();
        (int code, string output, string error) = await _running;
        Assert.Equal((0, ""), (code, error));
        return output;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }
}
