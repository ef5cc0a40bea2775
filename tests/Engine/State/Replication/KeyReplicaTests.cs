using System.Text;
using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Replication;
using Praetor.Core.State.Sessions;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State.Replication;

/// <summary>A prefix is copied from one state machine to another (datacenters 11.1).</summary>
public sealed class KeyReplicaTests
{
    private const int Whole = int.MaxValue;

    private static readonly KeyRule s_rule = new("dc1", "app/", "copy/");

    private StateHarness _source = new();
    private StateHarness _copy = new();
    private string _restore = "";

    public KeyReplicaTests()
    {
        _copy.Apply(new SetFeatureLevel(FeatureLevel.Supported).Encode());
        _copy.Apply(new SetKeyRules([s_rule]).Encode());
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 12)];

    private KeyPosition Position => _copy.Root.KeyReplicas[0].Position;

    [Slow]
    [Theory]
    [MemberData(nameof(Seeds))]
    public void Cuts_late_pieces_restarts_and_restores_lose_no_key_and_leave_none_over(int seed)
    {
        var random = new Random(seed);
        _source.Put("app/ab-kept", "v");
        _copy.Put("copy0", "local");
        CatchUp();
        byte[] archive = _source.Snapshot();
        CopyKeys late = Next(Whole);
        for (int step = 0; step < 3000; step++)
        {
            string key = (random.Next(8) == 0 ? "app0" : "app/") + new string(random.GetItems<char>("abc", random.Next(4)));
            switch (random.Next(100))
            {
                case < 40: _source.Put(key, new string('v', random.Next(4)), (ulong)random.Next(2)); break;
                case < 55: _source.Delete(key); break;
                case < 60 when !"app/ab".StartsWith(key, StringComparison.Ordinal): _source.DeleteTree(key); break;
                case 60: _source.Apply(new ReapTombstones(_source.Index - random.Next(4)).Encode()); break;
                case 61: _copy = Restarted(_copy.Snapshot()); break;
                case 62: (archive, _source, _restore) = (_source.Snapshot(), Restarted(archive), $"restore-{step}"); break;
                case < 70: late = Next(random.Next(600)); break;
                case < 75: _copy.Apply(late.Encode()); break;
                case < 98:
                    CopyKeys next = Next(random.Next(900));
                    Assert.True(_copy.Apply(next.Encode()).IsApplied);
                    if (!next.Before.IsInPass && !Position.IsInPass)
                        AssertEqual();
                    break;
                default: CatchUp(); break;
            }

            Assert.Equal(("v", "local"), (_copy.Value("copy/ab-kept"), _copy.Value("copy0")));
        }
    }

    [Fact]
    public void A_large_prefix_is_sent_once_in_bounded_pieces_across_restarts()
    {
        for (int i = 0; i < 100; i++)
            _source.Put($"app/{i}", new string('v', 1000));
        int sent = 0;
        do
        {
            CopyKeys next = Next(10_000);
            Assert.InRange(next.Encode().Length, 1, 10_000);
            sent += next.Piece.Ranges.Count(static range => range.Value is not null);
            _copy.Apply(next.Encode());
            _copy = Restarted(_copy.Snapshot());
        }
        while (Position.IsInPass);

        Assert.Equal(100, sent);
        Assert.Empty(Next(Whole).Piece.Ranges);
        AssertEqual();
    }

    [Fact]
    public void A_deletion_whose_tombstone_is_gone_arrives_without_any_value()
    {
        _source.Put("app/a", "1");
        _source.Put("app/b", "2");
        CatchUp();
        _source.Delete("app/b");
        _source.Apply(new ReapTombstones(_source.Index).Encode());

        Assert.All(Next(Whole).Piece.Ranges, static range => Assert.Null(range.Value));
        CatchUp();
    }

    [Theory]
    [InlineData("")]
    [InlineData("ap")]
    [InlineData("app/")]
    public void A_recursive_delete_of_the_prefix_or_above_empties_the_copy(string deleted)
    {
        _source.Put("app/", "folder");
        _source.Put("app/a", "1");
        CatchUp();
        _source.DeleteTree(deleted);
        CatchUp();

        Assert.Empty(_copy.Keys(""));
    }

    [Fact]
    public void Copied_keys_are_read_only_until_their_rule_is_removed()
    {
        _source.Put("app/a", "1");
        _copy.Put("before", "local");
        CatchUp();

        CommandResult[] results = [_copy.Put("copy/new", "2"), _copy.Delete("copy/a"), _copy.DeleteTree(""), _copy.Apply(new PurgeKeys("copy/a"u8, isPrefix: false).Encode()), Acquire()];

        Assert.All(results, static result => Assert.Contains("read-only copies", result.Refusal, StringComparison.Ordinal));
        _copy.Apply(new SetKeyRules([]).Encode());
        Assert.Equal(["before", "copy/a"], _copy.Keys(""));
        Assert.True(_copy.Put("copy/a", "2").IsApplied);
    }

    [Fact]
    public void A_lock_from_before_the_rule_is_lost()
    {
        _copy.Apply(new SetKeyRules([]).Encode());
        Assert.True(Acquire().IsApplied);
        _copy.Apply(new SetKeyRules([s_rule]).Encode());
        _source.Put("app/a", "1");
        CatchUp();

        Assert.Null(_copy.Get("copy/a")!.Session);
    }

    private static StateHarness Restarted(byte[] snapshot) => StateHarness.Restored(new MemoryStream(snapshot), new MemoryRecordHeap());

    private static IEnumerable<string> Content(StateHarness state, string prefix) => state.Keys(prefix).Select(key => $"{key[prefix.Length..]}={state.Value(key)} {state.Get(key)!.Flags}");

    private CommandResult Acquire()
    {
        const string Session = "11111111-1111-1111-1111-111111111111";
        _copy.Register(StateHarness.Node("n1"));
        _copy.Apply(new CreateSession(new SessionRecord { Id = Session, Node = "n1" }).Encode());
        return _copy.Apply(new AcquireKey(new LockFields("copy/a"u8, 0, Session)).Encode());
    }

    private void AssertEqual() => Assert.Equal(Content(_source, "app/"), Content(_copy, "copy/"));

    /// <summary>Ends the running pass and makes another one, after which both must be equal.</summary>
    private void CatchUp()
    {
        _copy.Apply(Next(Whole).Encode());
        _copy.Apply(Next(Whole).Encode());
        AssertEqual();
    }

    private CopyKeys Next(int maxBytes)
    {
        KeyChanges changes = KeyChanges.After(Position, _source.Root with { LastRestore = _restore }, "cluster", StateHarness.Bytes("app/"), maxBytes);
        KeyRange[] ranges = [.. changes.Ranges.Select(range => new KeyRange(range.From, range.Until, range.Entry?.Flags ?? 0,
            range.Entry is null ? null : StateHarness.Bytes(_source.Value("app/" + Encoding.UTF8.GetString(range.From))!)))];
        return new CopyKeys(s_rule, Position, new KeyPiece(ranges, changes.Position));
    }
}
