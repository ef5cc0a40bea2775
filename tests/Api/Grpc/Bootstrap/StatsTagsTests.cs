using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Api.Grpc.Bootstrap;
using static Praetor.Tests.Grpc.Bootstrap.Bootstraps;

namespace Praetor.Tests.Grpc.Bootstrap;

/// <summary>The tags of metrics (dataplane 3), found as Envoy does: the first group is cut, the second is the value.</summary>
public sealed class StatsTagsTests
{
    [Theory]
    [InlineData("cluster.db.default.dc2.internal.1f.consul.bind_errors", "cluster.bind_errors", "service=db namespace=default "
        + "datacenter=dc2 routing_type=internal trust_domain=1f target=db.default.dc2 full_target=db.default.dc2.internal.1f")]
    [InlineData("cluster.0a1b2c3d~v2.db.default.dc2.internal.1f.consul.ssl.handshake", "cluster.ssl.handshake", "custom_hash=0a1b2c3d "
        + "service_subset=v2 service=db namespace=default datacenter=dc2 routing_type=internal trust_domain=1f "
        + "target=0a1b2c3d~v2.db.default.dc2 full_target=0a1b2c3d~v2.db.default.dc2.internal.1f")]
    [InlineData("cluster.passthrough~db.default.dc2.internal.1f.consul.bind_errors", "cluster.passthrough~bind_errors", "service=db "
        + "namespace=default datacenter=dc2 routing_type=internal trust_domain=1f target=db.default.dc2 "
        + "full_target=db.default.dc2.internal.1f")]
    [InlineData("cluster.db.default.east.external.2e.consul.bind_errors", "cluster.bind_errors", "service=db namespace=default peer=east "
        + "routing_type=external trust_domain=2e target=db.default.east full_target=db.default.east.external.2e")]
    [InlineData("cluster.local_app.bind_errors", "cluster.local_app.bind_errors", "")]
    public void The_name_of_a_cluster_gives_the_tags_of_the_destination(string metric, string rest, string tags) =>
        Assert.Equal((rest, tags), Extract(Cart(), "consul.destination.", metric));

    [Theory]
    [InlineData("tcp.upstream.db.default.default.dc2.downstream_cx_total", "tcp.upstream.downstream_cx_total",
        "service=db datacenter=dc2 namespace=default partition=default")]
    [InlineData("http.upstream_peered.db.default.east.rq_total", "http.upstream_peered.rq_total", "service=db peer=east namespace=default")]
    [InlineData("http.public_listener.rq_total", "http.public_listener.rq_total", "")]
    public void The_name_of_a_listener_gives_the_tags_of_the_upstream(string metric, string rest, string tags) =>
        Assert.Equal((rest, tags), Extract(Cart(), "consul.upstream.", metric));

    [Fact]
    public void The_deprecated_tags_repeat_those_of_the_destination_unless_they_are_omitted()
    {
        const string Metric = "cluster.0a1b2c3d~v2.db.default.dc2.internal.1f.consul.bind_errors";
        Assert.Equal(Extract(Cart(), "consul.destination.", Metric), Extract(Cart(), "consul.", Metric));
        Assert.Equal((Metric, ""), Extract(Cart() with { OmitsDeprecatedTags = true }, "consul.", Metric));
    }

    [Fact]
    public void Every_series_has_the_name_and_labels_that_the_expressions_of_release_0_3_gave()
    {
        string[][] earlier = [.. File.ReadLines(EarlierFile()).Select(static line => line.Split(' '))];
        (string, Regex)[] before = [.. earlier.Select(static each => (each[0], new Regex(each[1], RegexOptions.ECMAScript)))];
        (string, Regex)[] now = [.. Tags(Cart()).Where(static tag => tag!["regex"] is not null)
            .Select(static tag => ((string)tag!["tag_name"]!, new Regex((string)tag["regex"]!, RegexOptions.ECMAScript)))];
        IEnumerable<string> metrics =
            from mark in (string[])["", "0a1b2c3d~", "passthrough~", "exported~", "failover-target~1~", "passthrough~0a1b2c3d~"]
            from subset in (string[])["", "v2.", "destination.10-0-0-7.", "destination.api-example-com.", "admin.v2.", "a.b.c."]
            from service in (string[])["db", "consul", "internal", "my.db", "d"]
            from place in (string[])["default.dc2.internal", "default.east.external", "east.external", "default.p1.dc2.internal-v1"]
            from stat in (string[])["bind_errors", "ssl.ciphers.TLS_AES_128_GCM_SHA256", "internal.upstream_rq_200", "grpc.a.B.Call.0"]
            select $"cluster.{mark}{subset}{service}.{place}.1f.consul.{stat}";

        Assert.All(metrics, metric => Assert.Equal(Series(before, metric), Series(now, metric)));

        static string Series((string Name, Regex Expression)[] tags, string metric) => string.Join(' ', tags.Select(tag =>
            tag.Expression.Match(metric) is { Success: true } found ? $"{tag.Name}={found.Groups[2]} without {found.Groups[1]}" : ""));
    }

    [Fact]
    public void A_users_tags_come_first_and_replace_ours()
    {
        List<string> warnings = [];
        JsonArray tags = Tags(Cart("'envoy_stats_tags':['Local_Cluster=a=b','canary','canary=2','consul.target=t']"), warnings);

        Assert.Equal(["local_cluster:a=b", "canary:1", "consul.target:t"],
            tags.Take(3).Select(static t => $"{t!["tag_name"]}:{t["fixed_value"]}"));
        Assert.Distinct(tags.Select(static tag => (string?)tag!["tag_name"]));
        Assert.Equal("envoy_stats_tags has a tag twice; the first one counts", Assert.Single(warnings));
    }

    private static string EarlierFile([CallerFilePath] string file = "") =>
        Path.Combine(Path.GetDirectoryName(file)!, "Golden", "tags-0.3.txt");

    private static JsonArray Tags(BootstrapRequest request, List<string>? warnings = null) =>
        Of(request, warnings)["stats_config"]!["stats_tags"]!.AsArray();

    /// <summary>Applies the tags directly below a prefix. Empty values are left out.</summary>
    private static (string Name, string Tags) Extract(BootstrapRequest request, string prefix, string metric)
    {
        List<string> found = [];
        var cut = new HashSet<int>();
        foreach (JsonNode? tag in Tags(request))
        {
            if (((string)tag!["tag_name"]!).Split(prefix) is not ["", string name] || name.Contains('.', StringComparison.Ordinal))
                continue;
            var expression = new Regex((string)tag["regex"]!, RegexOptions.ECMAScript);
            Assert.Equal(3, expression.GetGroupNumbers().Length);
            GroupCollection groups = expression.Match(metric).Groups;
            cut.UnionWith(Enumerable.Range(groups[1].Index, groups[1].Length));
            if (groups[2].Length > 0)
                found.Add($"{name}={groups[2].Value}");
        }

        return (string.Concat(metric.Where((_, index) => !cut.Contains(index))), string.Join(' ', found));
    }
}
