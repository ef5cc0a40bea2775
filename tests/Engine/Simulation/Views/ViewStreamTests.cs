using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Views;

/// <summary>What one stream costs, and what it does with bad input.</summary>
public sealed class ViewStreamTests
{
    [Fact]
    public void One_changed_check_among_a_thousand_instances_takes_under_200_bytes()
    {
        var stream = new DirectStream();
        for (int i = 0; i < 1000; i++)
            Register(stream, $"node-{i}", "web");
        View view = stream.Follow(ViewKind.Service, "web");
        stream.Settle();

        Register(stream, "node-500", "web", CheckStatus.Critical);

        Assert.InRange(stream.Settle(), 1, 199);
        Assert.Equal(999, stream.RootOf(view).Catalog.Service("web").Instances.Count(static instance => instance.NotCritical));
    }

    [Fact]
    public void Only_neighbours_wake_the_view_of_a_prefix_without_keys_and_at_most_once_a_second()
    {
        var stream = new DirectStream();
        Put("config/shop/data");
        stream.Follow(ViewKind.Prefix, "config/shop,dev/").AddWaiter();
        stream.Settle();

        Assert.Equal(0, WakesInThreeSeconds("config/cart/data"));
        Assert.Equal(3, WakesInThreeSeconds("config/shop/data"));

        void Put(string key) => stream.State.Put(key, $"{stream.NowMs}");

        int WakesInThreeSeconds(string key) => Enumerable.Range(0, 30).Count(_ =>
        {
            stream.Follower.TakeChanged();
            stream.NowMs += 100;
            Put(key);
            stream.Settle();
            stream.Settle();
            return stream.Follower.TakeChanged().Length > 0;
        });
    }

    [Fact]
    public void A_resume_of_20_unchanged_views_takes_under_1_KB()
    {
        var stream = new DirectStream(hasTokens: true);
        SetToken(stream, "token", "node_prefix \"\" { policy = \"read\" }\nservice_prefix \"\" { policy = \"read\" }");
        for (int i = 0; i < 20 * 35; i++)
            Register(stream, $"node-{i / 20}", $"service-{i % 20}");
        View[] views = [.. Enumerable.Range(0, 20).Select(i => stream.Follow(ViewKind.Service, $"service-{i}", "token"))];
        stream.Settle();

        stream.ChangeServer();

        Assert.InRange(stream.Settle(), 1, 999);
        Assert.Equal(20, stream.Publisher.Views);
        Assert.All(views, view => Assert.True(stream.Follower.Read(view)?.IsCurrent));
    }

    [Fact]
    public void An_agent_that_fetches_nothing_is_kept_only_the_newest_state_of_a_row()
    {
        (DirectStream stream, View view) = FollowingPrefix();

        for (int i = 0; i < 1000; i++)
        {
            stream.State.Put("a/1", $"{i}");
            stream.Advance();
        }

        Assert.InRange(stream.Settle(), 1, 99);
        Assert.Equal(stream.State.Index, stream.RootOf(view).Kv.PrefixIndex("a/"u8.ToArray()));
    }

    [Fact]
    public void An_agent_that_lacks_too_much_is_reset_and_gets_what_differs()
    {
        (DirectStream stream, View view) = FollowingPrefix();

        for (int i = 0; i < 8; i++)
        {
            stream.State.Put($"a/{i}", new string('x', 400_000));
            stream.Advance();
        }

        stream.State.Delete("a/0");
        stream.Settle();

        Assert.Equal((1, 7), (stream.Follower.Resets, stream.RootOf(view).Kv.Count));
    }

    [Fact]
    public void An_agent_that_stays_silent_is_forgotten_and_resumes()
    {
        (DirectStream stream, View view) = FollowingPrefix();
        stream.NowMs += Publisher.PulseMs;
        stream.Advance();

        stream.NowMs += Publisher.SilenceMs;
        stream.Advance();

        Assert.Equal((0, 0, 0), (stream.Publisher.Agents, stream.Publisher.Views, stream.Publisher.Feeds));
        stream.State.Put("a/2", "v");
        stream.Settle();
        Assert.Equal(2, stream.RootOf(view).Kv.Count);
    }

