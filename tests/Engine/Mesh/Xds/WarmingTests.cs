using Praetor.Core.Mesh.Xds;
using static Praetor.Tests.Mesh.Xds.DeltaStreamTests;

namespace Praetor.Tests.Mesh.Xds;

/// <summary>Secrets, aggregates and intentions, while Envoy warms and holds back its answers (dataplane 2.3).</summary>
public sealed class WarmingTests
{
    private const string Clusters = "set C:a1 C:b1 E:a1 E:b1";

    [Fact]
    public void Secrets_do_not_wait_for_the_ack_of_the_clusters() => Running("""
        change C:a2 S:k1 => C a2, E a1
        sub S k => S k1
        """);

    [Fact]
    public void A_secret_is_not_sent_before_it_is_asked_for() => Running("change S:k1");

    [Fact]
    public void A_secret_that_is_gone_after_a_reconnect_is_reported_as_removed() => Fresh("""
        set C:a1 S:k1
        sub S k z =k1 => S -z k1
        """);

    [Fact]
    public void A_renewed_leaf_is_one_secret() => Running($"""
        change S:k1 S:t1
        sub S k t => S k1 t1
        ack S
        {Clusters} L:l1>r R:r1 S:k2 S:t1 => S k2
        ack S
        """);

    [Fact]
    public void A_cluster_stays_until_the_new_listener_has_its_secrets() => Running("""
        set C:a1 E:a1 L:l2 S:k1 => L l2
        sub S k => S k1
        ack L
        ack S => C -b
        """);

    [Fact]
    public void After_a_new_secret_all_refused_listeners_are_offered_again() => Running("""
        change S:k1 L:m1 L:n1 => L m1 n1
        sub S k => S k1
        nack S
        nack L => L m1
        nack L => L n1
        nack L
        change S:k2 => S k2, L m1
        ack L => L n1
        """);

    [Fact]
    public void An_aggregate_replaces_a_cluster_after_the_endpoints_and_the_ack_of_its_members() => Running("""
        change C:a2+m+n C:m1 C:n1 E:m1 E:n1 => C m1 n1
        sub E m n => E m1 n1
        ack C
        ack E => C a2+m+n
        """);

    [Fact]
    public void Members_are_removed_after_the_cluster_that_replaces_their_aggregate_is_warm() => Running($"""
        change C:a2+m C:m1 E:m1 => C m1
        sub E m => E m1
        ack E
        ack C => C a2+m
        sub E -a
        ack C
        {Clusters} L:l1>r R:r1 => C a1
        sub E a => E a1
        ack C
        ack E => C -m
        """);

    [Fact]
    public void A_cold_start_gets_an_aggregate_with_its_members() => Fresh("""
        set C:a1+m C:m1
        sub C => C a1+m m1
        """);

    [Fact]
    public void Aggregates_in_a_circle_do_not_wait_for_each_other() => Running("change C:a2+b C:b2+a => C a2+b b2+a");

    [Fact]
    public void A_deny_does_not_wait_for_clusters_but_other_listeners_do() => Guarded("""
        change C:c1 => C c1
        change L:l2>r L:p1!2 => L p1!2
        ack L
        ack C => L l2, R r1
        """);

    [Fact]
    public void A_deny_does_not_wait_for_the_answer_to_other_listeners() => Guarded("""
        change L:m1 => L m1
        change L:p1!2 => L p1!2
        change L:p1!1 => L p1!1
        ack L
        ack L
        ack L
        """);

    [Fact]
    public void A_deny_does_not_wait_for_clusters_that_are_not_asked_for_after_a_reconnect() => Fresh("""
        set C:a1 L:l2 L:p1!2
        sub L =l1 =p1!1 => L p1!2
        """);

    [Fact]
    public void A_listener_with_the_same_intentions_waits_for_its_clusters() => Guarded("""
        change C:c1 L:p2!1 => C c1
        ack C => L p2!1
        """);

    [Fact]
    public void A_listener_with_intentions_is_closed_without_waiting_for_clusters() => Guarded($"""
        {Clusters} C:c1 L:m1 => C c1, L -p
        ack L
        ack C => L -l m1
        """);

    [Fact]
    public void A_listener_is_closed_while_its_last_deny_has_no_answer() => Guarded($"""
        change C:c1 L:p1!2 => C c1, L p1!2
        {Clusters} C:c1 L:l1>r R:r1 => L -p
        ack L
        ack L
        ack C
        """);

    [Fact]
    public void A_listener_with_intentions_that_moves_is_removed_with_the_arrival_of_its_successor() => Guarded($"""
        {Clusters} C:c1 L:l1>r R:r1 L:q1!1 => C c1
        ack C => L -p q1!1
        """);

    [Fact]
    public void The_first_listeners_of_a_cold_start_leave_together() => Fresh("""
        set C:a1 L:l1 L:p1!1
        sub C => C a1
        sub L
        ack C => L l1 p1!1
        """);

    [Fact]
    public void A_deny_that_is_refused_before_its_clusters_is_offered_again_after_them() => Guarded("""
        change C:c1 L:p1!2 => C c1, L p1!2
        nack L
        ack C => L p1!2
        nack L
        """);

    [Fact]
    public void The_new_routes_of_a_listener_with_a_deny_do_not_wait_for_clusters() => Guarded("""
        change C:c1 L:p2!2>s R:s1!2 R:r2 => C c1, L p2!2
        sub R s => R s1!2
        """);

    [Fact]
    public void Routes_that_a_draining_listener_has_kept_are_renewed_before_a_listener_names_them_again() => Running($"""
        {Clusters} L:l2 => L l2
        ack L
        {Clusters} L:l3>r R:r2 => R r2, L l3
        """);

    /// <summary>Plays after the start of an Envoy that also has a listener with intentions.</summary>
    private static XdsScript Guarded(string script) => Running("""
        change L:p1!1 => L p1!1
        ack L
        """).Play(script);
}
