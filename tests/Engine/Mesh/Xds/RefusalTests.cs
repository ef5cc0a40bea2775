using Praetor.Core.Mesh.Xds;
using static Praetor.Tests.Mesh.Xds.DeltaStreamTests;

namespace Praetor.Tests.Mesh.Xds;

/// <summary>What follows from a NACK, and what a stream tells for diagnosis.</summary>
public sealed class RefusalTests
{
    private const string Broken = "Proto constraint validation failed (caused by field: \"specifier\", reason: is required)";

    [Fact]
    public void Row_9_a_refused_listener_is_offered_again_with_the_next_change() => Running("""
        change L:m1 => L m1
        nack L
        change E:a2 => E a2, L m1
        nack L
        ack E
        """);

    [Fact]
    public void A_refused_secret_of_files_comes_again_after_another_spelling_whose_answer_tells_nothing()
    {
        XdsScript script = new XdsScript(new DeltaStream()).Play("""
            set S:file1
            sub S file => S file1
            nack S
            retry => S ./file1, S file1
            ack S
            nack S
            """);

        Assert.Equal("file", Assert.Single(Assert.Single(script.Stream.Status()).Refused).Name);
    }

    [Theory]
    [InlineData("", "S ./file1, S file1")]
    [InlineData(" =file1", "S file1")]
    [InlineData(" =file0", "S ./file1, S file1")]
    public void A_new_stream_spells_a_secret_of_files_anew_unless_Envoy_has_it(string held, string responses) =>
        new XdsScript(new DeltaStream()).Play($"""
            set S:file1 C:a1
            sub C =a1 => C
            sub S file{held} => {responses}
            """);

    [Fact]
    public void A_deny_that_is_refused_while_a_cluster_warms_shows_at_once()
    {
        XdsScript script = Running("""
            change C:c1 E:c1 L:l2!1 => C c1, L l2!1
            nack L
            """);

        Assert.True(script.Stream.Status().Single(static each => each.Type == XdsType.Listener).KeepsOldRules);
    }

    [Fact]
    public void Resources_that_are_refused_together_are_offered_alone() => Running("""
        change E:a2 E:b2 => E a2 b2
        nack E => E a2
        nack E => E b2
        ack E
        change E:b3 => E b3
        """);

    [Fact]
    public void Listeners_wait_for_first_endpoints_that_were_refused_with_others() => Running("""
        change C:c1 C:d1 E:c1 E:d1 L:l2 => C c1 d1
        sub E c d => E c1 d1
        ack C
        nack E => E c1
        nack E => E d1
        ack E => L l2
        """);

    [Fact]
    public void What_may_have_been_applied_beside_a_refused_resource_is_undone() => Running("""
        change E:a2 E:b2 => E a2 b2
        change E:a1 E:b1
        nack E => E a1 b1
        """);

    [Fact]
    public void A_return_to_the_accepted_version_ends_a_refusal_without_a_response()
    {
        XdsScript script = Running("""
            change R:r2 => R r2
            nack R
            change R:r1
            """);

        Assert.All(script.Stream.Status(), status => Assert.Empty(status.Refused));
    }

    [Fact]
    public void Refused_resources_take_turns() => Running("""
        change L:m1 L:n1 => L m1 n1
        nack L => L m1
        nack L => L n1
        nack L
        retry => L m1
        nack L
        retry => L n1
        ack L
        """);

    [Fact]
    public void A_cluster_stays_while_the_route_that_leaves_it_is_refused() => Running("""
        set C:a1 E:a1 L:l1>r R:r2 => R r2
        nack R
        change R:r3 => R r3
        ack R => C -b
        """);

    [Fact]
    public void A_refused_cluster_does_not_hold_back_the_intentions_in_a_listener() => Running("""
        change C:c1 L:l2 => C c1
        nack C => L l2
        """);

    [Fact]
    public void A_proxy_that_refuses_everything_comes_to_rest_with_one_line_a_type()
    {
        XdsScript script = Fresh("""
            set C:a1 C:b1 L:l1 L:m1
            sub C => C a1 b1
            sub L
            nack C => C a1
            nack C => C b1
            nack C => L l1 m1
            nack L => L l1
            nack L => L m1
            nack L
            nack L
            set C:a1 C:b1 L:l1 L:m1
            retry => L l1, C a1
            nack L
            nack C
            """);

        string start = "proxy web-sidecar-proxy has refused an update of the type";
        Assert.Equal([$"{start} Cluster: bad Cluster", $"{start} Listener: bad Listener"], script.Log);
    }

    [Fact]
    public void The_status_tells_what_is_accepted_pending_refused_and_missing()
    {
        XdsScript script = Running("""
            change E:c1
            sub E c z => E -z c1
            ack E
            change E:b2 => E b2
            nack E
            change E:c2 => E c2
            """);

        XdsStatus status = Assert.Single(script.Stream.Status(), status => status.Type == XdsType.Endpoints);
        Assert.Equal(["a"], status.Accepted);
        Assert.Equal(["c"], status.Pending);
        Assert.Equal([new XdsRefusal("b", "bad Endpoints")], status.Refused);
        Assert.Equal(["z"], status.Missing);
    }

    [Theory]
    [InlineData("cannot bind\n'0.0.0.0:80'", "cannot bind '0.0.0.0:80'")]
    [InlineData("", "no cause was given")]
    [InlineData("invalid: \"-----BEGIN EC PRIVATE KEY-----\\nMHcCAQ", "invalid: \"-----BEGIN EC PRIVATE KEY-----...")]
    public void The_words_of_a_refusal_are_one_line_without_keys(string error, string kept) => Assert.Equal(kept, WordsKeptOf(error));

    [Theory]
    [InlineData("db: goo.gle/debugonly \nname: \"secret\"\ntls {\n}\n: " + Broken + "\n", "db: [...]: " + Broken)]
    [InlineData("db: code: \"secret\"\n: " + Broken, "db: code [...]: " + Broken)]
    [InlineData("db: " + Broken + ": config {\n  value: \"secret\"\n}\n", "db: " + Broken + ": config [...]")]
    [InlineData("Unable to parse JSON as proto: {\"a\":\"secret\"}", "Unable to parse JSON as proto: [...]")]
    [InlineData("invalid regex a{2,1}", "invalid regex a{2,1}")]
    public void A_quoted_resource_is_left_out_and_the_cause_stays(string error, string kept) => Assert.Equal(kept, WordsKeptOf(error));

    [Fact]
    public void The_cause_after_a_long_quotation_stays() =>
        Assert.Equal($"a [...]: {Broken}", WordsKeptOf($"a {{\n key: \"PRIVATE KEY-----{new string('k', 5000)}\"\n}}\n: {Broken}"));

    [Fact]
    public void Long_words_are_cut_between_characters() =>
        Assert.Equal(new string('x', 1023) + "...", WordsKeptOf(new string('x', 1023) + "\U0001F600" + new string('y', 100_000)));

    private static string WordsKeptOf(string error)
    {
        XdsScript script = Running("change L:m1 => L m1");
        XdsStep step = ((DeltaStream)script.Stream).Receive(new(XdsType.Listener.Url())
        {
            Nonce = script.Responses[^1].Nonce,
            Error = error,
        });
        string words = Assert.Single(script.Stream.Status().SelectMany(status => status.Refused)).Words;
        Assert.EndsWith(": " + words, step.Refusal, StringComparison.Ordinal);
        return words;
    }
}
