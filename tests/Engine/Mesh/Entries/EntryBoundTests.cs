using Praetor.Core.Mesh.Entries;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mesh.Entries;

/// <summary>No entry can hold more than proxies can work through for each request.</summary>
public class EntryBoundTests
{
    [Fact]
    public void A_thousand_routes_are_refused() =>
        Assert.Equal("Routes has 1000 elements, more than 500 are not supported", EntryTexts.Refusal("service-router", $"'Name':'web','Routes':[{string.Join(',', Enumerable.Repeat("{}", 1000))}]"));

    [Theory]
    [InlineData("(x{1000}){1000}", "invalid repeat count")]
    [InlineData("a{1000}b{1000}c{1000}d{1000}e{1000}f{1000}g{1000}h{1000}i{1000}j{1000}k{1000}", "expression too large")]
    public void A_regular_expression_that_explodes_is_refused(string expression, string reason) =>
        Assert.Contains(reason, EntryTexts.Refusal("service-router", $"'Name':'web','Routes':[{{'Match':{{'HTTP':{{'PathRegex':'{expression}'}}}}}}]"), StringComparison.Ordinal);

    [Fact]
    public void Regular_expressions_beyond_the_limit_are_refused_without_being_compiled()
    {
        string headers = string.Join(',', Enumerable.Repeat("{'Name':'h','Regex':'[a-z]{99}b'}", 100));
        string route = $"{{'Match':{{'HTTP':{{'Header':[{headers}]}}}}}}";

        AssertExcessIsNotCompiled("more than 200 regular expressions, or 16384 characters in them, are not supported in one entry", 3,
            "service-router", count => $"'Routes':[{string.Join(',', Enumerable.Repeat(route, count))}]");
    }

    [Fact]
    public void Own_settings_are_nested_32_times_at_most()
    {
        string nested = $"{string.Concat(Enumerable.Repeat("{'a':", 40))}1{new string('}', 40)}";
        Assert.Contains("'Config': objects and lists are nested more than 32 times", EntryTexts.DecodingRefusal(EntryTexts.Document("proxy-defaults", $"'Config':{nested}")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(65, 1, 1, "Meta exceeds maximum element count 64")]
    [InlineData(1, 129, 1, "Meta key \"*\" exceeds maximum length 128")]
    [InlineData(1, 1, 513, "Meta value for key \"*\" exceeds maximum length 512")]
    public void Meta_is_bounded(int count, int keyLength, int valueLength, string problem)
    {
        string[] pairs = [.. Enumerable.Range(0, count).Select(number => $"'{number.ToString(System.Globalization.CultureInfo.InvariantCulture).PadLeft(keyLength, 'k')}':'{new string('v', valueLength)}'")];
        string key = "0".PadLeft(keyLength, 'k');
        Assert.Equal(problem.Replace("*", key, StringComparison.Ordinal), EntryTexts.Refusal("terminating-gateway", $"'Name':'a','Meta':{{{string.Join(',', pairs)}}}"));
    }

    /// <summary>Each filter can contain a regular expression, and each one takes milliseconds.</summary>
    [Fact]
    public void Filters_of_subsets_beyond_the_limit_are_refused_without_being_compiled()
    {
        // Equal expressions would be compiled only once.
        static string Subset(int number) => $"'s{number}':{{'Filter':'Node.Node matches `[a-z]{{99}}{number:D4}`'}}";

        AssertExcessIsNotCompiled(": more than 8192 characters in filters are not supported in one entry", 300,
            "service-resolver", static count => $"'Subsets':{{{string.Join(',', Enumerable.Range(count, count).Select(Subset))}}}");
    }

    /// <summary>Compiling allocates far more than the other checks, so ten times the elements must cost about the same bytes.</summary>
    private static void AssertExcessIsNotCompiled(string refusal, int tooMany, string kind, Func<int, string> members)
    {
        long BytesFor(int count)
        {
            ConfigEntry entry = EntryTexts.Read(EntryTexts.Document(kind, $"'Name':'web',{members(count)}"));
            return AllocatedBytes.Once(() => Assert.EndsWith(refusal, EntryKinds.Refusal(entry), StringComparison.Ordinal));
        }

        long few = BytesFor(tooMany);
        Assert.InRange(BytesFor(10 * tooMany), 0, 2 * few);
    }
}
