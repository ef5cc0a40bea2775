using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Praetor.Core.Background;
using Praetor.Runtime.Outbound;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Runtime.Outbound;

/// <summary>The resolver here is silent for names that begin with "dead", until a test lets their lookups fail.</summary>
public sealed class NameLookupsTests : IDisposable
{
    private const int Threads = 8;

    private static readonly IPAddress[] s_found = [IPAddress.Loopback];
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<string> _asked = new();
    private readonly NameLookups _lookups;
    private volatile TaskCompletionSource _timeout = new();
    private volatile bool _isSilent = true;
    private volatile SocketError _failure = SocketError.TryAgain;
    private volatile bool _hasUsedPool;

    public NameLookupsTests() => _lookups = new NameLookups(LookUp, static name => name == "listed", Threads, _time);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _timeout.TrySetResult();

    [Fact]
    public async Task Five_hundred_dead_names_hold_a_bounded_number_of_threads_and_none_of_the_pool()
    {
        AskForDead(500);

        await Wire.UntilAsync(() => _asked.Count == Threads);
        Assert.Equal((Threads, false), (_lookups.Threads, _hasUsedPool));
    }

    [Fact]
    public async Task A_name_that_has_answered_does_not_wait_for_new_dead_ones()
    {
        await ResolveAsync("living");
        AskForDead(500);

        Assert.Equal(s_found, await ResolveAsync("living"));
    }

    [Fact]
    public async Task A_name_of_the_hosts_file_does_not_wait_for_new_dead_ones()
    {
        AskForDead(500);

        Assert.Equal(s_found, await ResolveAsync("listed"));
    }

    [Fact]
    public async Task A_new_name_does_not_wait_for_dead_ones_while_a_thread_is_left()
    {
        AskForDead(Threads - 1);

        Assert.Equal(s_found, await ResolveAsync("living"));
    }

    [Fact]
    public async Task A_new_name_does_not_wait_for_those_that_are_known_to_be_dead()
    {
        await LetDieAsync(Threads);
        AskForDead(Threads);

        Assert.Equal(s_found, await ResolveAsync("living"));
    }

    [Fact]
    public async Task Names_that_die_together_do_not_delay_a_new_one()
    {
        _isSilent = false;
        await Task.WhenAll(AskForDead(500));
        _isSilent = true;
        AskForDead(500);

        Assert.Equal(s_found, await ResolveAsync("living"));
    }

    [Fact]
    public async Task Names_that_die_together_do_not_delay_one_that_has_answered_since_the_first_fell_silent()
    {
        _isSilent = false;
        await Task.WhenAll(AskForDead(500));
        _isSilent = true;
        AskForDead(1);
        _time.Advance(TimeSpan.FromSeconds(1));
        await ResolveAsync("living");
        AskForDead(500);

        Assert.Equal(s_found, await ResolveAsync("living"));
    }

    [Fact]
    public async Task A_dead_name_that_returns_waits_for_its_turn_among_the_dead()
    {
        await LetDieAsync(3);
        _asked.Clear();
        Task<IPAddress[]> last = AskForDead(3)[^1];
        await Wire.UntilAsync(() => _asked.Count == Threads / 4);
        Assert.False(last.IsCompleted);

        _isSilent = false;
        _timeout.SetResult();

        Assert.Equal(s_found, await last.WaitAsync(s_patience, Cancellation));
    }

    [Fact]
    public async Task Callers_share_the_lookup_of_a_name_and_one_that_gives_up_leaves_it_to_the_others()
    {
        using var gone = new CancellationTokenSource();
        Task<IPAddress[]> first = _lookups.ResolveAsync("dead", gone.Token);
        Task<IPAddress[]> second = ResolveAsync("dead");

        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        _timeout.SetResult();

        Assert.Equal(SocketError.TryAgain, (await Assert.ThrowsAsync<SocketException>(() => second)).SocketErrorCode);
        Assert.Single(_asked);
    }

    [Fact]
    public async Task No_address_is_kept()
    {
        await ResolveAsync("living");
        await ResolveAsync("living");

        Assert.Equal(["living", "living"], _asked);
    }

    [Fact]
    public async Task A_lookup_beyond_those_that_may_wait_fails_at_once()
    {
        AskForDead(Threads);
        await Wire.UntilAsync(() => _asked.Count == Threads);
        AskForDead(Threads + BlockingThreads.MaxWaiting);

        var refusal = await Assert.ThrowsAsync<SocketException>(() => ResolveAsync("living"));
        Assert.Equal(SocketError.TryAgain, refusal.SocketErrorCode);
        _isSilent = false;
    }

    [Fact]
    public async Task Without_lookups_no_thread_and_no_timer_is_left()
    {
        await LetDieAsync(Threads);

        _time.Advance(TimeSpan.FromMinutes(10));

        await Wire.UntilAsync(() => _lookups.Threads == 0);
        Assert.Equal(0, _time.ActiveTimers);
    }

    [Fact]
    public async Task A_dead_name_is_reported_until_it_answers()
    {
        await LetDieAsync(1);
        Assert.Equal("dead0", _lookups.DeadName);

        _isSilent = false;
        await ResolveAsync("dead0");

        Assert.Null(_lookups.DeadName);
    }

    [Fact]
    public async Task A_dead_name_that_nobody_asks_for_is_reported_for_a_minute()
    {
        await LetDieAsync(1);

        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Null(_lookups.DeadName);
    }

    [Fact]
    public async Task A_name_that_is_denied_at_once_is_not_dead()
    {
        _timeout.SetResult();

        await Assert.ThrowsAsync<SocketException>(() => ResolveAsync("dead"));

        Assert.Null(_lookups.DeadName);
    }

    [Fact]
    public async Task A_name_that_is_denied_slowly_is_not_reported()
    {
        _failure = SocketError.HostNotFound;

        await LetDieAsync(1);

        Assert.Null(_lookups.DeadName);
    }

    private Task<IPAddress[]> ResolveAsync(string name) => _lookups.ResolveAsync(name, Cancellation).WaitAsync(s_patience, Cancellation);

    private Task<IPAddress[]>[] AskForDead(int count) =>
        [.. Enumerable.Range(0, count).Select(i => _lookups.ResolveAsync($"dead{i}", CancellationToken.None))];

    /// <summary>Lets the first lookups of some names fail after ten seconds.</summary>
    private async Task LetDieAsync(int count)
    {
        Task[] lookups = AskForDead(count);
        await Wire.UntilAsync(() => _asked.Count == count);
        _time.Advance(TimeSpan.FromSeconds(10));
        _timeout.SetResult();
        await Assert.ThrowsAsync<SocketException>(() => Task.WhenAll(lookups));
        _timeout = new TaskCompletionSource();
    }

    private IPAddress[] LookUp(string name)
    {
        if (Thread.CurrentThread.IsThreadPoolThread)
            _hasUsedPool = true;
        bool isSilent = _isSilent && name.StartsWith("dead", StringComparison.Ordinal);
        _asked.Enqueue(name);
        if (!isSilent)
            return s_found;
        _timeout.Task.Wait();
        throw new SocketException((int)_failure);
    }
}
