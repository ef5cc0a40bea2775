using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Mesh.Xds;

/// <summary>The state-of-the-world variant (dataplane 14; row 1), as a client of gRPC speaks it.</summary>
public sealed class WorldStreamTests
{
    [Fact]
    public void A_client_gets_only_what_it_names() => Running("change L:m2 C:c1 E:c1");

    [Fact]
    public void One_changed_cluster_sends_all_clusters() => Running("change C:a2 => C a2 b1, E a1");

    [Fact]
    public void One_changed_set_of_endpoints_is_sent_alone() => Running("change E:b2 => E b2");

    [Fact]
    public void A_further_name_sends_all_listeners() => Running("ack L l m => L l1 m1");

    [Fact]
    public void A_listener_that_does_not_exist_is_left_out_until_it_appears() => Running("""
        ack L l z => L l1
        ack L l z
        change L:z1 => L l1 z1
        """);

    [Fact]
    public void A_deleted_listener_is_missing_from_the_set_before_its_clusters_are() => Running("""
        set L:m1 => L
        ack L l
        ack C
        ack C a b => C
        """);

    [Fact]
    public void A_cluster_stays_in_the_set_until_the_client_no_longer_names_it() => Running("""
        set L:l1>r R:r2 C:a1 C:c1 E:a1 E:c1 => R r2
        ack C a b c => C a1 b1 c1
        ack C a b c
        ack R r
        ack C a c
        ack C a b c => C a1 c1
        """);

    [Fact]
    public void A_stale_nonce_gets_no_response() => Running("""
        change E:a2 E:c1 => E a2
        stale E a b c
        ack E a b c => E c1
        """);

    [Fact]
    public void A_name_that_is_dropped_and_taken_again_under_a_stale_nonce_is_sent_again() => Running("""
        change E:a2 => E a2
        stale E a
        stale E a b
        ack E a b => E b1
        """);

    [Fact]
    public void No_names_mean_all_only_until_a_name_was_given() => new XdsScript(new WorldStream()).Play("""
        set L:l1 L:m1
        sub L => L l1 m1
        ack L
        change L:m2 => L l1 m2
        ack L l => L l1
        ack L
        change L:l2
        ack L * => L l2 m2
        """);

    [Fact]
    public void A_refused_set_is_not_split_and_blames_what_had_changed()
    {
        XdsScript script = Running("""
            ack L l m => L l1 m1
            nack L l m
            nack L l m
            """);

        XdsStatus status = script.Stream.Status().Single(status => status.Type == XdsType.Listener);
        Assert.Equal(["l"], status.Accepted);
        Assert.Equal([new XdsRefusal("m", "bad Listener")], status.Refused);
        script.Play("change L:m2 => L l1 m2");
    }

    [Fact]
    public void The_version_of_a_type_follows_its_content()
    {
        XdsScript script = Running("""
            change E:a2 => E a2
            ack E a b
            change E:a1 => E a1
            """);

        string[] versions = [.. script.Responses.Where(response => response.Type == XdsType.Endpoints).Select(each => each.Version)];
        Assert.NotEqual(versions[0], versions[1]);
        Assert.Equal(versions[0], versions[2]);
    }

    private static XdsScript Running(string script) => new XdsScript(new WorldStream()).Play("""
        set L:l1>r L:m1 R:r1 C:a1 C:b1 E:a1 E:b1
        sub L l => L l1
        ack L l
        sub R r => R r1
        ack R r
        sub C a b => C a1 b1
        ack C a b
        sub E a b => E a1 b1
        ack E a b
        """).Play(script);
}
