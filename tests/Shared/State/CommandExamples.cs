using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Autopilot;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Coordinates;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Move;
using Praetor.Core.State.PreparedQueries;
using Praetor.Core.State.Replication;
using Praetor.Core.State.Restore;
using Praetor.Core.State.Sessions;
using Praetor.Core.State.Txn;
using Praetor.Core.State.Uploads;
using Praetor.Tests.State.Acl;
using Praetor.Tests.State.Peering;

namespace Praetor.Tests.State;

/// <summary>
/// One command of each kind with every optional field, and one without any. Applied in this order they leave a state with every kind of snapshot record.
/// </summary>
internal static class CommandExamples
{
    private const string First = "11111111-1111-1111-1111-111111111111";
    private const string Second = "22222222-2222-2222-2222-222222222222";
    private const string Third = "33333333-3333-3333-3333-333333333333";

    private static readonly SortedList<string, string> s_map = new() { ["a"] = "1", ["b"] = "" };

    private static readonly MoveState s_move = new()
    {
        Revision = 2,
        Phase = MovePhase.Ready,
        Attempt = 3,
        Servers = [new("dc2", "a", "n1", "10.0.0.1", 8302)],
        Survivor = "b",
        Fenced = ["c"],
        Decider = "dc3",
        DecidersAttempt = 4,
        Abort = "why",
        CopyIndex = 6,
        CopiedAtMs = 7,
        Rehearsal = 8,
        Token = "t",
    };

    private static readonly NodeRecord s_node = new()
    {
        Id = First,
        Name = "Node1",
        Address = "10.0.0.1",
        Datacenter = "dc1",
        TaggedAddresses = new SortedList<string, string> { ["lan"] = "10.0.0.1" },
        Meta = s_map,
        Locality = new Locality("region", "zone"),
        CreateIndex = 3,
        ModifyIndex = 4,
    };

    private static readonly CertificateAuthority s_authority = new()
    {
        ClusterId = First,
        Configuration = new AuthorityConfiguration("consul", Bytes("{\"LeafCertTTL\":\"72h\"}"), true, 18, 19),
        Roots =
        [
            new AuthorityRoot
            {
                Id = "8f:a7",
                Name = "Consul CA Primary Cert",
                SerialNumber = 7,
                SigningKeyId = "74:38",
                ExternalTrustDomain = First,
                NotBefore = new DateTimeOffset(2026, 11, 20, 20, 33, 34, TimeSpan.Zero),
                NotAfter = new DateTimeOffset(2036, 11, 17, 20, 33, 34, TimeSpan.Zero),
                Certificate = "root",
                Intermediates = ["crossed", "signer"],
                IsActive = true,
                PrivateKeyType = "ec",
                PrivateKeyBits = 256,
                CreateIndex = 20,
                ModifyIndex = 21,
            },
            new AuthorityRoot { Id = "00:01", TrustedUntil = new DateTimeOffset(2026, 11, 20, 20, 33, 34, TimeSpan.Zero) },
        ],
        SigningKey = Bytes("key"),
    };

    private static readonly ServiceRecord s_service = new()
    {
        Node = "Node1",
        Kind = "connect-proxy",
        Id = "db-proxy-1",
        Name = "db-proxy",
        Tags = ["t1", "t2"],
        Address = "10.0.0.2",
        TaggedAddresses = new SortedList<string, ServiceAddress> { ["lan"] = new("10.0.0.2", 81) },
        Meta = s_map,
        Port = 80,
        SocketPath = "/socket",
        Weights = new ServiceWeights(3, 2),
        EnableTagOverride = true,
        Locality = new Locality("r", "z"),
        ConnectNative = true,
        CreateIndex = 5,
        ModifyIndex = 6,
        Proxy = new ServiceProxy
        {
            DestinationServiceName = "db",
            DestinationServiceId = "db-1",
            LocalServiceAddress = "127.0.0.1",
            LocalServicePort = 5432,
            LocalServiceSocketPath = "/local",
            Mode = "direct",
            ConfigJson = "{\"a\":1}",
            MeshGatewayMode = "local",
            ExposeChecks = true,
            ExposePaths = [new ExposePath(1, "/p", 2, "http", true)],
            TransparentProxy = new TransparentProxy(15001, true),
            AccessLogs = new AccessLogs(true, false, "file", "/log", "{}", "text"),
            EnvoyExtensions = [new EnvoyExtension("lua", true, "{}", "1.2", "3.4")],
            Upstreams =
            [
                new ServiceUpstream
                {
                    DestinationType = "service", DestinationNamespace = "ns", DestinationPartition = "part", DestinationPeer = "peer", DestinationName = "up", Datacenter = "dc2",
                    LocalBindAddress = "127.0.0.2", LocalBindPort = 9, LocalBindSocketPath = "/bind", LocalBindSocketMode = "0600", ConfigJson = "{}", MeshGatewayMode = "remote",
                },
            ],
        },
    };

