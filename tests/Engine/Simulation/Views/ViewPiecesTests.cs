using System.Text;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Views;

/// <summary>Views that are longer than a server encodes at once.</summary>
public sealed class ViewPiecesTests
{
    private const int PieceBytes = 50_000;
    private const int Keys = 1000;

    private static readonly string s_value = new('x', 1000);

    [Fact]
    public void A_long_view_arrives_whole_in_short_answers()
    {
        DirectStream stream = Filled(new(pieceBytes: PieceBytes));
        View view = stream.Follow(ViewKind.Prefix, "a/");

        int sent = stream.Settle();

        Assert.Equal(Keys, stream.RootOf(view).Kv.Count);
        Assert.InRange(stream.LongestAnswer, 1, PieceBytes + 1000);
        Assert.InRange(sent, Keys * 1000, Keys * 1100);
    }

    [Fact]
    public void No_reader_sees_a_part_of_a_view()
    {
        DirectStream stream = Filled(new(pieceBytes: PieceBytes));
        View view = stream.Follow(ViewKind.Prefix, "a/");

        Exchange(stream, times: 10);

        Assert.InRange(stream.Follower.Bytes, PieceBytes, long.MaxValue);
        Assert.Null(view.Content);
    }

    [Fact]
    public void Writes_between_the_pieces_are_in_the_view()
    {
        DirectStream stream = Filled(new(pieceBytes: PieceBytes));
        View view = stream.Follow(ViewKind.Prefix, "a/");

        for (int i = 0; view.Content is null; i++)
        {
            stream.State.Delete($"a/{i}");
            stream.State.Put($"a/{Keys - 1 - i}", "changed");
            stream.State.Put($"a/new-{i}", "new");
            Exchange(stream, times: 1);
        }

        stream.Settle();
        AssertEqualsState(stream, view);
    }

    [Fact]
    public void A_new_stream_goes_on_with_the_pieces_that_have_arrived()
    {
        DirectStream stream = Filled(new(pieceBytes: PieceBytes));
        View view = stream.Follow(ViewKind.Prefix, "a/");
        Exchange(stream, times: 17);

        stream.ChangeServer();

        Assert.InRange(stream.Settle(), 1, Keys * 1000 / 2);
        AssertEqualsState(stream, view);
    }

    [Fact]
    public void A_view_that_resumes_in_pieces_keeps_its_earlier_content_meanwhile()
    {
        DirectStream stream = Filled(new(pieceBytes: PieceBytes));
        View view = stream.Follow(ViewKind.Prefix, "a/");
        stream.Settle();
        stream.ChangeServer();
        for (int i = 0; i < Keys / 2; i++)
            stream.State.Delete($"a/{i}");

        Exchange(stream, times: 4);

        Assert.False(Assert.NotNull(view.Content).IsCurrent);
        Assert.Equal(Keys, stream.RootOf(view).Kv.Count);
        stream.Settle();
        AssertEqualsState(stream, view);
    }

    [Fact]
    public void Pieces_that_replace_rows_count_beside_the_earlier_content()
    {
        DirectStream stream = Resuming(out _);
        long whole = stream.Follower.Bytes;

        Exchange(stream, times: 14);

        Assert.InRange(stream.Follower.Bytes, whole * 5 / 4, 2 * whole);
    }

    [Fact]
    public void A_view_whose_pieces_never_arrive_ends()
    {
        DirectStream stream = Filled(new(pieceBytes: PieceBytes));
        View view = stream.Follow(ViewKind.Prefix, "a/");

        for (int i = 0; i < 2; i++)
        {
            Exchange(stream, times: 2);
            stream.TimeOut();
        }

        Assert.Equal((ViewEnd.Late, 0), (view.End, stream.Follower.Bytes));
    }

