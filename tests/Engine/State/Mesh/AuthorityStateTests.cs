using System.Text;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State.Mesh;

/// <summary>The certificate authority in the state.</summary>
public sealed class AuthorityStateTests
{
    private static readonly AuthorityRoot s_first = new() { Id = "01", Certificate = "first", IsActive = true };
    private static readonly AuthorityRoot s_second = new() { Id = "02", Certificate = "second", IsActive = true, Intermediates = ["crossed"] };

    private readonly StateHarness _state = new();

    private CertificateAuthority Now => _state.Root.CertificateAuthority;

    [Fact]
    public void A_change_that_was_made_from_an_old_state_is_not_applied()
    {
        Set(Wanted(s_first), 0);

        Assert.Equal(CommandOutcome.NotApplied, Set(Wanted(s_second), 0).Outcome);

        Assert.Equal("01", Now.ActiveRoot?.Id);
    }

    [Fact]
    public void The_cluster_id_never_changes()
    {
        Set(Wanted(s_first) with { ClusterId = "one" }, 0);
        Set(Wanted(s_first) with { ClusterId = "two" }, Now.Index);

        Assert.Equal("one.consul", Now.TrustDomain);
    }

    [Fact]
    public void A_root_keeps_its_indexes_until_it_changes()
    {
        long first = Set(Wanted(s_first), 0).Index;
        long second = Set(Wanted(s_first with { Intermediates = [] }), Now.Index).Index;

        Assert.Equal((first, first, first, second), (Now.Roots[0].CreateIndex, Now.Roots[0].ModifyIndex, Now.RootsIndex, Now.Index));

        long third = Set(Wanted(s_first with { IsActive = false }, s_second), Now.Index).Index;

        Assert.Equal((first, third, third), (Now.Roots[0].CreateIndex, Now.Roots[0].ModifyIndex, Now.RootsIndex));
        Assert.Equal((first, third), (Now.Configuration!.CreateIndex, Now.Configuration.ModifyIndex));
    }

    [Fact]
    public void Blocks_of_serial_numbers_follow_each_other()
    {
        Assert.Equal(1, Take(256));
        Assert.Equal(257, Take(1));
        Assert.Equal(258, Take(10));
    }

    [Fact]
    public void Taking_serial_numbers_wakes_no_watch_and_does_not_disturb_a_change()
    {
        Set(Wanted(s_first), 0);
        long madeFrom = Now.Index;

        Take(256);

        Assert.DoesNotContain(WatchTable.CertificateAuthority, _state.Changes.Tables);
        Assert.True(Set(Wanted(s_second), madeFrom).IsApplied);
        Assert.Equal(257, Now.NextSerialNumber);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(TakeSerialNumbers.MaxCount + 1)]
    public void A_block_of_an_impossible_size_is_refused(long count) =>
        Assert.Throws<InvalidDataException>(() => _state.Apply(new TakeSerialNumbers(count).Encode()));

    [Fact]
    public void Everything_survives_a_snapshot()
    {
        Set(Wanted(s_first, s_second) with { SigningKey = "key"u8.ToArray() }, 0);
        Take(256);

        byte[] snapshot = _state.Snapshot();
        StateHarness restored = StateHarness.Restored(new MemoryStream(snapshot), new MemoryRecordHeap());

        Assert.Equal(snapshot, restored.Snapshot());
        Assert.Equal(257, restored.Root.CertificateAuthority.NextSerialNumber);
        Assert.Equal("key", Encoding.ASCII.GetString(restored.Root.CertificateAuthority.SigningKey.Span));
    }

    [Fact]
    public void The_text_of_the_authority_contains_no_secret()
    {
        string text = (Wanted(s_first) with { SigningKey = "top-secret"u8.ToArray(), Configuration = new AuthorityConfiguration("consul", "{\"PrivateKey\":\"top-secret\"}"u8.ToArray()) }).ToString();

        Assert.DoesNotContain("top-secret", text, StringComparison.Ordinal);
    }

    private static CertificateAuthority Wanted(params AuthorityRoot[] roots) =>
        new() { ClusterId = "one", Configuration = new AuthorityConfiguration("consul", "{}"u8.ToArray()), Roots = roots };

    private CommandResult Set(CertificateAuthority wanted, long checkedAt) => _state.Apply(new SetCertificateAuthority(wanted, checkedAt).Encode());

    private long Take(long count) => TakeSerialNumbers.FirstOf(_state.Apply(new TakeSerialNumbers(count).Encode()));
}