    private static readonly CheckRecord s_check = new()
    {
        Node = "Node1",
        CheckId = "check-1",
        Name = "Check",
        Status = "passing",
        Notes = "n\u00f6tes",
        Output = "output",
        ServiceId = "db-proxy-1",
        ServiceName = "db-proxy",
        ServiceTags = ["t1"],
        Type = "http",
        Interval = "10s",
        Timeout = "2s",
        ExposedPort = 21500,
        CreateIndex = 7,
        ModifyIndex = 8,
        Definition = new CheckDefinitionRecord
        {
            IntervalNs = 1,
            OutputMaxSize = 2,
            TimeoutNs = 3,
            DeregisterCriticalServiceAfterNs = 4,
            Http = "http://x",
            TlsServerName = "sni",
            TlsSkipVerify = true,
            Header = new SortedList<string, string[]> { ["A"] = ["1", "2"] },
            Method = "PUT",
            Body = "body",
            DisableRedirects = true,
            Tcp = "t:1",
            TcpUseTls = true,
            Udp = "u:1",
            H2Ping = "h:1",
            OsService = "os",
            H2PingUseTls = true,
            ScriptArgs = ["sh", "-c"],
            DockerContainerId = "id",
            Shell = "/bin/sh",
            Grpc = "g:1",
            GrpcUseTls = true,
            AliasNode = "an",
            AliasService = "as",
            SessionName = "sn",
            TtlNs = 5,
        },
    };

    private static readonly PreparedQuery s_query = new()
    {
        Id = First,
        Name = "query",
        Session = First,
        Token = "token",
        TemplateType = "name_prefix_match",
        TemplateRegexp = "^query(.*)$",
        RemoveEmptyTags = true,
        DnsTtl = "10s",
        CreateIndex = 9,
        ModifyIndex = 10,
        Service = new QueriedService
        {
            Name = "web",
            SamenessGroup = "group",
            NearestN = 2,
            FailoverDatacenters = ["dc2"],
            FailoverTargets = [new FailoverTarget("peer", ""), new FailoverTarget("", "dc3")],
            OnlyPassing = true,
            IgnoreCheckIds = ["c"],
            Near = "_agent",
            Tags = ["t", "!u"],
            NodeMeta = s_map,
            ServiceMeta = s_map,
            Connect = true,
            Peer = "p",
        },
    };

    private static readonly AutopilotConfig s_autopilot = new()
    {
        CleanupDeadServers = false,
        LastContactThresholdNs = 1,
        MaxTrailingLogs = 2,
        MinQuorum = 3,
        ServerStabilizationTimeNs = 4,
        RedundancyZoneTag = "zone",
        DisableUpgradeMigration = true,
        UpgradeVersionTag = "version",
        CreateIndex = 11,
        ModifyIndex = 12,
    };

    private static readonly TxnOp[] s_ops =
    [
        new() { Verb = TxnVerb.KvSet, Key = Bytes("txn"), Value = Bytes("value"), Flags = 5, Index = 6, Session = "s" },
        new() { Verb = TxnVerb.KvGet, Key = Bytes("txn") },
        new() { Verb = TxnVerb.NodeSet, Node = s_node with { Id = Second, Name = "Node3" } },
        new() { Verb = TxnVerb.ServiceSet, Service = s_service with { Node = "Node3" } },
        new() { Verb = TxnVerb.CheckSet, Check = s_check with { Node = "Node3" } },
    ];

