using System.Text;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Views;
using Praetor.Tests.Runtime.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Subscriptions;

/// <summary>Answers that the agent keeps current by following a topic.</summary>
public sealed class CachedTopicTests : IAsyncDisposable
{
    private static readonly Topic<string> s_question = new("/v1/x", SubscriptionPolicy.Cache)
    {
        View = new(ViewKind.Roots, ""),
        FromState = static root => new("of the topic", ((Topic)root.Computed!).Index),
        FromBody = static body => Encoding.UTF8.GetString(body.Span),
    };

    private readonly ManualTime _time = new();
    private readonly AskedDatacenter _datacenter = new();
    private readonly Topic _topic = new();
    private readonly SubscriptionHub _hub;
    private readonly ResponseCache _answers;

    public CachedTopicTests()
    {
        _hub = new(_datacenter.AskAsync, _time, _topic);
        _answers = new(_hub, NullLogger.Instance);
    }

    public ValueTask DisposeAsync()
    {
        _answers.Dispose();
        return _hub.DisposeAsync();
    }

    [Fact]
    public async Task Changes_reach_readers_without_a_query()
    {
        Assert.Equal("of the topic", (await ReadAsync()).Value);
        _topic.Change(8);
        Assert.Equal(8, (await ReadAsync(index: 7)).Index);
    }

    [Fact]
    public async Task Without_a_leader_the_last_answer_stays_while_a_query_looks_for_one()
    {
        await ReadAsync();
        _time.Advance(TimeSpan.FromSeconds(1));
        _topic.IsCurrent = false;
        _topic.Change(7);
        AskedRequest asked = await _datacenter.NextAsync();
        asked.Reply(500, 0, "No cluster leader");
        Assert.Equal(("/v1/x", "of the topic"), (asked.Target, (await ReadAsync()).Value));
    }

    [Fact]
    public async Task A_token_that_loses_its_rights_gets_the_refusal_of_a_server()
    {
        await ReadAsync();
        _time.Advance(TimeSpan.FromSeconds(1));
        Task<DatacenterAnswer<string>> waiting = ReadAsync(index: 7);
        _topic.IsOpen = false;
        _topic.Change(7);
        (await _datacenter.NextAsync()).Reply(403, 0, "ACL not found");
        Assert.Equal(FailureKind.UnknownToken, (await waiting).Failure?.Kind);
    }

    [Fact]
    public async Task Blocking_queries_answer_until_there_is_a_view()
    {
        _topic.IsOpen = false;
        Task<DatacenterAnswer<string>> first = ReadAsync();
        (await _datacenter.NextAsync()).Reply(200, 5, "five");
        AskedRequest blocking = await _datacenter.NextAsync();
        Assert.Equal(("five", ResponseCache.MaxWait), ((await first).Value, blocking.Wait));
        _topic.IsOpen = true;
        while (!_time.TimesLeft.Any(static left => left < TimeSpan.FromSeconds(2)))
            await Task.Delay(1, TestContext.Current.CancellationToken);
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal("of the topic", (await ReadAsync(index: 5)).Value);
    }

    private async Task<DatacenterAnswer<string>> ReadAsync(long index = 0) =>
        (await _answers.ReadAsync(s_question, "t", index, TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken)).Answer;

    private sealed class Topic : ITopicSource, ITopicWatch, IComputed
    {
        private readonly Channel<long> _changes = Channel.CreateUnbounded<long>();

        public long Index { get; private set; } = 7;

        public Caller Caller => Caller.Unrestricted;

        public bool IsOpen { get; set; } = true;

        public bool IsCurrent { get; set; } = true;

        public void Change(long index) => _changes.Writer.TryWrite(index);

        public ValueTask<ITopicWatch?> OpenAsync(string token, ViewTopic topic, string datacenter, CancellationToken cancellation) =>
            new(IsOpen ? this : null);

        public StateRoot? Read() => StateRoot.Empty with { Computed = this };

        public async ValueTask<bool> ChangeAsync(CancellationToken cancellation)
        {
            Index = await _changes.Reader.ReadAsync(cancellation);
            return IsOpen;
        }

        public void Dispose()
        {
        }
    }
}
