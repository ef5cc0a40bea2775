using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Limits;
using Praetor.Core.State.Sessions;
using Praetor.Core.State.Txn;
using Praetor.Tests.Support;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.State;

/// <summary>
/// At two sizes of the state, no command takes more memory in apply than admission has priced, and none makes a large array.
/// </summary>
[Collection(Alone.Name)]
[Slow]
public sealed class ApplyPeakTests
{
    /// <summary>What a command may take whatever the state is.</summary>
    private const int FixedBytes = 512 * 1024;

    private const int LargeArrayBytes = 85_000;
    private const string Holder = "aaaaaaaa-0000-0000-0000-000000000000";

    private static readonly int[] s_sizes = [12_000, 36_000];

    /// <summary>The commands whose work follows the state, with the part of the state that they need.</summary>
    private static readonly Dictionary<string, (Action<StateHarness, int> Add, Func<CommandBuffer> Command)> s_heavy = new()
    {
        ["delete of a prefix"] = (AddKey, static () => new DeleteTree("k/"u8).Encode()),
        ["purge of keys"] = (AddKey, static () => new PurgeKeys("k/"u8, isPrefix: true).Encode()),
        ["purge of a queue"] = (AddDeletedKey, static () => new PurgeKeys("k/"u8, isPrefix: true).Encode()),
        ["delete in a transaction"] = (AddKey, static () => Txn(TxnVerb.KvDeleteTree)),
        ["read in a transaction"] = (AddKey, static () => Txn(TxnVerb.KvGetTree)),
        ["end of the history"] = (AddDeletedKey, static () => new LimitHistory(0).Encode()),
        ["reaping"] = (AddDeletedKey, static () => new ReapTombstones(long.MaxValue).Encode()),
        ["end of a session"] = (AddLock, static () => new DestroySession(Holder).Encode()),
        ["removal of a node with instances"] = (AddInstance, static () => new DeregisterRequest("n", "", "").Encode()),
        ["removal of a node with sessions"] = (AddSession, static () => new DeregisterRequest("n", "", "").Encode()),
        ["change of a node"] = (AddInstance, static () => Node("n", "10.0.0.2").Encode()),
        ["new virtual ranges"] = (AddInstance, static () =>
            new SetVirtualRanges(new(VirtualRange.Default4, VirtualRange.Parse("fd77::/64", isIPv6: true))).Encode()),
        ["delete of an auth method"] = (AddToken, static () => new DeleteAuthMethod("login").Encode()),
    };

    public static TheoryData<string, int> Heavy => [.. s_heavy.Keys.SelectMany(static name => s_sizes.Select(size => (name, size)))];

    public static TheoryData<int> Sizes => [.. s_sizes];

