using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Restore;
using Praetor.Core.Views;
using Praetor.Tests.Mesh;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Views;

/// <summary>The committed log of a cluster: random writes to so few names that they meet.</summary>
internal sealed class RandomLog
{
    private static readonly string[] s_nodes = ["n0", "n1", "N1", "n2", "m0"];
    private static readonly string[] s_services = ["web", "web", "Web", "db", "api"];
    private static readonly string[] s_instances = ["i0", "i1", "i2"];
    private static readonly string[] s_meshInstances = ["i2", "p0", "p1"];
    private static readonly string[] s_exits = ["exit0", "exit1"];
    private static readonly string[] s_doors = ["door0", "door1"];
    private static readonly string[] s_links = ["web", "db", "*"];
    private static readonly string[] s_protocols = ["http", "http", "grpc"];
    private static readonly string[] s_entryKinds =
        ["service-defaults", "service-intentions", "terminating-gateway", "ingress-gateway", "proxy-defaults"];
    private static readonly string[] s_checks = ["c0", "c1", "c2", "c3"];
    private static readonly string[] s_keys = ["a", "a/1", "a/2", "a/b/1", "a/b/2", "b/1", "c"];
    private static readonly string[] s_prefixes = ["", "a", "a/", "a/b/", "b/", "many/"];
    private static readonly string[] s_policies = ["policy-0", "policy-1", "policy-2"];
    private static readonly string[] s_tokens = ["token-0", "token-1", "token-2", "token-3"];

    private static readonly string[] s_denials =
    [
        "node \"n0\"", "node_prefix \"m\"", "service \"db\"", "service \"Web\"", "service \"exit1\"", "service \"door1\"",
        "key \"a/1\"", "key_prefix \"a/b\"", "key_prefix \"b\"",
    ];

    // A denial covers all spellings of a name, a grant only its own. These rules hide N1 and Web, and show n1 and web.
    private static readonly string[] s_someNodes = ["node \"n0\"", "node \"n1\"", "node \"n2\""];
    private static readonly string[] s_someServices = ["service \"web\"", "service \"proxy\"", "service \"exit0\"", "service \"door0\""];

