using System.Runtime.CompilerServices;
using Praetor.Core;
using Praetor.Core.Memory;

namespace Praetor.Tests.Memory;

/// <summary>A heap of 640 MiB, where each kind of account may always keep 10.</summary>
public sealed class MemoryLedgerTests
{
    private const long MiB = 1 << 20;

    private readonly MemoryLedger _ledger = new(new HostShape(640 * MiB));

    [Fact]
    public void A_ceiling_holds_however_much_is_free() => Assert.Equal(100 * MiB, Account(AccountKind.Views, 0).RoomBytes);

    [Theory]
    [InlineData(150, 50, 50, 50)]
    [InlineData(120, 20, 50, 50)]
    [InlineData(70, 10, 20, 50)]
    [InlineData(0, 10, 10, 10)]
    public void What_serves_in_an_outage_goes_last(long roomMiB, long chainsMiB, long viewsMiB, long tokensMiB)
    {
        MemoryAccount[] accounts = [Account(AccountKind.Chains, 50), Account(AccountKind.Views, 50), Account(AccountKind.Tokens, 50)];

        _ledger.Limit(roomMiB * MiB, roomMiB * MiB);
        _ledger.Trim();

        Assert.Equal([chainsMiB, viewsMiB, tokensMiB], accounts.Select(static account => account.Bytes / MiB));
    }

    [Fact]
    public void Accounts_of_one_kind_share_their_room()
    {
        MemoryAccount first = Account(AccountKind.Jwts, 30);
        _ledger.Limit(40 * MiB, 40 * MiB);

        Assert.Equal(10 * MiB, Account(AccountKind.Jwts, 0).RoomBytes);
        GC.KeepAlive(first);
    }

    [Fact]
    public void Evicting_the_caches_leaves_the_lifelines()
    {
        MemoryAccount[] accounts = [Account(AccountKind.Reports, 5), Account(AccountKind.Rights, 5)];

        _ledger.EvictCaches();

        Assert.Equal([0, 5 * MiB], accounts.Select(static account => account.Bytes));
    }

    [Fact]
    public void A_holder_that_has_ended_no_longer_counts()
    {
        OpenAndDrop();
        GC.Collect();

        _ledger.Trim();

        Assert.Equal(0, _ledger.CacheBytes);
    }

    [Fact]
    public void Each_kind_is_named_as_it_is_declared() => Assert.Equal(
        Enum.GetNames<AccountKind>(), AccountKinds.All.Select(AccountKinds.NameOf), StringComparer.OrdinalIgnoreCase);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void OpenAndDrop() => Account(AccountKind.Chains, 5);

    private MemoryAccount Account(AccountKind kind, long keptMiB)
    {
        MemoryAccount? account = null;
        account = new MemoryAccount(_ledger, kind, room => account!.Bytes = room) { CeilingBytes = 100 * MiB, Bytes = keptMiB * MiB };
        return account;
    }
}
