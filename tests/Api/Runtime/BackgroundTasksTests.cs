using System.Collections.Concurrent;
using Praetor.Api.Cli.Agent;
using Praetor.Api.ProxyFeed;
using Praetor.Core;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>Tasks that no caller awaits do not fail silently. The receiver is that of the process, so only this class may set it.</summary>
public sealed class BackgroundTasksTests : IDisposable
{
    private readonly Action<BackgroundFailure> _before = BackgroundTasks.Report;
    private readonly ConcurrentQueue<BackgroundFailure> _reported = new();
    private readonly InvalidOperationException _fault = new("planted");

    public BackgroundTasksTests() => BackgroundTasks.Report = _reported.Enqueue;

    private IEnumerable<BackgroundFailure> Own => _reported.Where(failure => failure.Name == "sample");

    public void Dispose() => BackgroundTasks.Report = _before;

    [Fact]
    public void A_detached_task_reports_its_exception_but_not_its_cancellation()
    {
        TaskCompletionSource failing = new(), cancelled = new();
        failing.Task.Detach("sample");
        cancelled.Task.Detach("sample");
        failing.SetException(_fault);
        cancelled.SetCanceled(CancellationToken.None);
        Assert.Equal([new BackgroundFailure("sample", _fault, IsFatal: false)], Own);
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, true)]
    [InlineData(false, true, false)]
    [InlineData(true, true, false)]
    public void A_vital_task_that_breaks_off_is_fatal_unless_its_owner_stops(bool isCancelled, bool isStopping, bool isFatal)
    {
        Task ended = isCancelled ? Task.FromCanceled(new CancellationToken(canceled: true)) : Task.FromException(_fault);
        _ = ended.Vital("sample", new CancellationToken(isStopping));
        Assert.Equal(isFatal ? [true] : [], Own.Select(failure => failure.IsFatal));
    }

    [Fact]
    public async Task The_agent_logs_each_kind_of_failure_and_ends_only_for_a_fatal_one()
    {
        var log = new RecordedLog();
        var failures = new AgentFailures(log, new ManualTime());
        failures.Report(new BackgroundFailure("first", new InvalidOperationException("repeated"), IsFatal: false));
        await log.UntilAsync("duty=first");
        Assert.False(failures.Fatal.IsCompleted);
        failures.Report(new BackgroundFailure("second", _fault, IsFatal: true));
        await log.UntilAsync("duty=second");
        Assert.Same(_fault, await failures.Fatal);
    }

    [Fact]
    public async Task An_input_of_a_proxy_is_followed_again_after_an_exception()
    {
        var time = new ManualTime();
        var again = new TaskCompletionSource();
        int runs = 0;
        await using var inputs = new FollowedInputs(time);
        inputs.Get<string>("leaf", "web", (_, _) => ++runs == 1 ? throw _fault : Task.FromResult(again.TrySetResult()));
        while (!again.Task.IsCompleted)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        Assert.Contains(new BackgroundFailure("proxy input", _fault, IsFatal: false), _reported);
    }
}
