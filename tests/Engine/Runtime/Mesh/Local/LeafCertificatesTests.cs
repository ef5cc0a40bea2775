using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Core.Mesh.Intentions;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Telemetry;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Mesh.Local;

/// <summary>The certificates that an agent keeps for its services (mesh 1.5).</summary>
public sealed class LeafCertificatesTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly SigningDatacenter _datacenter;
    private readonly LocalMesh _mesh;

    public LeafCertificatesTests()
    {
        _datacenter = new SigningDatacenter(_time);
        _mesh = MeshOf(_datacenter);
    }

    public ValueTask DisposeAsync() => _mesh.DisposeAsync();

    [Fact]
    public async Task The_first_reader_has_a_certificate_signed_and_others_share_it()
    {
        CachedRead<LeafCertificate> first = await ReadAsync("web", "t1");
        CachedRead<LeafCertificate> second = await ReadAsync("web", "t2");

        Assert.False(first.IsCached);
        Assert.True(second.IsCached);
        Assert.Same(first.Answer.Value, second.Answer.Value);
        Assert.Equal("t1", Assert.Single(_datacenter.Signed).Token);
    }

    [Fact]
    public async Task A_certificate_keeps_only_the_beginning_of_a_huge_token()
    {
        await ReadAsync("web", new string('t', 100_000));

        Assert.Equal(new string('t', 2048), Assert.Single(_datacenter.Signed).Token);
    }

    [Fact]
    public async Task The_private_key_belongs_to_the_certificate_and_never_leaves_the_agent()
    {
        LeafCertificate leaf = (await ReadAsync("web")).Answer.Value!;

        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(leaf.Chain, leaf.PrivateKey);
        Assert.True(certificate.HasPrivateKey);
        Assert.StartsWith("-----BEGIN EC PRIVATE KEY-----\n", leaf.PrivateKey, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Readers_that_come_together_cause_one_request()
    {
        CachedRead<LeafCertificate>[] all = await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => Task.Run(() => ReadAsync("web"))));

        Assert.Single(all.Select(static read => read.Answer.Value).Distinct());
        Assert.Single(_datacenter.Signed);
    }

    [Fact]
    public async Task A_certificate_is_renewed_between_60_and_90_percent_of_its_lifetime()
    {
        LeafCertificate first = (await ReadAsync("web")).Answer.Value!;
        Task<CachedRead<LeafCertificate>> waiting = ReadAsync("web", index: first.Index);

        _time.Advance(_datacenter.Lifetime * 0.59);
        Assert.False(waiting.IsCompleted);
        Assert.Single(_datacenter.Signed);

        _time.Advance(_datacenter.Lifetime * 0.31);
        LeafCertificate second = (await waiting).Answer.Value!;
        Assert.True(second.Index > first.Index);
        Assert.NotEqual(first.PrivateKey, second.PrivateKey);
    }

    [Fact]
    public async Task A_certificate_from_the_future_is_replaced_when_the_clock_of_the_signer_is_right()
    {
        _datacenter.Ahead = TimeSpan.FromDays(1);
        LeafCertificate early = (await ReadAsync("web")).Answer.Value!;
        Task<CachedRead<LeafCertificate>> waiting = ReadAsync("web", index: early.Index);
        _datacenter.Ahead = TimeSpan.Zero;

        _time.Advance(TimeSpan.FromSeconds(1));

        await UntilAsync(() => waiting.IsCompleted);
        Assert.True((await waiting).Answer.Value!.ValidAfter <= _time.GetUtcNow());
    }

    [Fact]
    public async Task A_reader_keeps_getting_the_valid_certificate_while_the_signer_is_ahead()
    {
        LeafCertificate first = (await ReadAsync("web")).Answer.Value!;
        _datacenter.Ahead = TimeSpan.FromMinutes(10);
        _time.StepWallClock(_datacenter.Lifetime * 0.91);

        Assert.Same(first, (await ReadAsync("web")).Answer.Value);
        Assert.Equal(2, _datacenter.Signed.Length);
    }

    [Theory]
    [InlineData(-24)]
    [InlineData(70)]
    public async Task Readers_cause_no_further_requests_at_an_agent_whose_clock_is_off(int hours)
    {
        _datacenter.Ahead = TimeSpan.FromHours(-hours);

        for (int i = 0; i < 5; i++)
            Assert.NotNull((await ReadAsync("web")).Answer.Value);

        Assert.Single(_datacenter.Signed);
    }

    [Fact]
    public async Task A_waiting_reader_gets_a_new_certificate_within_a_minute_after_a_suspend()
    {
        LeafCertificate first = (await ReadAsync("web")).Answer.Value!;
        Task<CachedRead<LeafCertificate>> waiting = ReadAsync("web", index: first.Index);
        _time.StepWallClock(TimeSpan.FromDays(4));

        _time.Advance(TimeSpan.FromMinutes(1));

        await UntilAsync(() => waiting.IsCompleted);
        Assert.True((await waiting).Answer.Value!.ValidBefore > _time.GetUtcNow());
    }

    [Fact]
    public async Task A_reader_that_begins_to_wait_after_a_suspend_gets_a_new_certificate_at_once()
    {
        LeafCertificate first = (await ReadAsync("web")).Answer.Value!;
        _time.StepWallClock(TimeSpan.FromDays(4));

        Task<CachedRead<LeafCertificate>> waiting = ReadAsync("web", index: first.Index);

        await UntilAsync(() => waiting.IsCompleted);
        Assert.True((await waiting).Answer.Value!.ValidBefore > _time.GetUtcNow());
    }

    [Fact]
    public async Task A_certificate_in_use_is_kept_when_the_wall_clock_is_set_forward()
    {
        await ReadAsync("web");
        _time.StepWallClock(TimeSpan.FromDays(4));

        _time.Advance(_datacenter.Lifetime * 0.9);

        Assert.Equal(1, _mesh.Leaves.Count);
    }

    [Fact]
    public async Task After_a_change_of_the_root_a_waiting_reader_gets_a_new_certificate_within_30_seconds()
    {
        LeafCertificate first = (await ReadAsync("web")).Answer.Value!;
        Task<CachedRead<LeafCertificate>> waiting = ReadAsync("web", index: first.Index);

        _datacenter.Rotate();
        await UntilAsync(() => TimersWithin(30) == 1);
        _time.Advance(TimeSpan.FromSeconds(30));

        await UntilAsync(() => waiting.IsCompleted);
        Assert.Equal(_datacenter.SigningKeyId, (await waiting).Answer.Value!.SigningKeyId);
    }

    [Fact]
    public async Task After_a_change_of_the_root_a_reader_that_does_not_wait_gets_a_new_certificate_at_once()
    {
        await ReadAsync("web");
        _datacenter.Rotate();

        CachedRead<LeafCertificate> read = await ReadAsync("web");
        // The agent itself hears of the change a moment later.
        while (read.Answer.Value!.SigningKeyId != _datacenter.SigningKeyId)
            read = await ReadAsync("web");

        Assert.Equal(2, _datacenter.Signed.Length);
    }

    [Theory]
    [InlineData(429, "Rate limit reached, try again later")]
    [InlineData(403, "Permission denied")]
    public async Task A_refused_first_request_is_answered_with_the_refusal_and_nothing_is_kept(int status, string text)
    {
        _datacenter.Refuse = () => new DatacenterAnswer(status, 0, System.Text.Encoding.UTF8.GetBytes(text));

        DatacenterFailure refused = (await ReadAsync("web")).Answer.Failure!;

        Assert.Equal((status, text), (refused.Status, refused.Text));
        Assert.Equal(0, _mesh.Leaves.Count);
    }

    [Fact]
    public async Task A_renewal_that_is_refused_keeps_the_old_certificate_and_is_tried_again()
    {
        LeafCertificate first = (await ReadAsync("web")).Answer.Value!;
        int refusals = 0, lastRefused = int.MaxValue;
        _datacenter.Refuse = () => Interlocked.Increment(ref refusals) <= Volatile.Read(ref lastRefused) ? new DatacenterAnswer(429, 0, default) : null;
        _time.Advance(_datacenter.Lifetime * 0.9);
        await UntilAsync(() => Volatile.Read(ref refusals) > 0);

        Assert.Same(first, (await ReadAsync("web")).Answer.Value);
        Task<CachedRead<LeafCertificate>> waiting = ReadAsync("web", index: first.Index);
        // Attempts also run while the clock advances, so their number up to here varies.
        Volatile.Write(ref lastRefused, Volatile.Read(ref refusals) + 1);
        await UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(5));
            return waiting.IsCompleted;
        });
        Assert.Equal(lastRefused + 1, refusals);
        Assert.NotSame(first, (await waiting).Answer.Value);
    }

    [Fact]
    public async Task The_gauges_show_a_failed_renewal_and_the_time_left()
    {
        using var meter = new Meter("leaves");
        using var store = new MetricStore(meter, new MetricOptions(), new ManualTime());
        (_mesh.Leaves.Gauges = new LeafGauges()).Observe(meter, "dc1", _time);
        double Read(string name) => store.Latest.Values.Single(each => each.Series.Name == $"leaf-certs.cert_{name}").Summary.Sum;
        LeafCertificate first = (await ReadAsync("web")).Answer.Value!;
        Assert.Equal(0, Read("renewal_failure"));

        _datacenter.Refuse = static () => new DatacenterAnswer(429, 0, default);
        _time.Advance(first.ValidBefore - TimeSpan.FromHours(1) - _time.GetUtcNow());

        await UntilAsync(() => Read("renewal_failure") == 1);
        Assert.Equal(3600, Read("expiry"));
    }

    [Fact]
    public async Task An_expired_certificate_is_never_answered()
    {
        await ReadAsync("web");
        _datacenter.Refuse = static () => DatacenterAnswer.Failed("no leader");
        _time.Advance(_datacenter.Lifetime);

        Assert.Null((await ReadAsync("web")).Answer.Value);
    }

    [Fact]
    public async Task A_certificate_without_readers_is_dropped_after_three_days()
    {
        await ReadAsync("web");
        // A renewal on the way is no read.
        _time.Advance(TimeSpan.FromHours(71));
        await UntilAsync(() => _datacenter.Signed.Length == 2 && TimersWithin(60) == 1);
        _time.Advance(TimeSpan.FromMinutes(59));
        Assert.Equal(1, _mesh.Leaves.Count);

        _time.Advance(TimeSpan.FromMinutes(2));

        Assert.Equal(0, _mesh.Leaves.Count);
    }

    [Fact]
    public async Task A_certificate_is_asked_for_again_after_an_unexpected_exception()
    {
        int signings = 0;
        ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation) =>
            request.Method != "GET" && ++signings == 1
                ? throw new OperationCanceledException("planted")
                : _datacenter.AskAsync(request, cancellation);
        await using var mesh =
            new LocalMesh(new(AskAsync, _time), "dc1", IntentionDecision.Default("", true), seed: 1, NullLogger.Instance);
        ValueTask<CachedRead<LeafCertificate>> ReadAsync() =>
            mesh.Leaves.ReadAsync("web", "t", 0, default, TestContext.Current.CancellationToken);

        Assert.Null((await ReadAsync()).Answer.Value);
        Assert.NotNull((await ReadAsync()).Answer.Value);
    }

    [Slow]
    [Fact]
    public async Task Hundreds_of_certificates_are_renewed_without_a_spike()
    {
        const int Count = 600;
        var datacenter = new SigningDatacenter(_time) { SignsOnce = true };
        await using LocalMesh mesh = MeshOf(datacenter);
        await Task.WhenAll(Enumerable.Range(0, Count).Select(number => Task.Run(() => mesh.Leaves.ReadAsync($"web-{number}", "t", 0, default, default).AsTask())));
        var perSecond = new List<int>();

        datacenter.Rotate();
        await UntilAsync(() => TimersWithin(30) == Count);
        for (int secondsLeft = 29; secondsLeft >= 0; secondsLeft--)
        {
            int before = datacenter.Signed.Length;
            _time.Advance(TimeSpan.FromSeconds(1));
            await UntilAsync(() => datacenter.Signed.Length + TimersWithin(secondsLeft) == 2 * Count);
            perSecond.Add(datacenter.Signed.Length - before);
        }

        Assert.Equal(2 * Count, datacenter.Signed.Length);
        // On average there are 20 a second.
        Assert.InRange(perSecond.Max(), 20, 60);
    }

    private Task<CachedRead<LeafCertificate>> ReadAsync(string service, string token = "t", long index = 0) =>
        _mesh.Leaves.ReadAsync(service, token, index, TimeSpan.FromDays(30), TestContext.Current.CancellationToken).AsTask();

    private LocalMesh MeshOf(SigningDatacenter datacenter) =>
        new(new(datacenter.AskAsync, _time), "dc1", IntentionDecision.Default("", aclAllows: true), seed: 1, NullLogger.Instance);

    private int TimersWithin(int seconds) => _time.TimesLeft.Count(left => left <= TimeSpan.FromSeconds(seconds));

    private static async Task UntilAsync(Func<bool> isDone)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!isDone())
            await Task.Delay(1, limit.Token);
    }
}