    [Theory]
    [MemberData(nameof(Heavy))]
    public void A_command_that_follows_the_state_stays_within_its_price(string name, int size)
    {
        StateHarness state = Filled(size, s_heavy[name].Add);
        CommandBuffer command = s_heavy[name].Command();
        long price = PriceOf(command, state.Root);
        StateRoot published = state.Root;

        HeapPeak peak = HeapPeak.Of(() => state.Apply(command));

        GC.KeepAlive(published);
        TestContext.Current.TestOutputHelper?.WriteLine($"{name}, {size}: {peak}, at a price of {price}");
        Assert.InRange(peak.LiveBytes, long.MinValue, price + FixedBytes);
        Assert.InRange(peak.LargeBytes, long.MinValue, LargeArrayBytes);
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public void The_example_of_each_kind_takes_little_beside_a_large_state(int size)
    {
        StateHarness state = Filled(size, AddKey, AddInstance, AddToken);
        foreach ((string name, byte[] bytes) in CommandExamples.All().Where(static example => !ReplacesState(example.Command)))
        {
            var command = new CommandBuffer(bytes.Length);
            new FieldWriter(command).Raw(bytes);
            // Such a command has a case of its own, which does not count garbage.
            if (PriceOf(command, state.Root) > FixedBytes || (CommandKind)bytes[0] == CommandKind.VirtualRangesSet)
                continue;

            long allocated = AllocatedBytes.Once(() => state.Apply(command));

            Assert.True(allocated <= FixedBytes, $"{(CommandKind)bytes[0]}.{name} has allocated {allocated} bytes");
        }
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public void A_restore_replaces_a_state_without_a_large_array(int size)
    {
        StateHarness state = Filled(size, AddKey, AddInstance);

        HeapPeak peak = HeapPeak.Of(() => CommandExamples.All().Take(3).Select(example =>
        {
            var command = new CommandBuffer(example.Command.Length);
            new FieldWriter(command).Raw(example.Command);
            return state.Apply(command);
        }).ToList());

        Assert.Empty(state.Keys("k/"));
        Assert.InRange(peak.LargeBytes, long.MinValue, LargeArrayBytes);
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public void A_growing_state_makes_no_large_array(int size)
    {
        // The log of rows opens with a table of a fixed size.
        const int Opened = 4000;
        StateHarness state = Filled(Opened, AddInstance);

        HeapPeak peak = HeapPeak.Of(() => Fill(state, Opened, size, AddKey, AddInstance, AddSession));

        Assert.InRange(peak.LargeBytes, long.MinValue, LargeArrayBytes);
    }

    private static bool ReplacesState(byte[] command) =>
        (CommandKind)command[0] is CommandKind.RestoreCommit or CommandKind.RestoreCommitIf or CommandKind.MoveSet;

    /// <summary>
    /// Admission keeps the room for the loss of all locks free at all times. A lower limit of the history is never refused, because it
    /// frees several times what it takes.
    /// </summary>
    private static long PriceOf(CommandBuffer command, StateRoot root)
    {
        if (CommandTable.KindOf(command.Span) == CommandKind.HistoryLimit)
            return root.History.Bytes / 4;
        var growth = new Growth(command.Span, root, StateLimits.Default);
        return growth.WorkingBytes + growth.DeletingBytes + ApplyCost.OfLosingLocks(root.Kv);
    }

    private static StateHarness Filled(int size, params Action<StateHarness, int>[] adds)
    {
        var state = new StateHarness();
        state.Apply(new LimitHistory(64 << 20).Encode());
        state.Register(Node("n"));
        state.Apply(new CreateSession(new SessionRecord { Id = Holder, Node = "n", LockDelayNs = 1_000_000_000 }).Encode());
        state.Apply(new SetAuthMethod(new AuthMethod { Name = "login", Type = "jwt" }).Encode());
        return Fill(state, 0, size, adds);
    }

    private static StateHarness Fill(StateHarness state, int first, int count, params Action<StateHarness, int>[] adds)
    {
        for (int i = first; i < first + count; i++)
        {
            foreach (Action<StateHarness, int> add in adds)
                add(state, i);
        }

        return state;
    }

    /// <summary>In no order, as real ids are.</summary>
    private static string IdOf(int number) => $"{(uint)number * 2654435761:x8}-0000-0000-0000-000000000001";

    private static CommandBuffer Txn(TxnVerb verb) => new RunTxn([new() { Verb = verb, Key = Bytes("k/") }]).Encode();

    private static void AddKey(StateHarness state, int i) => state.Put($"k/{IdOf(i)}", new string('v', 60));

    private static void AddDeletedKey(StateHarness state, int i)
    {
        AddKey(state, i);
        state.Delete($"k/{IdOf(i)}");
    }

    private static void AddLock(StateHarness state, int i) =>
        Assert.True(state.Apply(new AcquireKey(new LockFields(Bytes($"k/{IdOf(i)}"), 0, Holder)).Encode()).IsApplied);

    private static void AddInstance(StateHarness state, int i) =>
        state.Register(Node("n") with { Service = Service($"service-{i}"), Checks = [Check($"check-{i}", "passing", $"service-{i}")] });

    private static void AddSession(StateHarness state, int i) =>
        Assert.True(state.Apply(new CreateSession(new SessionRecord { Id = IdOf(i), Node = "n" }).Encode()).IsApplied);

    private static void AddToken(StateHarness state, int i)
    {
        var token = new AclToken { AccessorId = IdOf(i), SecretId = IdOf(-1 - i), AuthMethod = "login" };
        Assert.True(state.Apply(new SetToken(token, AclWrite.Put).Encode()).IsApplied);
    }
}
