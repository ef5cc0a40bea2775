using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Runtime.Enrollment;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Enrollment;

/// <summary>When a client agent that the servers refuse asks for a new certificate (datacenters 7).</summary>
public sealed class ReenrollmentTests : IAsyncLifetime
{
    private const int TenMinutes = 600;

    private static readonly RequestFailure s_refusal = RequestFailure.OfWire(CertificateFault.CallerRefused);
    private static readonly EnrollmentAnswer s_empty = new("empty.consul");
    private static readonly EnrollmentAnswer s_restored = new(EnrolledAgent.OwnMesh);

    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly EnrolledAgent _agent;
    private readonly OwnRefusals _refusals;
    private readonly Reenrollment _enrollment;
    private readonly Task _running;

    public ReenrollmentTests()
    {
        _agent = new EnrolledAgent(_time.GetUtcNow());
        _refusals = new OwnRefusals(_time);
        _enrollment = new Reenrollment(_agent, _refusals, _time, new Random(1), NullLogger.Instance);
        _running = _enrollment.RunAsync(static () => { }, _stop.Token);
    }

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _running);
        _stop.Dispose();
    }

    [Fact]
    public async Task Servers_of_its_own_mesh_are_asked_within_seconds() => Assert.InRange(await RefuseAsync(TenMinutes), 2, 5);

    [Fact]
    public async Task Servers_of_another_mesh_are_accepted_after_ten_minutes()
    {
        _agent.Answer = s_empty;

        Assert.InRange(await RefuseAsync(2 * TenMinutes), TenMinutes, TenMinutes + 5);
    }

    [Fact]
    public async Task Empty_servers_with_a_configured_trust_domain_count_as_another_mesh()
    {
        _agent.Answer = s_restored with { MayAwaitRestore = true };

        Assert.InRange(await RefuseAsync(2 * TenMinutes), TenMinutes, TenMinutes + 5);
    }

    [Fact]
    public async Task A_restore_ends_the_wait_within_seconds()
    {
        _agent.Answer = s_empty;
        await RefuseAsync(200);

        _agent.Answer = s_restored;

        Assert.InRange(await RefuseAsync(TenMinutes), 1, 4);
    }

    [Fact]
    public async Task A_token_that_returns_late_is_used_within_seconds()
    {
        _agent.Answer = null;
        await RefuseAsync(TenMinutes + 100);

        _agent.Answer = s_restored;

        Assert.InRange(await RefuseAsync(TenMinutes), 1, 4);
    }

    [Fact]
    public async Task An_agent_that_has_accepted_empty_servers_still_knows_its_earlier_mesh()
    {
        _agent.Answer = s_empty;
        await RefuseAsync(2 * TenMinutes);
        await AfterASecondAsync(failure: null);

        _agent.Answer = s_restored;

        Assert.InRange(await RefuseAsync(TenMinutes), 2, 5);
    }

    [Fact]
    public async Task A_mesh_whose_roots_it_was_given_counts_as_its_own()
    {
        _enrollment.NoteMesh("b.consul");
        _agent.Answer = new("b.consul");

        Assert.InRange(await RefuseAsync(TenMinutes), 2, 5);
    }

    [Theory]
    [InlineData(1000, 15, 30)]
    [InlineData(10_000, 5, 10)]
    public async Task The_pause_grows_with_the_datacenter_up_to_a_minute(int members, int leastAttempts, int mostAttempts)
    {
        _agent.Members = members;
        _agent.Answer = s_empty;

        await RefuseAsync(301);

        Assert.InRange(_agent.Attempts.Count, leastAttempts, mostAttempts);
    }

    [Fact]
    public async Task Only_one_attempt_a_minute_logs_and_looks_up_addresses()
    {
        _agent.Answer = s_empty;

        await RefuseAsync(170);

        Assert.Equal(3, _agent.Attempts.Count(static terms => !terms.IsRepeat));
    }

    [Fact]
    public async Task Single_refusals_of_an_agent_that_works_elsewhere_cause_no_enrollment()
    {
        for (int round = 0; round < 10; round++)
        {
            await RefuseAsync(1);
            for (int minute = 0; minute < 3; minute++)
            {
                _time.Advance(TimeSpan.FromMinutes(1));
                await UntilItWaitsAsync();
            }
        }

        Assert.Empty(_agent.Attempts);
    }

    [Fact]
    public void An_accepted_connection_ends_the_refusals_and_a_silent_server_does_not()
    {
        var refusals = new OwnRefusals(_time);
        refusals.Note(s_refusal);
        _time.Advance(TimeSpan.FromSeconds(5));
        refusals.Note(new RequestFailure("Connection refused"));
        refusals.Note(s_refusal);
        Assert.Equal(TimeSpan.FromSeconds(5), refusals.Duration);

        refusals.Note(null);

        Assert.Equal(TimeSpan.Zero, refusals.Duration);
    }

    [Fact]
    public async Task A_new_certificate_that_is_refused_too_is_not_replaced_at_once()
    {
        await RefuseAsync(TenMinutes);

        for (int second = 0; second < 59; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            _refusals.Note(s_refusal);
        }

        Assert.Equal([TimeSpan.FromSeconds(1)], _time.TimesLeft);
        Assert.Equal(1, _agent.Enrollments);
    }

    /// <summary>Refuses the agent once a second, until it enrolls. Returns the seconds that have passed.</summary>
    private async Task<int> RefuseAsync(int mostSeconds)
    {
        int seconds = 0;
        for (int before = _agent.Enrollments; seconds < mostSeconds && _agent.Enrollments == before; seconds++)
            await AfterASecondAsync(s_refusal);
        return seconds;
    }

    private Task AfterASecondAsync(RequestFailure? failure)
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        _refusals.Note(failure);
        return UntilItWaitsAsync();
    }

    /// <summary>Each of its waits begins with a timer of a minute.</summary>
    private async Task UntilItWaitsAsync()
    {
        while (!_time.TimesLeft.Contains(TimeSpan.FromMinutes(1)) && !_running.IsCompleted)
            await Task.Delay(1, TestContext.Current.CancellationToken);
    }
}