    [Fact]
    public void A_server_refuses_an_agent_the_views_beyond_its_limit()
    {
        List<ViewEnd> ended = [];
        var publisher = new Publisher(new StateHarness().Heap, static _ => new(Caller.Unrestricted, new byte[1]), RandomLog.Planning)
        {
            OnEnded = ended.Add,
        };

        foreach (int[] ids in Enumerable.Range(0, Publisher.MaxViewsOfAgent + 200).Chunk(ViewCall.MaxFollows))
        {
            var call = new ViewCall(1) { ResumeIndex = ids[0] == 0 ? 0 : null, Follows = [.. ids.Select(RequestFor)] };
            publisher.Take("agent", call, isConfirmed: true, static _ => { });
        }

        Assert.Equal((Publisher.MaxViewsOfAgent, Publisher.MaxViewsOfAgent), (publisher.Views, publisher.Feeds));
        Assert.Equal(Enumerable.Repeat(ViewEnd.TooMany, 200), ended);
    }

    [Fact]
    public void A_call_with_too_many_views_is_malformed()
    {
        var call = new ViewCall(1) { Follows = [.. Enumerable.Range(0, ViewCall.MaxFollows + 1).Select(RequestFor)] };

        Assert.Throws<InvalidDataException>(() => ViewCall.Decode(call.Encode()));
    }

    [Fact]
    public void An_agent_begins_no_views_beyond_its_limit()
    {
        var stream = new DirectStream();

        View[] views = [.. Enumerable.Range(0, Publisher.MaxViewsOfAgent + 200).Select(i => stream.Follow(ViewKind.Key, $"{i}"))];

        Assert.Equal((Publisher.MaxViewsOfAgent, 200), (stream.Follower.Count, views.Count(static view => view.End == ViewEnd.TooMany)));
    }

    [Fact]
    public void A_thousand_tokens_get_a_bounded_number_of_views()
    {
        var stream = new DirectStream();
        stream.State.Put("key", "v");

        View[] views = [.. Enumerable.Range(0, 1000).Select(i => stream.Follow(ViewKind.Key, "key", $"token-{i}"))];
        stream.Settle();

        Assert.Equal((256, 1), (stream.Publisher.Views, stream.Publisher.Feeds));
        Assert.All(views[..256], view => Assert.Equal(1, stream.RootOf(view).Kv.Count));
        Assert.All(views[256..], static view => Assert.Equal(ViewEnd.TooMany, view.End));
    }

    [Fact]
    public void A_server_that_is_behind_an_agent_does_not_take_it()
    {
        (DirectStream stream, View view) = FollowingPrefix();
        stream.ChangeServer();
        (stream.OlderRoot, stream.ConfirmsBarriers) = (StateRoot.Empty, false);

        stream.Settle();

        Assert.Equal((0, true), (stream.Publisher.Agents, stream.Follower.IsDown));
        Assert.Equal((false, 1), (stream.Follower.Read(view)?.IsCurrent, stream.RootOf(view).Kv.Count));
    }

    [Fact]
    public void A_failed_attempt_counts_until_a_stream_begins_even_if_the_server_answers_other_calls()
    {
        (DirectStream stream, _) = FollowingPrefix();
        stream.ChangeServer();
        (stream.OlderRoot, stream.ConfirmsBarriers) = (StateRoot.Empty, false);
        stream.Settle();

        stream.Follower.RetryNow();
        Assert.True(stream.Follower.LastAttemptFailed);
        (stream.OlderRoot, stream.ConfirmsBarriers) = (null, true);
        stream.Settle();

        Assert.False(stream.Follower.LastAttemptFailed);
    }

