using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Tests.Mesh.Chains;

/// <summary>Entries that contradict each other, and entries that would make a chain without end (mesh 5).</summary>
public sealed class ChainRefusalTests
{
    private const string Http = """{"Kind":"proxy-defaults","Config":{"protocol":"http"}}""";

    private static string Refusal(params IEnumerable<string> entries)
    {
        DiscoveryChain? chain = ChainCompiler.Compile(new TestEntries([.. entries]), new ChainRequest("web", "dc1", "td.consul"), out string refusal);
        Assert.Equal(refusal.Length > 0, chain is null);
        return refusal;
    }

    [Theory]
    [InlineData("discovery chain \"web\" uses inconsistent protocols; service \"b\" has \"http\" which is not \"tcp\"",
        """{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"b"}}""", """{"Kind":"service-defaults","Name":"b","Protocol":"http"}""")]
    [InlineData("discovery chain \"web\" uses a protocol \"tcp\" that does not permit advanced routing or splitting behavior", """{"Kind":"service-router","Name":"web"}""")]
    [InlineData("discovery chain \"web\" uses a protocol \"tcp\" that does not permit advanced routing or splitting behavior",
        """{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":100}]}""")]
    [InlineData("detected circular resolver redirect: [web.default.default.dc1 -> b.default.default.dc1 -> web.default.default.dc1]",
        """{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"b"}}""", """{"Kind":"service-resolver","Name":"b","Redirect":{"Service":"web"}}""")]
    [InlineData("detected circular reference: [splitter:web.default.default -> splitter:b.default.default -> splitter:web.default.default]", Http,
        """{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":100,"Service":"b"}]}""", """{"Kind":"service-splitter","Name":"b","Splits":[{"Weight":100,"Service":"web"}]}""")]
    [InlineData("service \"web\" does not have a subset named \"v9\"", Http, """{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":100,"ServiceSubset":"v9"}]}""")]
    [InlineData("service \"b\" does not have a subset named \"v9\"",
        """{"Kind":"service-resolver","Name":"web","Redirect":{"Service":"b","ServiceSubset":"v9"}}""", """{"Kind":"service-resolver","Name":"b","Subsets":{"v1":{}}}""")]
    [InlineData("service \"web\" has an external SNI set; cannot define redirects for external services",
        """{"Kind":"service-defaults","Name":"web","ExternalSNI":"x"}""", """{"Kind":"service-resolver","Name":"web","Redirect":{"Datacenter":"dc2"}}""")]
    [InlineData("service \"web\" has an external SNI set; cannot define subsets for external services",
        """{"Kind":"service-defaults","Name":"web","ExternalSNI":"x"}""", """{"Kind":"service-resolver","Name":"web","Subsets":{"v1":{}}}""")]
    [InlineData("service \"web\" has an external SNI set; cannot define failover for external services",
        """{"Kind":"service-defaults","Name":"web","ExternalSNI":"x"}""", """{"Kind":"service-resolver","Name":"web","Failover":{"*":{"Service":"b"}}}""")]
    public void Contradictions_are_refused_with_a_text(string refusal, params string[] entries) => Assert.Equal(refusal, Refusal(entries));

    [Fact]
    public void A_thousand_routes_compile() => Assert.Equal("", Refusal(Http, Router(1000)));

    [Fact]
    public void More_parts_than_the_limit_are_refused() =>
        Assert.Equal("discovery chain \"web\" has more than 10000 routes, splits and targets", Refusal(Http, Router(ChainContext.MaxParts)));

    private static string Router(int routes)
    {
        IEnumerable<string> each = Enumerable.Range(0, routes).Select(static i => $$"""{"Match":{"HTTP":{"PathExact":"/{{i}}"} },"Destination":{"Service":"s{{i}}"} }""");
        return $$"""{"Kind":"service-router","Name":"web","Routes":[{{string.Join(',', each)}}]}""";
    }

    /// <summary>Each splitter refers to the next one, five times as often as the one before: 5^60 splits in all.</summary>
    [Fact]
    public void Splitters_that_multiply_are_refused_at_once()
    {
        IEnumerable<string> Splitters()
        {
            yield return Http;
            for (int level = 0; level < 60; level++)
            {
                string name = level == 0 ? "web" : $"s{level}";
                yield return $$"""{"Kind":"service-splitter","Name":"{{name}}","Splits":[{{string.Join(',', Enumerable.Repeat($$"""{"Weight":20,"Service":"s{{level + 1}}"}""", 5))}}]}""";
            }
        }

        Assert.Equal("discovery chain \"web\" has more than 10000 routes, splits and targets", Refusal(Splitters()));
    }

    [Theory]
    [InlineData("service-splitter", "\"Splits\":[{\"Weight\":100,\"Service\":\"{0}\"}]")]
    [InlineData("service-resolver", "\"Redirect\":{\"Service\":\"{0}\"}")]
    public void Deep_nesting_is_refused(string kind, string members)
    {
        IEnumerable<string> entries = Enumerable.Range(0, 5000)
            .Select(i => $"{{\"Kind\":\"{kind}\",\"Name\":\"{(i == 0 ? "web" : $"s{i}")}\",{members.Replace("{0}", $"s{i + 1}", StringComparison.Ordinal)}}}");

        Assert.Equal("discovery chain \"web\" has more than 100 splitters or redirects in a row", Refusal(entries.Prepend(Http)));
    }

    /// <summary>Each level doubles the splits, and each split gets the headers of all levels.</summary>
    [Fact]
    public void Headers_that_multiply_are_refused()
    {
        string headers = string.Join(',', Enumerable.Range(0, 100).Select(static number => $"\"h{number}\":\"v\""));
        IEnumerable<string> entries = Enumerable.Range(0, 12).SelectMany(level => new[] { "a", "b" }.Select(side =>
            $$$"""{"Kind":"service-splitter","Name":"{{{(level == 0 && side == "a" ? "web" : $"{side}{level}")}}}","Splits":[{"Weight":50,"Service":"a{{{level + 1}}}","RequestHeaders":{"Set":{ {{{headers}}} } } },{"Weight":50,"Service":"b{{{level + 1}}}"}]}"""));

        Assert.Equal("discovery chain \"web\" has more than 100000 changes of headers", Refusal(entries.Prepend(Http)));
    }

    /// <summary>A name is repeated in each part of a chain.</summary>
    [Theory]
    [InlineData("Service")]
    [InlineData("Datacenter")]
    public void Long_names_are_refused(string member) => Assert.Equal(
        "the names of service, subset, datacenter and peer of a target have more than 1024 characters",
        Refusal($$"""{"Kind":"service-resolver","Name":"web","Redirect":{"{{member}}":"{{new string('x', 1100)}}"} }"""));
}
