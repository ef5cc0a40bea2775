using Praetor.Core.State.Restore;

namespace Praetor.Tests.State.Leases;

/// <summary>A short fence asks whether a prefix of its lock was deleted (leases 2).</summary>
public sealed class FenceTombstoneTests
{
    [Theory]
    [InlineData("a", false)]
    [InlineData("ab", false)]
    [InlineData("abb", false)]
    [InlineData("abc", true)]
    [InlineData("abcd", true)]
    [InlineData("b", false)]
    public void A_deleted_prefix_is_found_among_others_that_share_a_megabyte(string end, bool isDeleted)
    {
        var state = new StateHarness();
        string start = new('k', 1 << 20);
        foreach (string deleted in new[] { "aa", "aba", "abc", "ac" })
        {
            state.Put($"{start}{deleted}/", "");
            state.DeleteTree(start + deleted);
        }

        Assert.Equal(isDeleted, SnapshotPieces.WithoutValues(state.Root).Kv.HasTombstone(StateHarness.Bytes(start + end)));
    }
}
