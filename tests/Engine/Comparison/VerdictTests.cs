using Praetor.Core.Comparison;
using Praetor.Core.Consensus;

namespace Praetor.Tests.Comparison;

/// <summary>
/// Each word is a server, and the first is judged. A word has its two tables, or "-" without a digest. "o" marks another release, "a" a
/// server that is set aside, and "n" one without a vote.
/// </summary>
public sealed class VerdictTests
{
    [Theory]
    [InlineData("11 11 11", Likeness.Equal, "")]
    [InlineData("11 11 -", Likeness.Equal, "")]
    [InlineData("11 11 21", Likeness.Equal, "")]
    [InlineData("11 11o 21", Likeness.Equal, "")]
    [InlineData("11 11a 21", Likeness.Equal, "")]
    [InlineData("21 11 11", Likeness.Outvoted, "kv")]
    [InlineData("22n 11 11 -", Likeness.Outvoted, "kv acl")]
    [InlineData("21 11 11 11 21", Likeness.Outvoted, "kv")]
    [InlineData("11 - -", Likeness.NotCompared, "")]
    [InlineData("11 -n", Likeness.NotCompared, "")]
    [InlineData("11 11 - - -", Likeness.NotCompared, "")]
    [InlineData("21 11 -", Likeness.Undecided, "kv")]
    [InlineData("21 11", Likeness.Undecided, "kv")]
    [InlineData("21 11 12", Likeness.Undecided, "kv acl")]
    [InlineData("21 11 11 - -", Likeness.Undecided, "kv")]
    [InlineData("21 21 11 11", Likeness.Undecided, "kv")]
    [InlineData("21 11 11n -", Likeness.Undecided, "kv")]
    [InlineData("21 11 11a", Likeness.Undecided, "kv")]
    [InlineData("21 11 11o", Likeness.Undecided, "kv")]
    [InlineData("21 11o 11o", Likeness.BetweenReleases, "kv")]
    public void Only_a_majority_of_all_voters_on_its_release_outvotes_a_server(string cluster, Likeness likeness, string tables)
    {
        string[] words = cluster.Split(' ');
        var servers = new ClusterConfiguration([.. words.Select(static (word, i) => new ServerMember($"s{i}", "", !word.Contains('n')))]);
        Dictionary<string, ComparisonReport> reports =
            words.Index().Skip(1).ToDictionary(static each => $"s{each.Index}", static each => ReportOf(each.Item));

        Verdict verdict = Verdict.Of("s0", "new", DigestOf(words[0]), servers, reports);

        Assert.Equal((likeness, tables), (verdict.Likeness, string.Join(' ', verdict.Tables)));
    }

    [Fact]
    public void A_report_survives_the_wire_and_fields_of_later_releases()
    {
        var standing = new Standing(new Verdict(Likeness.Outvoted, 7, ["kv"], ["s1", "s2"]), UnprovenMs: 9, IsSetAside: true)
        {
            IsHealing = true,
            HealError = "no space",
            Archives = ["before", "after"],
        };
        ComparisonReport report = ReportOf("12") with { Standing = standing };

        Assert.Equivalent(report, ComparisonReport.Decode([.. report.Encode(), 1, 2, 3]), strict: true);
    }

    internal static ComparisonReport ReportOf(string word) => new(
        word.Contains('o') ? "old" : "new", SettledIndex: 7, [word[0] == '-' ? DigestOf("11") with { Index = 6 } : DigestOf(word)],
        new Standing(Verdict.None, UnprovenMs: 0, IsSetAside: word.Contains('a')));

    private static StateDigest DigestOf(string word) => new(7, [new("kv", word[0]), new("acl", -word[1])]);
}