    public static IEnumerable<(string Name, byte[] Command)> All() => WithoutHistory().Concat(History()).Concat(PeeringExamples.All().Select(static example => (example.Name, Done(example.Command)))).Concat(Copies()).Concat(Leases()).Concat(Uploads())
        .Append(("all", Done(new CommitRestoreIf(new CommitRestore("r", 1), new RestoreCondition("s", KeepsKeys: true)).Encode())))
        .Append(("all", Done(new SetIntention("db", "web", Bytes("""{"Name":"web"}"""), 17).Encode())))
        .Append(("none", Done(new SetIntention("", "", default, 0).Encode())))
        .Append(("all", Done(new SetVirtualRanges(new(VirtualRange.Default4, VirtualRange.Parse("fd77::/64", isIPv6: true))).Encode())))
        .Append(("named", Done(new SetToken(new AclToken { AccessorId = "n", SecretId = "ns", Name = "m-1" }, AclWrite.Put).Encode())))
        .Append(("naming", Done(new SetAuthMethod(new AuthMethod { Name = "m", Type = "jwt", TokenNameFormat = "m" }).Encode())))
        .Append(("none", Done(new SetMove(new MoveState { Revision = 1 }).Encode())))
        .Append(("all", Done(new SetMove(s_move, new CommitRestore("r", 1)).Encode())))
        .Append(("last", Done(new SetMove(s_move).Encode())));

    /// <summary>Those whose effects are frozen as a snapshot. A history would sign what they leave.</summary>
    public static IEnumerable<(string Name, byte[] Command)> WithoutHistory() => Restores().Concat(Catalog()).Concat(Keys()).Concat(Sessions()).Concat(Others()).Concat(
    [
        // A restore under way is a part of the state.
        ("second", Done(new BeginRestore("restore-3", 80).Encode())),
        ("second", Done(new RestorePiece("restore-3", 0, Piece()).Encode())),
        ("all", Done(new SetFeatureLevel(1).Encode())),
    ]).Concat([.. AclExamples.All().Select(static example => (example.Name, Done(example.Command)))])
        .Append(("all", Done(new DeleteKey("gone"u8, casIndex: null).EncodeFor("accessor")))).Concat(Mesh());

    private static IEnumerable<(string Name, byte[] Command)> Mesh() =>
    [
        ("all", Done(new SetEntry(new EntryRecord("proxy-defaults", "global", Bytes("{\"Kind\":\"proxy-defaults\",\"Name\":\"global\"}"), 15, 16), 0).Encode())),
        ("none", Done(new SetEntry(new EntryRecord("", "", default), 0).Encode())),
        ("all", Done(new DeleteEntry("service-defaults", "gone", 17).Encode())),
        ("none", Done(new DeleteEntry("", "", 0).Encode())),
        ("all", Done(new SetCertificateAuthority(s_authority, 0).Encode())),
        ("none", Done(new SetCertificateAuthority(CertificateAuthority.Empty, 3).Encode())),
        ("all", Done(new TakeSerialNumbers(256).Encode())),
        ("links", Done(new SetEntry(new EntryRecord("terminating-gateway", "out", Bytes("{}")) { LinkedServices = ["db", "mail"] }, 0).Encode())),
    ];

    private static IEnumerable<(string Name, byte[] Command)> History()
    {
        static byte[] Signed(CommandBuffer command)
        {
            ClientWrite.Stamp(command, new DateTimeOffset(2026, 12, 24, 9, 0, 0, TimeSpan.Zero));
            return Done(command);
        }

        return
        [
            ("all", Done(new LimitHistory(64 << 20).Encode())),
            ("key", Signed(new SetKey("key"u8, 2, casIndex: null, "next"u8).EncodeFor("accessor"))),
            ("again", Signed(new SetKey("key"u8, 3, casIndex: null, "last"u8).EncodeFor("accessor"))),
            ("check", Signed(new RegisterRequest { Node = s_node, SkipNodeUpdate = true, Checks = [s_check with { Status = "warning" }] }.EncodeFor(""))),
            ("all", Done(new PurgeKeys("gone"u8, isPrefix: false).Encode())),
            ("tree", Done(new PurgeKeys("gone/"u8, isPrefix: true).Encode())),
            ("all", Done(new SetReplicaSource("policies", "cluster").Encode())),
            ("none", Done(new SetReplicaSource("", "").Encode())),
        ];
    }

