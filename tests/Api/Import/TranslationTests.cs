using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Restore;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Mesh;
using Praetor.Storage.Heap;
using static Praetor.Tests.Import.ConsulArchives;

namespace Praetor.Tests.Import;

/// <summary>Records of versions and editions that no fixture has (consul-snapshot 4, 5).</summary>
public sealed class TranslationTests
{
    private const string Id = "11111111-2222-3333-4444-555555555555";

    private ImportOptions _options = new();
    private ImportReport _report = new();

    [Fact]
    public void Unknown_types_kinds_and_fields_are_listed()
    {
        StateRoot root = Import(Record(42, "v2"), Record(0, new { Node = "n", Unset = "", Service = new { ID = "a", Service = "a", Color = "red" } }), Record(3, new { TTL = 5 }),
            Entry("control-plane-request-limit", new { Name = "global" }), Entry("service-defaults", new { Name = "a", Unset = 0, Speed = 3 }), Record(31, new { Key = "server-management-token", Value = "secret" }));

        Assert.Equal(
            ["type 42", "catalog: Color", "service-defaults/a: invalid config key \"Speed\"", "record 3 of type 3 at byte 70: TTL has an unexpected value", "control-plane-request-limit/global", "server-management-token"],
            Names(_report.LeftOut));
        Assert.Equal(("a", "a"), (root.Catalog.Services().Single().Name, root.ConfigEntries.All().Single().Name));
    }

    [Fact]
    public void Objects_of_other_namespaces_and_of_peers_are_left_out()
    {
        StateRoot root = Import(Record(2, new { Key = "b", Namespace = "default" }), Record(2, new { Key = "a", Namespace = "team" }), Record(0, new { Node = "far", PeerName = "east" }),
            Record(0, new { Node = "n", Partition = "default", Service = new { ID = "s", Service = "s", Namespace = "team" } }),
            Entry("service-intentions", new { Name = "db", Sources = new[] { new { Name = "web", Namespace = "shop", Action = "allow" }, new { Name = "*", Namespace = "*", Action = "deny" } } }));

        Assert.Equal(["a", "east", "/team", "/shop"], Names(_report.LeftOut));
        Assert.Equal((1, 1, 0), (root.Kv.Count, root.Catalog.NodeCount, root.Catalog.Services().Count()));
        Assert.EndsWith(""":[{"Name":"*","Action":"deny","Precedence":8,"Type":"consul"}]}""", Document(root, "service-intentions", "db"));
    }

    [Theory]
    [InlineData("release", 1)]
    [InlineData("delete", 0)]
    public void A_session_without_its_node_ends_by_its_behavior(string behavior, int keys)
    {
        StateRoot root = Import(Record(2, new { Key = "lock", Session = Id }), Record(3, new { ID = Id, Node = "gone", Behavior = behavior }), Record(7, new { ID = Id, Session = Id }));

        Assert.Equal((keys, 0, 0, 0), (root.Kv.Count, root.Kv.HeldBy(Id).Count(), root.Sessions.Count, root.Queries.All().Count()));
        Assert.Contains("lock", Names(keys == 0 ? _report.LeftOut : _report.Changed));
    }

    [Fact]
    public void Virtual_addresses_of_both_forms_keep_their_numbers()
    {
        StateRoot root = Import([
            Record(32, new { IP = new byte[] { 0, 0, 0, 7 }, Service = new { Name = "a" } }),
            Record(32, new { IP = Convert.FromHexString("00000000000000000000ffff00000003"), Service = new { Peer = "", ServiceName = new { Name = "b" } }, ManualIPs = new[] { "10.9.9.9" } }),
            Record(33, new { IP = new byte[] { 0, 0, 0, 9 }, IsCounter = true }), Record(33, new { IP = new byte[] { 0, 0, 0, 5 } }),
            .. "abcd".Select(static name => Record(0, new { Node = "n", Service = new { ID = $"{name}", Service = $"{name}", Connect = new { Native = true } } }))]);

        Assert.Equal(["240.0.0.7 1 ", "240.0.0.3 1 10.9.9.9", "240.0.0.5 1 ", "240.0.0.10 1 "], root.Catalog.VirtualIps.All().Select(static ip => $"{ip.Address} {ip.Uses} {string.Concat(ip.Manual)}"));
    }

