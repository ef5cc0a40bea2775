using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Gossip;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Routing;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>When a -dev agent with join addresses forms a cluster (cli 7.3).</summary>
public sealed class DevBootstrapTests : IDisposable
{
    private static readonly DatacenterServer s_self = new("b", "self", "192.0.2.2:8300", MemberStatus.Alive, 0, IsBootstrap: false);
    private static readonly DatacenterServer s_empty = s_self with { Id = "a", Name = "other", Address = "192.0.2.1:8300" };

    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _ending = new();
    private readonly List<DatacenterServer> _servers = [s_self];
    private readonly List<string> _attempts = [];
    private readonly DevBootstrap _bootstrap;
    private Func<Task<bool>> _join = static () => Task.FromResult(false);
    private string? _refusal;

    public DevBootstrapTests() => _bootstrap = new DevBootstrap(static () => false, () => _servers, _ => _join(), (members, _) =>
    {
        _attempts.Add(string.Join(' ', members.Select(static each => each.Id)));
        return Task.FromResult(_refusal);
    }, _time, NullLogger.Instance);

    public void Dispose()
    {
        _ending.Cancel();
        _ending.Dispose();
    }

    [Fact]
    public async Task An_unused_agent_waits_five_seconds_for_an_address_that_refuses()
    {
        Task running = Run();
        _time.Advance(TimeSpan.FromMilliseconds(4999));
        Assert.Empty(_attempts);

        _time.Advance(TimeSpan.FromMilliseconds(1));

        await running;
        Assert.Equal(["b"], _attempts);
    }

    [Fact]
    public async Task A_request_ends_the_wait()
    {
        Task running = Run();

        _bootstrap.Hurry();

        await running;
        Assert.Equal(["b"], _attempts);
    }

    [Fact]
    public async Task It_does_not_wait_if_all_addresses_answer()
    {
        _join = static () => Task.FromResult(true);

        await Run();

        Assert.Equal(["b"], _attempts);
    }

    [Fact]
    public async Task A_silent_address_delays_a_request_by_one_second()
    {
        _join = static () => new TaskCompletionSource<bool>().Task;
        _bootstrap.Hurry();
        Task running = Run();
        Assert.Empty(_attempts);

        _time.Advance(TimeSpan.FromSeconds(1));

        await running;
        Assert.Equal(["b"], _attempts);
    }

    [Theory]
    [InlineData("running", false, 0)]
    [InlineData("", true, 0)]
    [InlineData("", false, 3)]
    public void It_forms_no_cluster_beside_a_server_that_has_or_expects_one(string cluster, bool isBootstrap, int expect)
    {
        _join = () =>
        {
            _servers.Add(s_empty with { ClusterId = cluster, IsBootstrap = isBootstrap, Expect = expect });
            return Task.FromResult(true);
        };
        _bootstrap.Hurry();

        Assert.False(Run().IsCompleted);
        Assert.Empty(_attempts);
    }

    [Fact]
    public async Task The_cluster_of_a_failed_server_counts_for_ten_seconds()
    {
        _servers.Add(s_empty with { ClusterId = "running", Status = MemberStatus.Failed });
        _bootstrap.Hurry();
        Task running = Run();
        Assert.Empty(_attempts);

        _time.Advance(TimeSpan.FromSeconds(10));

        await running;
        Assert.Equal(["b"], _attempts);
    }

    [Fact]
    public async Task An_empty_server_that_has_failed_is_left_out()
    {
        _servers.Add(s_empty with { Status = MemberStatus.Failed });
        _bootstrap.Hurry();

        await Run();

        Assert.Equal(["b"], _attempts);
    }

    [Fact]
    public async Task Empty_servers_form_the_cluster_together_once_all_agree()
    {
        _servers.Add(s_empty);
        _refusal = "another set of servers is being bootstrapped with it";
        _bootstrap.Hurry();
        Task running = Run();

        _refusal = null;
        _time.Advance(TimeSpan.FromMilliseconds(200));

        await running;
        Assert.Equal(["b a", "b a"], _attempts);
    }

    private Task Run() => _bootstrap.RunAsync(_ending.Token);
}
