using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.Integrations.Kubernetes;

/// <summary>Pods that ask for a sidecar and have none (kubernetes 6.2).</summary>
public sealed class UninjectedPodsTests : IAsyncDisposable
{
    private static readonly TimeSpan s_watchLimit = TimeSpan.FromSeconds(70);

    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly CannedServer _api;
    private readonly UninjectedPods _pods;
    private readonly Task _running;
    private volatile string _list = Ok(Kube.List([]));
    private volatile string _watch = Ok("");

    public UninjectedPodsTests()
    {
        _api = new(request => request.Contains("watch=1") ? _watch : _list);
        _pods = new(new KubernetesClient(_ => Task.FromResult(KubernetesCluster.Of(_api.Url, "t", null)), _time), _time);
        _running = _pods.RunAsync(_stop.Token);
        // The first pause must not look like the limit of a request.
        _time.Advance(TimeSpan.FromMilliseconds(1));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _api.DisposeAsync();
        _stop.Dispose();
    }

    [Fact]
    public async Task A_pod_that_starts_later_is_found_from_its_metadata_without_another_list()
    {
        await UntilAsync(() => _api.Requests.Count > 1);

        _watch = Ok(Kube.Event("ADDED", Kube.Pod()));

        await UntilAsync(() => _pods.Problem?.EndsWith("replaced: shop/p1") == true);
        Assert.Single(_api.Requests, static request => !request.Contains("watch=1"));
        Assert.Contains("as=PartialObjectMetadata;", _api.Requests.Last());
    }

    [Fact]
    public async Task The_finding_ends_with_the_pod()
    {
        _watch = Ok(Kube.Event("ADDED", Kube.Pod()));
        await UntilAsync(() => _pods.Problem is not null);

        _watch = Ok(Kube.Event("DELETED", Kube.Pod()));

        await UntilAsync(() => _pods.Problem is null);
    }

    [Fact]
    public async Task After_a_watch_has_failed_a_list_finds_the_pod()
    {
        await UntilAsync(() => _api.Requests.Count > 1);

        _list = Ok(Kube.List([Kube.Pod()]));
        _watch = Ok(Kube.Event("ERROR", Kube.Status(410, "too old")));

        await UntilAsync(() => _pods.Problem?.EndsWith("replaced: shop/p1") == true);
    }

    private static string Ok(string body) => CannedServer.Answer("200 OK", body);

    /// <summary>Moves the clock only while no request waits for an answer, so that none runs into its limit.</summary>
    private async Task UntilAsync(Func<bool> holds)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!holds())
        {
            await Task.Delay(10, limit.Token);
            // After a step with this fraction, only a new timer has a whole number of seconds left.
            if (_api.Requests.Count > 1 && !_time.TimesLeft.Any(static left => left == CloudClient.Limit || left == s_watchLimit))
                _time.Advance(TimeSpan.FromMilliseconds(1001));
        }
    }
}