    [Fact]
    public void An_agent_from_the_future_starts_again()
    {
        (DirectStream stream, View view) = FollowingPrefix();
        stream.ChangeServer();
        stream.OlderRoot = StateRoot.Empty;

        stream.Settle();

        Assert.Equal((ViewEnd.Replaced, 0, 0), (view.End, stream.Follower.Progress.Index, stream.Follower.Bytes));
    }

    [Fact]
    public void An_agent_from_another_cluster_starts_again()
    {
        (DirectStream stream, View view) = FollowingPrefix();
        stream.ChangeServer();
        stream.ClusterId = "other";

        stream.Settle();
        View next = stream.Follow(ViewKind.Prefix, "a/");
        stream.Settle();

        Assert.Equal((ViewEnd.Replaced, 1), (view.End, stream.RootOf(next).Kv.Count));
    }

    [Fact]
    public void After_starting_over_the_first_view_of_another_history_does_not_end()
    {
        (DirectStream stream, View view) = FollowingPrefix();
        stream.ChangeServer();
        stream.ClusterId = "other";

        stream.Follower.StartOver();
        View next = stream.Follow(ViewKind.Prefix, "a/");
        stream.Settle();

        Assert.Equal((ViewEnd.Replaced, ViewEnd.None, 1), (view.End, next.End, stream.RootOf(next).Kv.Count));
    }

    [Fact]
    public void A_prefix_beyond_the_budget_is_refused_without_its_rows()
    {
        var stream = new DirectStream(maxBytes: 100_000);
        for (int i = 0; i < 200; i++)
            stream.State.Put($"a/{i}", new string('x', 1000));
        View view = stream.Follow(ViewKind.Prefix, "a/");

        Assert.InRange(stream.Settle(), 1, 99);
        Assert.Equal((ViewEnd.TooLarge, 0, 0), (view.End, stream.Follower.Bytes, stream.Publisher.Feeds));
    }

    [Fact]
    public void A_prefix_that_outgrows_the_budget_ends_alone()
    {
        (DirectStream stream, View view) = FollowingPrefix(maxBytes: 100_000);
        View other = stream.Follow(ViewKind.Key, "a/1");

        for (int i = 0; i < 200; i++)
        {
            stream.State.Put($"a/{i}", new string('x', 1000));
            stream.Settle();
        }

        Assert.Equal((ViewEnd.TooLarge, ViewEnd.None, 1), (view.End, other.End, stream.Publisher.Views));
    }

