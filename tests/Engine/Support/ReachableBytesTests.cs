using Praetor.Core.State;

namespace Praetor.Tests.Support;

public sealed class ReachableBytesTests
{
    [Fact]
    public void The_empty_state_and_its_tables_count_nothing_whatever_other_tests_have_cached_there()
    {
        object?[] shared = [StateRoot.Empty, StateRoot.Empty.ConfigEntries, StateRoot.Empty.Catalog];

        Assert.Equal(ReachableBytes.Of(new object?[shared.Length]), ReachableBytes.Of(shared));
    }

    [Fact]
    public void Another_state_counts_with_what_it_holds()
    {
        StateRoot own = StateRoot.Empty with { LastRestore = new string('r', 10_000) };

        Assert.InRange(ReachableBytes.Of(new object[] { own }), 20_000, 21_000);
    }
}
