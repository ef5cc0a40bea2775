using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Restore;
using Praetor.Core.Views;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Views;

/// <summary>The committed log of a cluster: random writes to so few names that they meet.</summary>
internal sealed class RandomLog
{
    private static readonly string[] s_nodes = ["n0", "n1", "N1", "n2", "m0"];
    private static readonly string[] s_services = ["web", "web", "Web", "db", "api"];
    private static readonly string[] s_instances = ["i0", "i1", "i2"];
    private static readonly string[] s_checks = ["c0", "c1", "c2", "c3"];
    private static readonly string[] s_keys = ["a", "a/1", "a/2", "a/b/1", "a/b/2", "b/1", "c"];
    private static readonly string[] s_prefixes = ["", "a", "a/", "a/b/", "b/", "many/"];
    private static readonly string[] s_policies = ["policy-0", "policy-1", "policy-2"];
    private static readonly string[] s_tokens = ["token-0", "token-1", "token-2", "token-3"];

    private static readonly string[] s_denials =
        ["node \"n0\"", "node_prefix \"m\"", "service \"db\"", "service \"Web\"", "key \"a/1\"", "key_prefix \"a/b\"", "key_prefix \"b\""];

    private readonly Random _random;
    private readonly StateHarness _state = new();
    private readonly List<StateRoot> _roots = [StateRoot.Empty];
    private readonly List<LogEntry> _entries = [];

    public RandomLog(Random random)
    {
        _random = random;
        Array.ForEach(s_policies, SetPolicy);
        Array.ForEach(s_tokens, SetToken);
        // Enough rows for a digest with several buckets.
        for (int i = 0; i < 34; i++)
            Put($"many/{i}", "v");
        for (int i = 0; i < 20; i++)
            Write();
    }

    public int Count => _entries.Count;

    public StateRoot Root => _state.Root;

    public IRecordHeap Heap => _state.Heap;

    public int Restores { get; private set; }

    public LogEntry[] Between(int applied, int through) => [.. _entries.GetRange(applied, through - applied)];

    public MemoryStream SnapshotAt(int index) => new(_state.Snapshot(_roots[index]));

    public string AnySecret() => SecretOf(Pick(s_tokens));

    public ViewTopic AnyTopic() => _random.Next(5) switch
    {
        0 => new ViewTopic(ViewKind.Key, Pick(s_keys)),
        1 or 2 => new ViewTopic(ViewKind.Prefix, Pick(s_prefixes)),
        _ => ViewTopic.Named(ViewKind.Service, Pick(s_services)),
    };

    /// <summary>Commits one write to the catalog or the keys. The state may refuse it.</summary>
    public void Write() => Commit(_random.Next(24) switch
    {
        < 4 => (AnyNode() with { Service = StateHarness.Service(Pick(s_services), Pick(s_instances), _random.Next(1, 3)) }).Encode(),
        < 8 => (AnyNode() with { Checks = [AnyCheck(Pick(s_instances))] }).Encode(),
        < 10 => (AnyNode() with { Checks = [AnyCheck("")] }).Encode(),
        10 => StateHarness.Node(Pick(s_nodes), $"10.0.0.{_random.Next(3)}", AnyNodeId()).Encode(),
        11 => new DeregisterRequest(Pick(s_nodes), _random.Next(4) == 0 ? "" : Pick(s_instances), "").Encode(),
        12 => new DeregisterRequest(Pick(s_nodes), "", Pick(s_checks)).Encode(),
        < 19 => new SetKey(AnyKey(), (ulong)_random.Next(2), null, StateHarness.Bytes(_random.Next(6) == 0 ? "" : $"v{Count}")).Encode(),
        < 22 => new DeleteKey(AnyKey(), null).Encode(),
        22 => new DeleteTree(StateHarness.Bytes(Pick(["a", "a/b", "a/b/1", "b/", "many/1"]))).Encode(),
        _ => new ReapTombstones(Root.ClientIndex - _random.Next(20)).Encode(),
    });

    /// <summary>Writes more to one prefix than a server keeps for its agents.</summary>
    public void WriteMuch()
    {
        for (int i = 0; i < 5; i++)
            Put($"b/large{i}", new string('x', 450_000));
    }

    public void ChangeRights()
    {
        switch (_random.Next(6))
        {
            case 0:
                Commit(new DeleteTokens([Pick(s_tokens)]).Encode());
                break;
            case 1 or 2:
                SetPolicy(Pick(s_policies));
                break;
            default:
                SetToken(Pick(s_tokens));
                break;
        }
    }

    /// <summary>Restores an earlier state.</summary>
    public void Restore()
    {
        StateRoot earlier = _roots[_random.Next(Count / 2, Count)];
        using var pieces = new SnapshotPieces(new MemoryStream(_state.Snapshot(earlier.ForArchive())), 1 << 20);
        string id = $"restore-{++Restores}";
        Commit(new BeginRestore(id, pieces.HighestIndex).Encode());
        int count = 0;
        for (ReadOnlyMemory<byte> piece; !(piece = pieces.Next()).IsEmpty;)
            Commit(new RestorePiece(id, count++, piece.Span).Encode());
        Assert.True(Commit(new CommitRestore(id, count).Encode()));
    }

    private static string SecretOf(string token) => $"secret of {token}";

    private RegisterRequest AnyNode() => StateHarness.Node(Pick(s_nodes)) with { SkipNodeUpdate = true };

    /// <summary>A known id with another name renames its node.</summary>
    private string AnyNodeId() => $"00000000-0000-0000-0000-00000000000{_random.Next(3)}";

    private CheckRecord AnyCheck(string instance) =>
        StateHarness.Check(Pick(s_checks), Pick([CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical]), instance);

    private byte[] AnyKey() => StateHarness.Bytes(_random.Next(4) == 0 ? $"many/{_random.Next(40)}" : Pick(s_keys));

    private void Put(string key, string value) => Commit(new SetKey(StateHarness.Bytes(key), 0, null, StateHarness.Bytes(value)).Encode());

    private void SetPolicy(string id)
    {
        IEnumerable<string> denials = s_denials.Where(_ => _random.Next(4) == 0).Select(static what => $"{what} {{ policy = \"deny\" }}\n");
        string rules = string.Concat(denials)
            + "node_prefix \"\" { policy = \"read\" }\nservice_prefix \"\" { policy = \"read\" }\nkey_prefix \"\" { policy = \"read\" }";
        Assert.True(Commit(new SetPolicy(new AclPolicyRecord { Id = id, Name = id, Rules = rules }, AclWrite.Put).Encode()));
    }

    private void SetToken(string id)
    {
        var token = new AclToken { AccessorId = id, SecretId = SecretOf(id), PolicyIds = _random.Next(10) == 0 ? [] : [Pick(s_policies)] };
        Assert.True(Commit(new SetToken(token, AclWrite.Put).Encode()));
    }

    private bool Commit(CommandBuffer command)
    {
        _entries.Add(new LogEntry(Count + 1, 1, LogEntryKind.Command, command.Span.ToArray()));
        bool isApplied = _state.Apply(command).IsApplied;
        _roots.Add(Root);
        return isApplied;
    }

    private string Pick(string[] from) => from[_random.Next(from.Length)];
}
