using Praetor.Core.Mesh.Xds;
using static Praetor.Tests.Mesh.Xds.DeltaStreamTests;

namespace Praetor.Tests.Mesh.Xds;

/// <summary>Routes with rules, and the routes that open connections follow while their listener drains (dataplane 2.3).</summary>
public sealed class DrainTests
{
    private const string Others = "set C:a1 C:b1 E:a1 E:b1 L:l1>r R:r1";

    [Fact]
    public void A_deny_leaves_once_in_the_routes_and_then_in_the_listener() => Guarded("""
        change L:p1!2>g R:g1!2 => R g1!2, L p1!2
        ack R
        ack L
        """);

    [Fact]
    public void A_listener_that_leaves_during_its_update_is_held_until_its_removal_is_sent()
    {
        XdsScript script = Guarded($"""
            change L:p1!2>g R:g1!2 => R g1!2, L p1!2
            {Others}
            """);
        Assert.NotNull(script.Stream.Held(XdsType.Listener, "p"));

        script.Play("""
            ack R
            ack L => L -p
            """);
        Assert.Null(script.Stream.Held(XdsType.Listener, "p"));
    }

    [Fact]
    public void Routes_with_a_deny_wait_for_no_answer() => Guarded("""
        change R:r2 => R r2
        change C:c1 L:p1!2>g R:g1!2 => C c1, R g1!2, L p1!2
        """);

    [Fact]
    public void Routes_with_the_same_rules_wait_for_their_clusters() => Guarded("""
        change R:g2!1 => R g2!1
        change C:c1 R:g3+c!1 => C c1
        ack R
        ack C => R g3+c!1
        """);

    [Fact]
    public void A_proxy_that_answers_nothing_gets_each_deny_and_a_bounded_number_is_remembered()
    {
        XdsStream stream = Guarded("").Stream;

        XdsResponse[] sent =
            [.. Enumerable.Range(0, 100).SelectMany(i => stream.Change(XdsScript.Resource($"R:g1!{2 + (i % 2)}")).Responses)];

        Assert.Equal(100, sent.Length);
        Assert.Equal(sent[^TypeSender.MaxFlights..], sent.Where(each => stream.Awaits(each.Type, each.Nonce)));
    }

    [Fact]
    public void What_was_in_a_forgotten_response_is_sent_again()
    {
        XdsScript script = Guarded("change R:r2 => R r2");
        for (int i = 0; i < TypeSender.MaxFlights; i++)
            script.Play($"change R:g1!{2 + (i % 2)} => R g1!{2 + (i % 2)}");

        script.Play(string.Concat(Enumerable.Repeat("ack R\n", TypeSender.MaxFlights - 1)) + "ack R => R r2");
    }

    [Fact]
    public void A_retired_name_gets_its_stand_in_at_once()
    {
        XdsScript script = Guarded("change C:c1 => C c1");
        script.StandIns = static older => XdsScript.Resource($"R:{older.Name}1!2");

        script.Play($"{Others} C:c1 L:p1!2>h R:h1!2 => R g1!2, L p1!2");
    }

    [Fact]
    public void A_name_from_an_earlier_stream_gets_its_stand_in()
    {
        XdsScript script = Fresh("");
        script.StandIns = static older => XdsScript.Resource($"R:{older.Name}1!2");

        script.Play("""
            set C:a1
            sub R g =g1!1 => R g1!2
            """);
    }

    [Theory]
    [InlineData(1 << 20, 9)]
    [InlineData(1, XdsStream.MaxRetired)]
    public void Stand_ins_are_bounded_however_many_names_a_proxy_lists(int sizeBytes, int most)
    {
        (DeltaStream stream, int made) = (new(), 0);
        stream.Configure([], older =>
        {
            made++;
            return new(XdsType.Route, older.Name, new byte[sizeBytes], []);
        });
        Dictionary<string, string> held = Enumerable.Range(0, 2000).ToDictionary(static i => $"r{i}", static _ => "old");

        stream.Receive(new(XdsType.Route.Url()) { Node = XdsScript.Envoy, Subscribe = [.. held.Keys], InitialVersions = held });

        Assert.Equal(most, made);
    }

    [Fact]
    public void A_name_that_returns_gets_its_rules_before_the_listener_that_names_it() => Guarded($"""
        {Others} L:p1!2>h R:h1!2 => L p1!2
        sub R h => R h1!2
        {Others} L:p1!3>g R:g1!3 => R g1!3, L p1!3
        """);

    [Fact]
    public void After_a_reconnect_the_routes_also_come_before_their_listener() => Fresh("""
        set C:a1 L:p1!3>g R:g1!3
        sub L =p1!2 => L
        sub R g =g1!1 => R g1!3, L p1!3
        """);

    [Fact]
    public void A_listener_that_loses_its_rules_during_a_reconnect_waits_for_its_turn() => Fresh("""
        set C:a1 L:p1!3>g R:g1!3
        sub L =p1 => L
        set C:a1 L:p2>g R:g2
        sub R g =g1
        ack L
        sub C =a1 => C
        ack C => R g2, L p2
        """);

    [Theory]
    [InlineData("=g1!1", "")]
    [InlineData("=g1!2", " => R g2+c!1")]
    public void After_a_reconnect_routes_wait_for_their_clusters_only_if_their_rules_are_the_same(string held, string sent) => Fresh($"""
        set C:c1 R:g2+c!1
        sub C => C c1
        sub R g {held}{sent}
        """);

    [Fact]
    public void A_proxy_that_reconnects_without_routes_gets_its_deny_before_it_asks_for_clusters() => Fresh("""
        set C:a1 L:p1!3>g R:g1!3
        sub L =p1!2 => L
        ack L => L p1!3
        sub R g => R g1!3
        """);

    [Fact]
    public void The_clusters_of_retired_routes_stay_until_the_drain_is_over()
    {
        XdsScript script = Running("""
            change C:b2+m C:m1 R:r2+b => C m1
            ack C => C b2+m
            ack C => R r2+b
            ack R
            set C:a1 E:a1 L:n1 => L -l n1
            ack L
            """);

        Assert.All(script.Stream.Status(), static status => Assert.Empty(status.Pending));
        script.Play("sub R -r => C -b -m");
    }

    [Fact]
    public void No_cluster_goes_while_routes_of_an_earlier_stream_may_lead_to_it() => Fresh("""
        set C:a1 L:n1
        sub C =a1 =b1 => C
        sub L =n1
        sub R r =r1
        ack C => L, R
        ack L
        ack R
        sub R -r => C -b
        """);

    /// <summary>Plays after the start of an Envoy that also has a listener with rules, which stand in its routes, too.</summary>
    private static XdsScript Guarded(string script) => Running("""
        change L:p1!1>g R:g1!1 => L p1!1
        sub R g => R g1!1
        ack L
        ack R
        """).Play(script);
}