    private static IEnumerable<(string Name, byte[] Command)> Copies()
    {
        var rule = new KeyRule("dc1", "app/", "copy/");
        var piece = new KeyPiece([new([], Bytes("a"), 0, null), new(Bytes("a"), Bytes("b"), 7, Bytes("value"))], new KeyPosition("cluster", "restore", 5, 9, Bytes("b")));
        return
        [
            ("all", Done(new SetKeyRules([rule]).Encode())),
            ("all", Done(new CopyKeys(rule, KeyPosition.Start, piece).Encode())),
            ("all", Done(new SetFederationState(new("dc2", [new(s_node, s_service, [s_check])], DateTime.UnixEpoch, 8)).Encode())),
            ("none", Done(new SetFederationState(new("dc3", [], DateTime.UnixEpoch)).Encode())),
            ("all", Done(new DeleteFederationState("dc3").Encode())),
        ];
    }

    private static IEnumerable<(string Name, byte[] Command)> Leases() =>
    [
        ("all", Done(new SetLeasedKey(30_000, new SetKey("leased"u8, 1, casIndex: 0, "value"u8)).Encode())),
        ("node", Done(new RegisterLeased(1000, StateHarness.Node("Leased")).Encode())),
        ("service", Done(new RegisterLeased(2000, StateHarness.Node("Made") with { Service = StateHarness.Service("job") }).Encode())),
        ("all", Done(new ExpireLeases("restore-1", 512, [new(1000, 7), new(2000, 6)]).Encode())),
        ("all", Done(new FencedWrite(new Fence(Bytes("held"), 1, 2, First), Done(new DeleteTree("gone/"u8).Encode())).Encode())),
    ];

    private static IEnumerable<(string Name, byte[] Command)> Uploads() =>
    [
        ("all", Done(new UploadPiece("u", 0, "ab"u8).Encode())),
        ("all", Done(new CommitUpload("v", 2, Done(new SetKey("k"u8, 0, casIndex: null).Encode())).Encode())),
        ("none", Done(new CommitUpload("", 0, []).Encode())),
        ("all", Done(new AbandonUpload("v").Encode())),
    ];

    private static IEnumerable<(string Name, byte[] Command)> Restores() =>
    [
        ("all", Done(new BeginRestore("restore-1", 5000).Encode())),
        ("all", Done(new RestorePiece("restore-1", 0, Piece()).Encode())),
        ("all", Done(new CommitRestore("restore-1", 1).Encode())),
        ("none", Done(new BeginRestore("", 0).Encode())),
        ("none", Done(new RestorePiece("", 0, []).Encode())),
        ("all", Done(new AbandonRestore("restore-2").Encode())),
        ("none", Done(new AbandonRestore("").Encode())),
    ];

    private static IEnumerable<(string Name, byte[] Command)> Catalog() =>
    [
        ("all", Done(new RegisterRequest { Node = s_node, SkipNodeUpdate = true, Service = s_service, Checks = [s_check] }.Encode())),
        ("none", Done(new RegisterRequest { Node = new NodeRecord { Name = "Node2" } }.Encode())),
        ("native", Done(new RegisterRequest { Node = new NodeRecord { Name = "Node2" }, Service = new ServiceRecord { Id = "n", Name = "native", ConnectNative = true } }.Encode())),
        ("all", Done(new DeregisterRequest("Node2", "n", "check").Encode())),
        ("none", Done(new DeregisterRequest("", "", "").Encode())),
        ("all", Done(new SetVirtualIps("db", ["10.9.9.9", "10.9.9.8"]).Encode())),
        ("none", Done(new SetVirtualIps("", []).Encode())),
        ("all", Done(new UpdateCoordinates([new NodeCoordinate("Node1", new([1, 2, 3, 4, 5, 6, 7, 8], 0.5, 0.25, 0.125))]).Encode())),
        ("none", Done(new UpdateCoordinates([]).Encode())),
    ];