    [Fact]
    public void No_byte_of_a_hidden_row_is_sent()
    {
        var stream = new DirectStream(hasTokens: true);
        SetToken(stream, "token", "key_prefix \"a/open\" { policy = \"read\" }");
        stream.State.Put("a/open", "shown");
        stream.State.Put("a/hidden-1", "hidden");
        View view = stream.Follow(ViewKind.Prefix, "a/", "token");
        stream.Settle();

        stream.State.Put("a/hidden-2", "hidden");
        stream.State.Delete("a/hidden-1");
        stream.Settle();

        string sent = Encoding.Latin1.GetString([.. stream.Sent]);
        Assert.Contains("shown", sent, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", sent, StringComparison.Ordinal);
        Assert.True(stream.RootOf(view).LacksHiddenRows);
    }

    [Slow]
    [Fact]
    public void A_step_that_deletes_too_many_hidden_keys_to_look_at_ends_the_view()
    {
        var stream = new DirectStream(hasTokens: true);
        SetToken(stream, "token", "key_prefix \"a/open\" { policy = \"read\" }");
        stream.State.Put("a/open", "shown");
        View view = stream.Follow(ViewKind.Prefix, "a/", "token");
        for (int i = 0; i < 260_000; i++)
        {
            if (i % 100_000 == 0)
                stream.Settle();
            stream.State.Put($"a/hidden-{i}", "");
        }

        stream.Settle();
        Assert.Equal(ViewEnd.None, view.End);

        stream.State.DeleteTree("a/");
        stream.Settle();

        Assert.Equal(ViewEnd.TooLarge, view.End);
    }

    [Fact]
    public void A_service_whose_instances_are_all_hidden_has_the_index_that_the_server_shows()
    {
        var stream = new DirectStream(hasTokens: true);
        SetToken(stream, "token", "service_prefix \"\" { policy = \"read\" }");
        Register(stream, "node", "web");
        View view = stream.Follow(ViewKind.Service, "web", "token");

        stream.Settle();

        Authorizer rights = Assert.NotNull(stream.Follower.Read(view)).Rights.Caller.Authorizer;
        ViewAnswer expected = ViewAnswer.Of(stream.State.Root, null, view.Topic, rights);
        Assert.Equal(expected, ViewAnswer.Of(stream.RootOf(view), null, view.Topic, rights));
    }

    [Fact]
    public void An_expired_token_is_sent_no_change()
    {
        var stream = new DirectStream(hasTokens: true);
        stream.State.Put("key", "v");
        SetToken(stream, "other", "key_prefix \"\" { policy = \"read\" }");
        DateTimeOffset end = DateTimeOffset.UnixEpoch.AddYears(200);
        var token = new AclToken { AccessorId = "short", SecretId = "short", PolicyIds = ["other"], ExpirationTime = end };
        stream.State.Apply(new SetToken(token, AclWrite.Put).Encode());
        View view = stream.Follow(ViewKind.Key, "key", "short");
        stream.Settle();
        Assert.Equal(1, stream.RootOf(view).Kv.Count);

        stream.Now = end;
        stream.State.Put("key", "later");
        stream.Settle();

        Assert.Equal(ViewEnd.Rights, view.End);
        Assert.DoesNotContain("later", Encoding.Latin1.GetString([.. stream.Sent]), StringComparison.Ordinal);
    }

    [Fact]
    public void A_token_that_comes_and_goes_between_two_steps_of_the_publisher_loses_its_views()
    {
        var stream = new DirectStream(hasTokens: true);
        stream.State.Put("key", "v");
        SetToken(stream, "other", "key_prefix \"\" { policy = \"read\" }");
        stream.OlderRoot = stream.State.Root;
        var token = new AclToken { AccessorId = "short", SecretId = "short", PolicyIds = ["other"] };
        stream.State.Apply(new SetToken(token, AclWrite.Put).Encode());
        View view = stream.Follow(ViewKind.Key, "key", "short");
        stream.Settle();
        Assert.Equal(1, stream.RootOf(view).Kv.Count);

        stream.State.Apply(new DeleteTokens(["short"]).Encode());
        stream.OlderRoot = null;
        stream.Settle();

        Assert.Equal(ViewEnd.Rights, view.End);
    }

    private static FollowRequest RequestFor(int id) => new(id, new ViewTopic(ViewKind.Key, $"{id}"), "", 0, []);

    private static (DirectStream Stream, View View) FollowingPrefix(long maxBytes = 64 << 20)
    {
        var stream = new DirectStream(maxBytes);
        stream.State.Put("a/1", "v");
        View view = stream.Follow(ViewKind.Prefix, "a/");
        stream.Settle();
        return (stream, view);
    }

    private static void Register(DirectStream stream, string node, string service, string status = CheckStatus.Passing) =>
        stream.State.Register(StateHarness.Node(node) with
        {
            Service = StateHarness.Service(service),
            Checks = [StateHarness.Check($"service:{service}", status, service)],
        });

    private static void SetToken(DirectStream stream, string name, string rules)
    {
        stream.State.Apply(new SetPolicy(new AclPolicyRecord { Id = name, Name = name, Rules = rules }, AclWrite.Put).Encode());
        stream.State.Apply(new SetToken(new AclToken { AccessorId = name, SecretId = name, PolicyIds = [name] }, AclWrite.Put).Encode());
    }
}
