using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Recursion;
using Praetor.Tests.Support;

namespace Praetor.Tests.Dns;

/// <summary>The first of two recursors answers only when a test lets it (dns 9).</summary>
public sealed class DeadRecursorTests : IAsyncDisposable
{
    private const byte OfFirst = 1, OfSecond = 2;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2), s_silence = TimeSpan.FromMilliseconds(500);

    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _ending = new();
    private readonly Upstream _first;
    private readonly Upstream _second = Upstream.Knowing(192, 0, 2, OfSecond);
    private readonly Recursors _recursors;
    private DnsOptions _options;
    private volatile bool _isFirstWell;

    public DeadRecursorTests()
    {
        _first = new Upstream(request => _isFirstWell ? Upstream.Reply(request, 0, (null, 1, [192, 0, 2, OfFirst])) : null);
        _options = new DnsOptions { Recursors = [_first.Address, _second.Address], RecursorTimeout = s_timeout };
        _recursors = new Recursors(() => _options, _time, NullLogger.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        _ending.Dispose();
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    [Fact]
    public async Task A_silent_recursor_that_is_full_is_skipped()
    {
        Ask(1024);
        _time.Advance(s_silence);

        Assert.Equal(OfSecond, await AskAsync());
    }

    [Fact]
    public async Task A_recursor_that_is_only_busy_is_not_skipped()
    {
        Ask(1024);

        Assert.Null(await AskAsync());
        Assert.Empty(_second.Requests);
    }

    [Fact]
    public async Task A_recursor_that_fails_for_other_names_is_still_asked_for_its_own_zone()
    {
        await LetFirstDieAsync();
        Ask(100);
        _time.Advance(s_silence);

        _isFirstWell = true;

        Assert.Equal(OfFirst, await AskAsync());
    }

    [Fact]
    public async Task A_recursor_that_is_back_is_first_again_and_no_longer_dead()
    {
        await LetFirstDieAsync();
        Assert.Equal([_first.Address], _recursors.Dead);

        _isFirstWell = true;

        Assert.Equal(OfFirst, await AskAsync());
        Assert.Empty(_recursors.Dead);
    }

    [Fact]
    public async Task A_recursor_that_a_reload_has_removed_is_not_dead()
    {
        await LetFirstDieAsync();

        _options = _options with { Recursors = [_second.Address] };

        Assert.Empty(_recursors.Dead);
    }

    private async Task LetFirstDieAsync()
    {
        Task<byte?>[] queries = Ask(3);
        _time.Advance(s_timeout);
        await Task.WhenAll(queries);
    }

    private Task<byte?>[] Ask(int count) => [.. Enumerable.Range(0, count).Select(_ => AskAsync())];

    /// <summary>Returns the last byte of the answer, which tells the recursor.</summary>
    private async Task<byte?> AskAsync()
    {
        Task<byte[]?> asking = _recursors.ForwardAsync(new DnsQuery("example.com").ToBytes(), DnsTransport.Udp, _ending.Token).AsTask();
        return (await asking.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken))?[^1];
    }
}