    private static IEnumerable<(string Name, byte[] Command)> Sessions()
    {
        var session = new SessionRecord
        {
            Id = First,
            Name = "session",
            Node = "Node1",
            LockDelayNs = 15_000_000_000,
            Behavior = SessionBehavior.Delete,
            Ttl = "10s",
            TtlNs = 10_000_000_000,
            NodeChecks = ["check-1"],
            ServiceChecks = [new("check-1", "ns")],
            Checks = ["check-1"],
            CreateIndex = 13,
            ModifyIndex = 14,
        };
        return
        [
            ("all", Done(new CreateSession(session).Encode())),
            ("none", Done(new CreateSession(new SessionRecord { Id = Second, Node = "Node2" }).Encode())),
            ("third", Done(new CreateSession(session with { Id = Third }).Encode())),
            ("all", Done(new AcquireKey(new LockFields("held"u8, 300, First, "value"u8)).Encode())),
            ("none", Done(new AcquireKey(new LockFields("k"u8, 0, "")).Encode())),
            ("third", Done(new AcquireKey(new LockFields("lost"u8, 0, Third)).Encode())),
            ("all", Done(new ReleaseKey(new LockFields("held"u8, 300, Second, "value"u8)).Encode())),
            ("none", Done(new ReleaseKey(new LockFields("k"u8, 0, "")).Encode())),
            ("all", Done(new DestroySession(Third).Encode())),
            ("none", Done(new DestroySession("").Encode())),
            ("all", Done(new EndLockDelays([(Bytes("lost"), 7), (Bytes("k"), 8)]).Encode())),
            ("none", Done(new EndLockDelays([]).Encode())),
        ];
    }

    private static IEnumerable<(string Name, byte[] Command)> Keys() =>
    [
        ("all", Done(new SetKey("key"u8, ulong.MaxValue, casIndex: 0, "value"u8).Encode())),
        ("none", Done(new SetKey("tree/empty"u8, 0, casIndex: null).Encode())),
        ("all", Done(new DeleteKey("key"u8, casIndex: 1).Encode())),
        ("none", Done(new DeleteKey("gone"u8, casIndex: null).Encode())),
        ("all", Done(new DeleteTree("tree/"u8).Encode())),
        ("none", Done(new DeleteTree([]).Encode())),
        ("all", Done(new ReapTombstones(1).Encode())),
        ("last", Done(new SetKey("key"u8, 1, casIndex: null, "value"u8).Encode())),
    ];

    private static IEnumerable<(string Name, byte[] Command)> Others() =>
    [
        ("all", Done(new SetQuery(s_query, MustExist: false).Encode())),
        ("none", Done(new SetQuery(new PreparedQuery(), MustExist: true).Encode())),
        ("all", Done(new DeleteQuery(Second).Encode())),
        ("all", Done(new SetAutopilot(s_autopilot, CasIndex: 0).Encode())),
        ("none", Done(new SetAutopilot(new AutopilotConfig(), CasIndex: null).Encode())),
        ("last", Done(new SetAutopilot(s_autopilot, CasIndex: null).Encode())),
        ("all", Done(new RunTxn(s_ops).Encode())),
        ("none", Done(new RunTxn([]).Encode())),
        ("all", Done(new ForwardedCommand("0123456789abcdef"u8, 9, 5, Done(new RunTxn(s_ops[..2]).Encode())).Encode())),
        ("none", Done(new ForwardedCommand(new byte[16], 0, 0, Done(new ReapTombstones(0).Encode())).Encode())),
        ("refused", Done(new ForwardedCommand(new byte[16], 1, 0, Done(new DeleteQuery(Third).Encode())).Encode())),
    ];

    /// <summary>One record of a snapshot with its length.</summary>
    private static byte[] Piece()
    {
        using var record = new CommandBuffer();
        var writer = new FieldWriter(record);
        writer.Byte((byte)SnapshotTag.KvIndexes);
        writer.Int(20);
        writer.Int(21);
        writer.Int(22);
        return [.. BitConverter.GetBytes(record.Length), .. record.Span];
    }

    private static byte[] Done(CommandBuffer command)
    {
        using (command)
            return command.Span.ToArray();
    }

    private static byte[] Bytes(string text) => StateHarness.Bytes(text);
}