    [Theory]
    [InlineData("240.0.0.7")]
    [InlineData("2000::ffff:0:7")]
    [InlineData("240.1.0.7", "a at 240.1.0.7")]
    [InlineData("fd77::ffff:0:7", "a at fd77::ffff:0:7")]
    public void Virtual_addresses_of_another_range_are_named(string shown, params string[] named)
    {
        var tagged = new Dictionary<string, object> { [VirtualIps.Tag] = new { Address = shown, Port = 80 } };
        var service = new { ID = "a", Service = "a", Connect = new { Native = true }, TaggedAddresses = tagged };

        Import(
            Record(32, new { IP = new byte[] { 0, 0, 0, 7 }, Service = new { Name = "a" } }),
            Record(0, new { Node = "n", Service = service }));

        Assert.Equal(named, Names(_report.Attention));
    }

    [Fact]
    public void Old_intentions_become_entries_unless_one_exists()
    {
        StateRoot root = Import(Record(12, new { ID = Id, SourceName = "web", DestinationName = "db", Action = "deny" }), Record(12, new { SourceName = "web", DestinationName = "api", Action = "allow" }),
            Entry("service-intentions", new { Name = "api", Sources = new[] { new { Name = "cron", Action = "allow" } } }));

        Assert.Contains($"\"Action\":\"deny\",\"Precedence\":9,\"LegacyID\":\"{Id}\"", Document(root, "service-intentions", "db"));
        Assert.DoesNotContain("web", Document(root, "service-intentions", "api"));
        Assert.Equal(["service-intentions/api"], Names(_report.LeftOut));
    }

    [Fact]
    public void Old_intentions_whose_destinations_differ_in_case_share_an_entry()
    {
        StateRoot root = Import(Record(12, new { SourceName = "a", DestinationName = "db", Action = "allow" }),
            Record(12, new { SourceName = "b", DestinationName = "DB", Action = "deny" }));

        Assert.Contains("""{"Name":"b","Action":"deny",""", Document(root, "service-intentions", "db"));
        Assert.Empty(_report.LeftOut.All);
    }

    [Theory]
    [InlineData("*", "default")]
    [InlineData("default", "*")]
    public void An_old_intention_for_all_namespaces_yields_to_a_narrower_one(string from, string to)
    {
        StateRoot root = Import(
            Record(12, new { ID = "wide", SourceNS = from, SourceName = "*", DestinationNS = to, DestinationName = "*", Action = "allow" }),
            Record(12, new { ID = "narrow", SourceName = "*", DestinationName = "*", Action = "deny" }));

        Assert.DoesNotContain("allow", Document(root, "service-intentions", "*"));
        Assert.Equal(["wide"], Names(_report.LeftOut));
    }

    [Theory]
    [InlineData("checks", 70, 5, 0)]
    [InlineData("gateway-services", 5, 70, 0)]
    [InlineData("connect-intentions", 5, 5, 70)]
    public void A_table_whose_index_Consul_shows_in_other_reads_raises_those(string table, long service, long services, long entries)
    {
        StateRoot root = Import(Record(0, new { Node = "n", Service = new { ID = "a", Service = "a", ModifyIndex = 5 } }),
            Record(16, new { Key = table, Value = 70 }));

        Assert.Equal((service, services), (root.Catalog.Service("a").Index, root.Catalog.ServicesIndex));
        Assert.Equal(entries, root.ConfigEntries.IndexOf("service-intentions"));
    }

    [Fact]
    public void Entries_that_contradict_each_other_are_kept_and_listed()
    {
        StateRoot root = Import(Entry("service-splitter", new { Name = "tcp", Splits = new[] { new { Weight = 33.34f, Service = "a" }, new { Weight = 66.66f, Service = "b" } } }));

        Assert.Contains("\"Weight\":33.34,", Document(root, "service-splitter", "tcp"));
        Assert.Contains("protocol", Assert.Single(Names(_report.Attention)));
    }

    [Fact]
    public void Extensions_of_Envoy_need_attention()
    {
        var extensions = new[] { new { Name = "builtin/lua", Required = false }, new { Name = "builtin/ext-authz", Required = true } };

        Import(Entry("service-defaults", new { Name = "web", EnvoyExtensions = extensions }));

        Assert.Equal(["service-defaults/web: builtin/ext-authz", "service-defaults/web: builtin/lua"], Names(_report.Attention));
        Assert.Equal(["required", "optional"], _report.Attention.All.Select(static note => note.What.Split(' ')[0]));
    }

    [Fact]
    public void Status_and_hash_of_newer_entries_are_not_taken()
    {
        StateRoot root = Import(Entry("tcp-route", new { Name = "r", Hash = -1L, Parents = new[] { new { Kind = "api-gateway", Name = "door" } }, Status = new { Conditions = new[] { new { Type = "Bound" } } } }));

        Assert.Matches("^(?!.*Bound).*door", Document(root, "tcp-route", "r"));
        Assert.Empty(_report.LeftOut.All);
    }

