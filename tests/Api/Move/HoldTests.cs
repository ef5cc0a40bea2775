using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Praetor.Api.Move;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Move;

/// <summary>Who answers a request during the switch (move 4).</summary>
public sealed class HoldTests : IAsyncDisposable
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(5);

    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<string> _atPraetor = new();
    private readonly ScriptedChild _child;

    public HoldTests() => _child = new ScriptedChild(time: _time).Listening();

    public ValueTask DisposeAsync() => _child.DisposeAsync();

    [Fact]
    public async Task A_held_write_reaches_Praetor_once_and_never_Consul()
    {
        _child.Hold.Set(HoldKind.Most);
        Task<HttpResponseMessage> asked = PutAsync("/v1/kv/a");
        await HeldAsync(s_limit);

        Release();

        Assert.Equal((HttpStatusCode.OK, "praetor"), await ReadAsync(asked));
        Assert.Equal(["PUT /v1/kv/a value"], _atPraetor);
        Assert.False(_child.IsCalled);
    }

    [Fact]
    public async Task After_an_abort_a_held_write_reaches_Consul()
    {
        _child.Hold.Set(HoldKind.All);
        Task<HttpResponseMessage> asked = PutAsync("/v1/kv/a");
        await HeldAsync(s_limit);

        _child.Hold.Set(HoldKind.None);

        using ScriptedChild.Call call = await _child.AcceptAsync();
        Assert.EndsWith("\r\n\r\nvalue", await call.ReadAsync("value"), StringComparison.Ordinal);
        await call.AnswerAsync("consul");
        Assert.Equal((HttpStatusCode.OK, "consul"), await ReadAsync(asked));
    }

    [Fact]
    public async Task A_request_fails_after_five_seconds_in_all_holds_together()
    {
        _child.Hold.Set(HoldKind.Most);
        Task<HttpResponseMessage> asked = PutAsync("/v1/kv/a");
        await HeldAsync(s_limit);
        _time.Advance(TimeSpan.FromSeconds(3));
        _child.Hold.Set(HoldKind.All);
        await HeldAsync(TimeSpan.FromSeconds(2));

        _time.Advance(TimeSpan.FromSeconds(2));

        (HttpStatusCode status, string text) = await ReadAsync(asked);
        Release();
        Assert.Equal(HttpStatusCode.InternalServerError, status);
        Assert.Matches("^No cluster leader.*not carried out", text);
        Assert.Equal((0, false), (_atPraetor.Count, _child.IsCalled));
    }

    [Fact]
    public async Task A_blocking_read_is_recalled_from_Consul_and_put_to_Praetor()
    {
        Task<HttpResponseMessage> asked = _child.Client.GetAsync("/v1/kv/a?index=7");
        using ScriptedChild.Call call = await _child.AcceptAsync();
        await call.ReadAsync();

        _child.Hold.Set(HoldKind.Most);

        Assert.Equal("", await call.ReadAsync());
        Release();
        Assert.Equal((HttpStatusCode.OK, "praetor"), await ReadAsync(asked));
        Assert.Equal(["GET /v1/kv/a?index=7 "], _atPraetor);
    }

    [Theory]
    [InlineData("pass/web")]
    [InlineData("warn/web")]
    [InlineData("fail/web")]
    [InlineData("update/service:web/1")]
    public async Task A_TTL_update_passes_a_hold(string route)
    {
        _child.Hold.Set(HoldKind.Most);

        Task<HttpResponseMessage> asked = PutAsync($"/v1/agent/check/{route}");

        using ScriptedChild.Call call = await _child.AcceptAsync();
        await call.ReadAsync("value");
        await call.AnswerAsync("consul");
        Assert.Equal((HttpStatusCode.OK, "consul"), await ReadAsync(asked));
    }

    [Theory]
    [InlineData("pass/web", true)]
    [InlineData("register", false)]
    [InlineData("deregister/pass", false)]
    public async Task Other_changes_of_checks_wait_and_all_do_without_Consul(string route, bool isConsulKilled)
    {
        _child.Hold.Set(isConsulKilled ? HoldKind.All : HoldKind.Most);
        Task<HttpResponseMessage> asked = PutAsync($"/v1/agent/check/{route}");
        await HeldAsync(s_limit);

        Release();

        Assert.Equal((HttpStatusCode.OK, "praetor"), await ReadAsync(asked));
    }

    [Theory]
    [InlineData("/v1/kv/a", false)]
    [InlineData("/v1/agent/check/pass/web", true)]
    public async Task The_drain_waits_for_a_write_that_Consul_has_got(string path, bool isConsulKilled)
    {
        Task<HttpResponseMessage> asked = PutAsync(path);
        using ScriptedChild.Call call = await _child.AcceptAsync();
        await call.ReadAsync("value");
        _child.Hold.Set(isConsulKilled ? HoldKind.All : HoldKind.Most);

        Task drained = _child.Hold.DrainAsync();

        Assert.False(drained.IsCompleted);
        await call.AnswerAsync("consul");
        Assert.Equal((HttpStatusCode.OK, "consul"), await ReadAsync(asked));
        // The clock stands still, so this drain does not end by its limit.
        await AgentHarness.UntilAsync(() => _child.Hold.DrainAsync().IsCompleted, "the answered write still counts");
    }

    [Fact]
    public async Task The_drain_gives_up_after_a_second()
    {
        Task<HttpResponseMessage> asked = PutAsync("/v1/kv/a");
        using ScriptedChild.Call call = await _child.AcceptAsync();
        await call.ReadAsync("value");
        _child.Hold.Set(HoldKind.Most);
        Task drained = _child.Hold.DrainAsync();

        _time.Advance(TimeSpan.FromSeconds(1));

        await drained.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.False(asked.IsCompleted);
    }

    [Fact]
    public async Task A_read_that_Consul_fails_during_a_hold_is_put_to_Praetor()
    {
        Task<HttpResponseMessage> asked = _child.Client.GetAsync("/v1/kv/a");
        using ScriptedChild.Call call = await _child.AcceptAsync();
        await call.ReadAsync();
        _child.Hold.Set(HoldKind.Most);

        await call.AnswerAsync("no leader", "500 Internal Server Error");

        await HeldAsync(s_limit);
        Release();
        Assert.Equal((HttpStatusCode.OK, "praetor"), await ReadAsync(asked));
    }

    [Theory]
    [InlineData(true, "no leader")]
    [InlineData(false, "may have been carried out")]
    public async Task A_write_that_Consul_has_got_fails_with_it_and_is_not_sent_again(bool isAnswered, string error)
    {
        Task<HttpResponseMessage> asked = PutAsync("/v1/kv/a");
        using ScriptedChild.Call call = await _child.AcceptAsync();
        await call.ReadAsync("value");
        Release();

        if (isAnswered)
            await call.AnswerAsync(error, "500 Internal Server Error");
        call.Shutdown();

        (HttpStatusCode status, string text) = await ReadAsync(asked);
        Assert.Equal((HttpStatusCode.InternalServerError, 0), (status, _atPraetor.Count));
        Assert.Contains(error, text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_hold_begins_after_the_release()
    {
        Release();

        _child.Hold.Set(HoldKind.All);

        Assert.Equal((HttpStatusCode.OK, "praetor"), await ReadAsync(PutAsync("/v1/kv/a")));
    }

    [Theory]
    [InlineData("PUT", "/v1/kv/a", HttpStatusCode.OK)]
    [InlineData("GET", "/v1/agent/services", HttpStatusCode.OK)]
    [InlineData("GET", "/v1/kv/a?index=7", HttpStatusCode.InternalServerError)]
    public async Task Contact_with_the_leader_lets_all_wait_on_but_the_watch_of_a_lock(string method, string target, HttpStatusCode status)
    {
        _child.Hold.Set(HoldKind.Most);
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        Task<HttpResponseMessage> asked = _child.Client.SendAsync(request);
        await HeldAsync(s_limit);
        _time.Advance(TimeSpan.FromSeconds(4));
        _child.Hold.NoteContact();

        _time.Advance(TimeSpan.FromSeconds(1));

        await (status == HttpStatusCode.OK ? HeldAsync(TimeSpan.FromSeconds(4)) : asked);
        Release();
        Assert.Equal(status, (await ReadAsync(asked)).Item1);
    }

    [Theory]
    [InlineData("GET", "/v1/kv/a?consistent&raw&token=t", "t /v1/kv/a?raw&stale")]
    [InlineData("GET", "/v1/health/service/web?index=0&cached", " /v1/health/service/web?stale")]
    [InlineData("PUT", "/v1/session/renew/1", " /v1/session/renew/1?stale")]
    public async Task The_survivor_answers_reads_and_renewals(string method, string target, string question)
    {
        Freeze(index: "7");
        using var request = new HttpRequestMessage(new HttpMethod(method), target);

        Assert.Equal((HttpStatusCode.OK, question), await ReadAsync(_child.Client.SendAsync(request)));
    }

    [Theory]
    [InlineData("DELETE", "/v1/kv/a")]
    [InlineData("GET", "/v1/kv/a?dc=other")]
    [InlineData("GET", "/v1/agent/self")]
    [InlineData("GET", "/v1/session/renew/1")]
    public async Task The_survivor_gets_no_write_and_nothing_of_another_agent_or_datacenter(string method, string target)
    {
        Freeze(index: "7");
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        Task<HttpResponseMessage> asked = _child.Client.SendAsync(request);
        await HeldAsync(s_limit);

        Release();

        Assert.Equal((HttpStatusCode.OK, "praetor"), await ReadAsync(asked));
    }

    [Theory]
    [InlineData("8", HttpStatusCode.OK)]
    [InlineData(null, HttpStatusCode.InternalServerError)]
    public async Task The_watch_of_a_lock_lasts_until_the_survivor_has_news_or_is_silent(string? index, HttpStatusCode status)
    {
        Freeze(index: "7");
        Task<HttpResponseMessage> asked = _child.Client.GetAsync("/v1/kv/a?index=7");
        for (int round = 0; round < 10; round++)
        {
            await HeldAsync(TimeSpan.FromSeconds(2));
            _time.Advance(TimeSpan.FromSeconds(2));
        }

        await HeldAsync(TimeSpan.FromSeconds(2));
        Freeze(index);
        _time.Advance(index is null ? s_limit : TimeSpan.FromSeconds(2));

        Assert.Equal(status, (await ReadAsync(asked)).Item1);
    }

    [Fact]
    public async Task An_answer_that_is_too_long_lets_its_request_wait()
    {
        _child.Hold.Survivor = (_, _) => Task.FromResult(new MoveAnswer(200, HeldAnswer.TooLong.Encode()));
        _child.Hold.Set(HoldKind.Most);
        Task<HttpResponseMessage> asked = _child.Client.GetAsync("/v1/kv/?recurse");
        await HeldAsync(s_limit);

        Release();

        Assert.Equal((HttpStatusCode.OK, "praetor"), await ReadAsync(asked));
    }

    [Fact]
    public async Task A_Consul_that_starts_again_is_not_held_when_it_asks_about_itself()
    {
        _child.Hold.Set(HoldKind.All);
        _child.Hold.IsRestarting = true;

        Task<HttpResponseMessage> asked = _child.Client.GetAsync("/v1/agent/self");

        using ScriptedChild.Call call = await _child.AcceptAsync();
        await call.ReadAsync();
        await call.AnswerAsync("{}");
        Assert.Equal((HttpStatusCode.OK, "{}"), await ReadAsync(asked));
    }

    /// <summary>The survivor answers with the question; without an index it is silent.</summary>
    private void Freeze(string? index)
    {
        var headers = new HeaderList();
        headers.Set("X-Consul-Index", index);
        _child.Hold.Survivor = (read, _) => Task.FromResult(new MoveAnswer(
            index is null ? 500 : 200, new HeldAnswer(200, headers, Encoding.UTF8.GetBytes($"{read.Token} {read.Target}")).Encode()));
        _child.Hold.Set(HoldKind.Most);
    }

    private static async Task<(HttpStatusCode, string)> ReadAsync(Task<HttpResponseMessage> asked)
    {
        using HttpResponseMessage answer = await asked;
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    private Task<HttpResponseMessage> PutAsync(string path) => _child.Client.PutAsync(path, new StringContent("value"));

    private Task HeldAsync(TimeSpan left) => AgentHarness.UntilAsync(() => _time.TimesLeft.Contains(left), "no request is held");

    private void Release() => _child.Hold.Release(async request =>
    {
        _atPraetor.Enqueue($"{request.Method} {request.RawTarget} {Encoding.UTF8.GetString((await request.Body.ReadAsync(100))!)}");
        await request.SendAsync(200, null, "praetor"u8.ToArray());
    });
}