    [Fact]
    public void An_outage_between_the_pieces_leaves_the_earlier_content()
    {
        DirectStream stream = Resuming(out View view);
        Exchange(stream, times: 4);

        for (int i = 0; i < 5; i++)
        {
            stream.TimeOut();
            Exchange(stream, times: 1);
        }

        Assert.Equal(Keys, stream.RootOf(view).Kv.Count);
    }

    [Fact]
    public void A_view_beyond_the_budget_of_its_agent_leaves_nothing_behind()
    {
        DirectStream stream = Filled(new(maxBytes: 5_000_000, pieceBytes: PieceBytes));
        View view = stream.Follow(ViewKind.Prefix, "a/");

        stream.Settle();

        Assert.Equal((ViewEnd.TooLarge, 0), (view.End, stream.Follower.Bytes));
    }

    [Fact]
    public void No_piece_follows_the_loss_of_its_token()
    {
        DirectStream stream = Filled(new(hasTokens: true, pieceBytes: PieceBytes));
        var policy = new AclPolicyRecord { Id = "p", Name = "p", Rules = "key_prefix \"\" { policy = \"read\" }" };
        stream.State.Apply(new SetPolicy(policy, AclWrite.Put).Encode());
        stream.State.Apply(new SetToken(new AclToken { AccessorId = "t", SecretId = "t", PolicyIds = ["p"] }, AclWrite.Put).Encode());
        View view = stream.Follow(ViewKind.Prefix, "a/", "t");
        Exchange(stream, times: 5);

        stream.State.Apply(new DeleteTokens(["t"]).Encode());

        Assert.InRange(stream.Settle(), 1, 500);
        Assert.Equal((ViewEnd.Rights, 0), (view.End, stream.Follower.Bytes));
    }

    [Fact]
    public void One_changed_check_among_a_thousand_on_one_node_is_sent_alone()
    {
        var stream = new DirectStream(pieceBytes: PieceBytes);
        for (int i = 0; i < 1000; i++)
            Register(i, CheckStatus.Passing);
        View view = stream.Follow(ViewKind.Service, "web");
        stream.Settle();

        Register(999, CheckStatus.Critical);

        Assert.InRange(stream.Settle(), 1, 199);
        Assert.Equal(999, stream.RootOf(view).Catalog.Service("web").Instances.Count(static instance => instance.NotCritical));

        void Register(int number, string status) => stream.State.Register(StateHarness.Node("node") with
        {
            Service = StateHarness.Service("web") with { Id = $"web-{number}" },
            Checks = [StateHarness.Check($"check-{number}", status, $"web-{number}")],
        });
    }

    private static DirectStream Filled(DirectStream stream)
    {
        for (int i = 0; i < Keys; i++)
            stream.State.Put($"a/{i}", s_value);
        return stream;
    }

    /// <summary>The view has lost its server, and all its rows have changed since.</summary>
    private static DirectStream Resuming(out View view)
    {
        DirectStream stream = Filled(new(pieceBytes: PieceBytes));
        view = stream.Follow(ViewKind.Prefix, "a/");
        stream.Settle();
        stream.ChangeServer();
        for (int i = 0; i < Keys; i++)
            stream.State.Put($"a/{i}", s_value + "changed");
        return stream;
    }

    private static void Exchange(DirectStream stream, int times)
    {
        stream.Advance();
        for (int i = 0; i < times; i++)
            stream.Exchange();
    }

    private static void AssertEqualsState(DirectStream stream, View view)
    {
        Assert.True(Assert.NotNull(view.Content).IsCurrent);
        Assert.Equal(VersionsIn(stream.State.Root), VersionsIn(stream.RootOf(view)));
    }

    private static List<string> VersionsIn(StateRoot root)
    {
        List<string> versions = [];
        foreach (var (key, entry) in root.Kv.Scan(StateHarness.Bytes("a/")))
            versions.Add($"{Encoding.Latin1.GetString(key.Span)} {entry.ModifyIndex}");
        return versions;
    }
}