    [Fact]
    public void Tokens_and_policies_of_all_ages_keep_their_rights()
    {
        AclTables acl = Import(Record(4, new { ID = "ancient", Type = "management" }), Record(19, new { ID = Id, Name = "old", Syntax = 1, Rules = "key \"a/\" { policy = \"deny\" } operator = \"read\"" }),
            Record(17, new { AccessorID = Id, SecretID = "new", TemplatedPolicies = new[] { new { TemplateName = "builtin/service", TemplateVariables = new { Name = "web" } } } })).Acl;

        Assert.Equal([AclBuiltIn.GlobalManagement.Id], acl.FindSecret("ancient")!.PolicyIds);
        Assert.Equal("key_prefix \"a/\" {\n  policy = \"deny\"\n}\noperator = \"read\"\n", acl.FindPolicy(Id)!.Rules);
        Assert.Equal((AclTemplate.Service.Id, "web"), acl.FindSecret("new")!.TemplatedPolicies.Select(static each => (each.TemplateId, each.Name)).Single());
    }

    [Fact]
    public void The_tokens_of_the_cluster_stay_only_if_the_snapshot_has_none()
    {
        _options = new ImportOptions { Acl = Import(Record(17, new { AccessorID = Id, SecretID = "own", ModifyIndex = 3 })).Acl };

        Assert.NotNull(Import(Record(2, new { Key = "a" })).Acl.FindSecret("own"));
        Assert.Null(Import(FixtureRecords()).Acl.FindSecret("own"));
    }

    [Fact]
    public void Another_datacenter_is_renamed_in_objects_but_not_in_metadata()
    {
        _options = new ImportOptions { Datacenter = "new", FromDatacenter = "old" };

        StateRoot root = Import(Record(0, new { Node = "n", Datacenter = "old", NodeMeta = new { Datacenter = "old" } }), Record(19, new { ID = Id, Name = "p", Datacenters = new[] { "old", "other" } }));

        Assert.Equal(("new", "old"), (root.Catalog.FindNode("n")!.Datacenter, root.Catalog.FindNode("n")!.Meta!["Datacenter"]));
        Assert.Equal(["new", "other"], root.Acl.FindPolicy(Id)!.Datacenters);
    }

    [Fact]
    public void An_authority_without_its_key_gets_a_new_root_beside_the_old_ones()
    {
        CertificateAuthority authority = Import([.. FixtureRecords().Where(static record => record[0] == 13), Record(15, new { Provider = "aws-pca", ClusterID = Id })]).CertificateAuthority;

        using var signer = Signer.Of(authority);
        Assert.Equal((Id, "consul", 2), (authority.ClusterId, authority.Configuration!.Provider, authority.Roots.Count(static root => root.TrustedUntil > Then)));
        Assert.Equal(["aws-pca"], Names(_report.Changed));
    }

    [Fact]
    public void The_node_of_an_agent_needs_no_member_until_it_is_due()
    {
        _options = new ImportOptions { AgentsDueBy = Then };

        CatalogTables catalog = Import(FixtureRecords()).Catalog;

        Assert.Empty(MemberReconciliation.NeedingMembers(catalog, Then.AddSeconds(-1)));
        Assert.Equal(["srv-1"], MemberReconciliation.NeedingMembers(catalog, Then));
    }

    [Fact]
    public void The_state_continues_above_every_index_but_not_above_the_serial_number() =>
        Assert.Equal(700, Import(Record(16, new { Key = "peer.~:node.n", Value = 700 }), Record(16, new { Key = "connect-ca-builtin-serial", Value = 9000 })).ClientIndex);

    [Fact]
    public void Keys_are_streamed()
    {
        _options = new ImportOptions { MaxMemoryBytes = 1 };

        StateRoot root = Import([.. Enumerable.Range(0, 3000).Select(static i => Record(2, new { Key = $"{i:D4}", Value = new byte[i % 500] }))]);

        Assert.Equal(Enumerable.Range(0, 3000).Select(static i => i % 500), root.Kv.Scan([]).Select(static pair => pair.Value.ValueLength));
    }

    [Slow]
    [Fact]
    public void A_key_up_to_the_longest_value_is_carried_and_a_longer_one_is_listed()
    {
        byte[] state = [.. Pack(new { LastIndex = 9 }), .. Key("fits", new byte[UploadLimits.MaxValueBytes]), .. Key("huge", new byte[UploadLimits.MaxValueBytes + 1])];

        var read = ArchiveState.Of(Read(Archive()).Summary, () => new MemoryStream(state), new ImportOptions { MaxMemoryBytes = 1 }, Then);

        Assert.Equal(["huge"], Names(read.Import!.LeftOut));
        Assert.Equal(0, ArchiveReader.CheckState(read.Open()));
    }

