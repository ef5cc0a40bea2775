using Praetor.Core.Doctor;
using Praetor.Core.Memory;

namespace Praetor.Tests.Doctor;

public sealed class MemoryChecksTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(AccountKind.Views, 60, "lower views.max_bytes")]
    [InlineData(AccountKind.Tokens, 60, "shorter policies")]
    [InlineData(AccountKind.Requests, 60, "read long answers slowly")]
    [InlineData(AccountKind.Views, 5, "register fewer services")]
    public void The_remedy_follows_the_largest_account(AccountKind kind, long accountMiB, string remedy)
    {
        var facts = new AgentFacts { HeapBytes = 90 * MiB, HeapLimitBytes = 100 * MiB };
        facts = facts with { LargestAccount = kind, LargestAccountBytes = accountMiB * MiB };

        Finding finding = Assert.Single(FindingsOf(new SeenAgent("c1", "c1") { Facts = facts }));

        Assert.Contains($"is {AccountKinds.NameOf(kind)}, with {accountMiB} MiB", finding.Text, StringComparison.Ordinal);
        Assert.Contains(remedy, finding.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(90, false)]
    public void A_small_server_is_a_note_until_it_fills(long usedMiB, bool isNote)
    {
        Finding finding = Assert.Single(FindingsOf(Server("s1", usedMiB, 400), Server("s2", usedMiB, 100), Server("s3", usedMiB, 400)));

        Assert.Equal(("s2", isNote), (Assert.Single(finding.Nodes), finding.IsNote));
        Assert.Contains("as much memory as the others", finding.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void One_large_server_makes_no_other_small() =>
        Assert.Empty(FindingsOf(Server("s1", 10, 400), Server("s2", 10, 100), Server("s3", 10, 100)));

    private static SeenAgent Server(string name, long usedMiB, long limitMiB) =>
        new(name, name) { IsServer = true, Facts = new AgentFacts { HeapBytes = usedMiB * MiB, HeapLimitBytes = limitMiB * MiB } };

    private static List<Finding> FindingsOf(params SeenAgent[] agents)
    {
        var found = new FindingList();
        MemoryChecks.Check(agents, found);
        return found.WorstFirst();
    }
}