    /// <summary>All kinds. Those with the most rows and cases come more often.</summary>
    private static readonly ViewKind[] s_kinds =
        [.. Enum.GetValues<ViewKind>(), ViewKind.Prefix, ViewKind.Prefix, ViewKind.Prefix, ViewKind.Service, ViewKind.Endpoints];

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
        for (int i = 0; i < 60; i++)
            Write();
    }

    /// <summary>All names that nodes and services may have, in lower case.</summary>
    public static string[] Names { get; } =
        [.. s_nodes.Concat(s_services).Concat(s_exits).Concat(s_doors).Append("proxy").Select(CatalogKey.Lower).Distinct()];

    public static PlanRequest Planning { get; } = new("", "", "dc1", AllowsByDefault: true);

    public int Count => _entries.Count;

    public StateRoot Root => _state.Root;

    public IRecordHeap Heap => _state.Heap;

    public int Restores { get; private set; }

    public LogEntry[] Between(int applied, int through) => [.. _entries.GetRange(applied, through - applied)];

    public MemoryStream SnapshotAt(int index) => new(_state.Snapshot(_roots[index]));

    public string AnySecret() => SecretOf(Pick(s_tokens));

    public ViewTopic AnyTopic() => AnyTopic(Pick(s_kinds));

    /// <summary>Commits one write. The state may refuse it.</summary>
    public void Write() => Commit(_random.Next(20) switch
    {
        < 12 => AnyCatalogWrite(),
        < 16 => AnyKeyWrite(),
        < 19 => AnyEntryWrite(),
        _ => AnyRootsWrite(),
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

    public ViewTopic AnyTopic(ViewKind kind) => ViewTopic.Named(kind, kind switch
    {
        ViewKind.Key => Pick(s_keys),
        ViewKind.Prefix => Pick(s_prefixes),
        ViewKind.Service or ViewKind.Endpoints or ViewKind.Ingress or ViewKind.Chain or ViewKind.Intentions => Pick(s_services),
        ViewKind.Access => new AccessSubject(Pick(s_services), IsGateway: _random.Next(2) == 0).Name,
        ViewKind.Plan => ViewTopic.OfPlan(Pick(s_nodes), Pick(s_meshInstances), isForEnvoy: _random.Next(2) == 0).Name,
        ViewKind.EndpointSet when Pick(s_services) is var service => Pick<EndpointSource>(
            [new ServiceEndpoints(service, null), new PlainEndpoints(service, new() { OnlyPassing = true })]).Name,
        ViewKind.Node or ViewKind.NodeServices or ViewKind.NodeChecks => Pick(s_nodes),
        ViewKind.ConfigEntries => Pick(s_entryKinds),
        ViewKind.ConfigEntry when Pick(s_entryKinds) is var entryKind => $"{entryKind}/{AnyEntryName(entryKind)}",
        ViewKind.ServiceTags or ViewKind.ServiceNames or ViewKind.Nodes or ViewKind.NodeNames or ViewKind.Roots => "",
        _ => throw new NotSupportedException($"the simulation has no topics of the kind {kind}"),
    });

    private CommandBuffer AnyCatalogWrite() => _random.Next(24) switch
    {
        < 4 => (AnyNode() with { Service = AnyService(Pick(s_services), Pick(s_instances)) }).Encode(),
        < 10 => (AnyNode() with { Service = AnyMeshService() }).Encode(),
        < 15 => (AnyNode() with { Checks = [AnyCheck(AnyInstance())] }).Encode(),
        < 17 => (AnyNode() with { Checks = [AnyCheck("")] }).Encode(),
        < 20 => StateHarness.Node(Pick(s_nodes), $"10.0.0.{_random.Next(3)}", _random.Next(3) == 0 ? AnyNodeId() : "").Encode(),
        < 23 => new DeregisterRequest(Pick(s_nodes), _random.Next(6) == 0 ? "" : AnyInstance(), "").Encode(),
        _ => new DeregisterRequest(Pick(s_nodes), "", Pick(s_checks)).Encode(),
    };

    private CommandBuffer AnyKeyWrite() => _random.Next(11) switch
    {
        < 6 => new SetKey(AnyKey(), (ulong)_random.Next(2), null, StateHarness.Bytes(_random.Next(6) == 0 ? "" : $"v{Count}")).Encode(),
        < 9 => new DeleteKey(AnyKey(), null).Encode(),
        9 => new DeleteTree(StateHarness.Bytes(Pick(["a", "a/b", "a/b/1", "b/", "many/1"]))).Encode(),
        _ => new ReapTombstones(Root.ClientIndex - _random.Next(20)).Encode(),
    };

    private CommandBuffer AnyEntryWrite()
    {
        string kind = Pick(s_entryKinds);
        (string name, string protocol, string link) = (AnyEntryName(kind), Pick(s_protocols), Pick(s_links));
        if (_random.Next(5) == 0)
            return new DeleteEntry(kind, name, Root.ConfigEntries.Index).Encode();
        string fields = kind switch
        {
            "service-defaults" => $"'Protocol':'{protocol}'",
            "proxy-defaults" => $"'Config':{{'protocol':'{protocol}'}}",
            "service-intentions" => $"'Sources':[{{'Name':'{link}','Action':'{Pick(["allow", "deny"])}'}}]",
            "terminating-gateway" => $"'Services':[{{'Name':'{link}'}}]",
            _ => $"'Listeners':[{{'Port':80,'Protocol':'{protocol}','Services':[{{'Name':'{link}'}}]}}]",
        };
        string document = $"{{'Kind':'{kind}','Name':'{name}',{fields} }}".Replace('\'', '"');
        return new SetEntry(EntryRecord.Of(TestEntries.Read(document)), Root.ConfigEntries.Index).Encode();
    }

    private string AnyEntryName(string kind) => kind switch
    {
        "service-defaults" => Pick(s_services),
        "service-intentions" => Pick([.. s_services, "*"]),
        "proxy-defaults" => "global",
        _ => Pick(kind == "terminating-gateway" ? s_exits : s_doors),
    };

    /// <summary>Some of these leave the roots as they are.</summary>
    private CommandBuffer AnyRootsWrite() => new SetCertificateAuthority(
        new CertificateAuthority
        {
            ClusterId = "mesh",
            Configuration = new AuthorityConfiguration("consul", "{}"u8.ToArray()),
            Roots = [new AuthorityRoot { Id = $"root-{_random.Next(3)}", IsActive = true }],
        },
        Root.CertificateAuthority.Index).Encode();

    private ServiceRecord AnyService(string name, string id) =>
        StateHarness.Service(name, id, _random.Next(1, 3)) with { Tags = _random.Next(3) == 0 ? null : [$"tag-{_random.Next(3)}"] };

    private ServiceRecord AnyMeshService() => _random.Next(8) switch
    {
        0 => AnyService(Pick(s_services), Pick(s_meshInstances)) with { ConnectNative = true },
        1 or 2 => AnyService(Pick(s_exits), Pick(s_meshInstances)) with { Kind = ServiceKinds.TerminatingGateway },
        3 or 4 => AnyService(Pick(s_doors), Pick(s_meshInstances)) with { Kind = ServiceKinds.IngressGateway },
        _ => AnyService("proxy", Pick(s_meshInstances)) with
        {
            Kind = "connect-proxy",
            Proxy = new ServiceProxy
            {
                DestinationServiceName = Pick(s_services),
                Mode = Pick(["", "transparent"]),
                Upstreams = [new ServiceUpstream { DestinationName = Pick(s_services), LocalBindPort = 9000 }],
            },
        },
    };

    private string AnyInstance() => Pick(_random.Next(2) == 0 ? s_instances : s_meshInstances);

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
        string[] nodes = _random.Next(4) == 0 ? s_someNodes : ["node_prefix \"\""];
        string[] services = _random.Next(4) == 0 ? s_someServices : ["service_prefix \"\""];
        string[] grants = [.. nodes, .. services, "key_prefix \"\""];
        string level = Pick(["read", "write", "write"]);
        string rules = string.Concat(denials.Concat(grants.Select(what => $"{what} {{ policy = \"{level}\" }}\n")));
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

    private T Pick<T>(T[] from) => from[_random.Next(from.Length)];
}