    [Fact]
    public void Queries_and_exports_of_version_1_13_keep_their_peers()
    {
        var east = new[] { new { Partition = "", PeerName = "east" } };
        StateRoot root = Import(Record(7, new { ID = Id, Service = new { Service = "db", PeerName = "west", Failover = new { Targets = east } } }),
            Entry("exported-services", new { Name = "default", Services = new[] { new { Name = "db", Namespace = "default", Consumers = east } } }));

        Assert.Contains("""[{"Peer":"east"}]""", Document(root, "exported-services", "default"));
        Assert.Equal(("west", "east"), root.Queries.All().Select(static query => (query.Service.Peer, query.Service.FailoverTargets![0].Peer)).Single());
        Assert.Empty(_report.LeftOut.All);
    }

    [Fact]
    public void Entries_whose_stored_form_differs_from_their_JSON_are_carried_whole()
    {
        var cluster = new { ConnectTimeout = 5_000_000_000, TLSCertificates = new { TrustedCA = new { InlineBytes = "-----BEGIN" } } };
        StateRoot root = Import(Entry("proxy-defaults", Pack(new { Name = "global", Config = new { protocol = "http" }, Protocol = "http", Hash = -1L })),
            Entry("jwt-provider", new { Name = "sso", JSONWebKeySet = new { Local = (object?)null, Remote = new { URI = "https://sso.example/keys", JWKSCluster = cluster } } }));

        Assert.Contains(Convert.ToBase64String("-----BEGIN"u8), Document(root, "jwt-provider", "sso"));
        Assert.Empty(_report.LeftOut.All.Concat(_report.Attention.All));
    }

    [Fact]
    public void A_role_with_the_template_of_workloads_keeps_its_other_rights()
    {
        StateRoot root = Import(Record(23, new { ID = Id, Name = "r", TemplatedPolicies = new[] { Link("workload-identity"), Link("service") } }));

        Assert.Equal(AclTemplate.Service.Id, root.Acl.Roles.All().Single().TemplatedPolicies.Single().TemplateId);
        Assert.Equal(["web"], Names(_report.LeftOut));

        static object Link(string name) => new { TemplateID = Id, TemplateName = $"builtin/{name}", TemplateVariables = new { Name = "web" } };
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1_700_000_000, 0)]
    public void A_peering_with_a_time_of_deletion_is_left_out(int seconds, int peerings) =>
        Assert.Equal(peerings, Import(Record(35, Proto((1, Id), (2, "east"), (4, Proto((1, seconds))), (6, 3)))).Peerings.Count);

    [Theory]
    [InlineData("east root", false)]
    [InlineData("other root", true)]
    public void Other_roots_for_the_trust_domain_of_an_earlier_peer_are_foreign(string root, bool isForeign)
    {
        StateRoot state = Import(
            Record(35, Proto((1, Id), (2, "east"), (6, 3))), Record(38, Proto((1, "td.consul"), (2, "east"), (4, "east root"))),
            Record(35, Proto((1, "2"), (2, "twin"), (6, 3))), Record(38, Proto((1, "td.consul"), (2, "twin"), (4, root))));

        Assert.False(state.Peerings.Find("east")!.HasForeignRoots);
        Assert.Equal(isForeign, state.Peerings.Find("twin")!.HasForeignRoots);
    }

    [Fact]
    public void Service_names_survive_a_restore_in_the_smallest_parts()
    {
        using var pieces = new SnapshotPieces(Read(Fixture("noacl")).Open(), pieceBytes: 1);
        StateBatch state = SnapshotPieces.WithoutValues(StateRoot.Empty);

        for (ReadOnlyMemory<byte> piece; !(piece = pieces.Next()).IsEmpty; state.Continue(state.Commit(0)))
            SnapshotReader.ReadPiece(piece.Span, state);

        Assert.Equal(["printer", "redis", "scanner"], state.Root.Catalog.ServiceNames());
    }

    [Fact]
    public void A_peering_passes_the_check_in_the_smallest_parts()
    {
        using var pieces = new SnapshotPieces(Read(Archive(Record(35, Proto((1, Id), (2, "east"))))).Open(), pieceBytes: 1);

        Assert.True(pieces.Check() > 1);
    }

    private static string[] Names(ImportNotes notes) => [.. notes.All.SelectMany(static note => note.Names)];

    private static string Document(StateRoot root, string kind, string name) => Encoding.UTF8.GetString(root.ConfigEntries.Find(kind, name)!.Document.Span);

    private StateRoot Import(params IEnumerable<byte[]> records)
    {
        ArchiveState state = Read(Archive(records), _options);
        _report = state.Import!;
        return state.Load(new MemoryRecordHeap());
    }
}
