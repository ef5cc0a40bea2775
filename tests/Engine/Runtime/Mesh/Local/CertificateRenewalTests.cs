using Praetor.Core;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Runtime.Mesh.Local;

/// <summary>The renewal of any certificate while a clock is wrong (mesh 1.5). The signer answers at once.</summary>
public sealed class CertificateRenewalTests : IDisposable
{
    private static readonly TimeSpan s_life = TimeSpan.FromHours(72);
    private static readonly TimeSpan s_minute = TimeSpan.FromMinutes(1);

    private readonly ManualTime _time = new();
    private readonly CertificateRenewal<Dated> _renewal;
    private readonly List<DatacenterFailure?> _reports = [];
    private TimeSpan _signerAhead;
    private string _chain = "";
    private string _key = "first";
    private int _signings;

    public CertificateRenewalTests() => _renewal = new(new RenewalTimes(new Random(1)), _time, CancellationToken.None)
    {
        Sign = SignAsync,
        Report = _reports.Add,
    };

    private DateTimeOffset SignersTime => _time.GetUtcNow() + _signerAhead;

    public void Dispose() => _renewal.Dispose();

    [Theory]
    [InlineData(10)]
    [InlineData(24 * 60)]
    [InlineData(-96 * 60)]
    public void The_certificate_in_use_is_always_valid_while_the_clock_of_the_signer_is_wrong(int minutes)
    {
        _renewal.Start();
        _signerAhead = TimeSpan.FromMinutes(minutes);

        Pass(s_life - (3 * s_minute), () => Assert.True(IsValidAt(_time.GetUtcNow())));
    }

    [Fact]
    public void A_certificate_that_is_not_taken_is_a_failed_renewal_until_the_signer_is_right()
    {
        _renewal.Start();
        _signerAhead = TimeSpan.FromDays(2);
        _time.Advance(s_life * 0.9);
        Assert.Contains("one of the clocks is wrong", _reports[^1]?.Text, StringComparison.Ordinal);

        _signerAhead = TimeSpan.Zero;
        _time.Advance(5 * s_minute);

        Assert.Null(_reports[^1]);
        Assert.InRange(_renewal.Held!.ValidAfter, _time.GetUtcNow() - (6 * s_minute), _time.GetUtcNow());
    }

    [Fact]
    public void A_certificate_whose_intermediate_has_not_begun_does_not_replace_one_that_works()
    {
        _renewal.Start();
        Dated first = _renewal.Held!;
        _chain = TestCertificate.Make("leaf", null, []).Pem + "\n" + TestCertificate.Make("new root", null, [], fromYear: 2100).Pem;
        _key = "second";

        _renewal.Expect(_key, TimeSpan.Zero);
        _time.Advance(s_minute);

        Assert.True(_signings > 1);
        Assert.Same(first, _renewal.Held);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(12 * 60)]
    [InlineData(24 * 60)]
    [InlineData(800 * 24 * 60)]
    public void A_host_whose_clock_is_behind_always_has_a_certificate_that_the_others_accept(int minutes)
    {
        _signerAhead = TimeSpan.FromMinutes(minutes);

        _renewal.Start();

        Pass(3 * s_life, () => Assert.True(IsValidAt(SignersTime)));
    }

    [Fact]
    public void A_host_whose_clock_is_far_behind_asks_at_most_twice_a_minute()
    {
        _signerAhead = TimeSpan.FromDays(4);
        _renewal.Start();
        _time.Advance(5 * s_minute);
        int before = _signings;

        _time.Advance(60 * s_minute);

        Assert.InRange(_signings - before, 59, 121);
    }

    [Fact]
    public void A_host_whose_clock_is_behind_stops_asking_when_its_certificate_has_begun()
    {
        _signerAhead = 10 * s_minute;
        _renewal.Start();
        _time.Advance(10 * s_minute);
        int before = _signings;

        _time.Advance(s_life / 2);

        Assert.Equal(before, _signings);
    }

    [Fact]
    public void A_host_whose_clock_is_far_ahead_asks_twice_a_minute()
    {
        _signerAhead = TimeSpan.FromDays(-4);
        _renewal.Start();

        _time.Advance(10 * s_minute);

        Assert.Equal(21, _signings);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(-1)]
    public void The_certificate_is_valid_a_minute_after_all_wall_clocks_have_leapt(int days)
    {
        _renewal.Start();
        _time.StepWallClock(TimeSpan.FromDays(days));

        _time.Advance(s_minute);

        Assert.True(IsValidAt(_time.GetUtcNow()));
    }

    [Fact]
    public void A_host_whose_clock_was_set_back_renews_by_the_age_of_its_certificate()
    {
        _renewal.Start();
        _time.StepWallClock(-s_life);
        _signerAhead = s_life;

        Pass(2 * s_life, () => Assert.True(IsValidAt(SignersTime)));
    }

    [Fact]
    public async Task Without_a_start_a_reader_has_a_certificate_from_the_future_replaced()
    {
        await _renewal.RenewIfOverdueAsync(_key);
        _time.StepWallClock(TimeSpan.FromDays(-1));

        await _renewal.RenewIfOverdueAsync(_key);

        Assert.True(IsValidAt(_time.GetUtcNow()));
    }

    private bool IsValidAt(DateTimeOffset now) => _renewal.Held is { } held && held.ValidAfter <= now && now < held.ValidBefore;

    private void Pass(TimeSpan duration, Action check)
    {
        for (TimeSpan passed = s_minute; passed <= duration; passed += s_minute)
        {
            _time.Advance(s_minute);
            check();
        }
    }

    private Task<DatacenterAnswer<Dated>> SignAsync(CancellationToken cancellation)
    {
        _signings++;
        return Task.FromResult(new DatacenterAnswer<Dated>(new Dated(_chain, SignersTime - s_minute, SignersTime + s_life, _key)));
    }

    private sealed record Dated(string Chain, DateTimeOffset ValidAfter, DateTimeOffset ValidBefore, string SigningKeyId) : IRenewable;
}
