using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Peering;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.State.Peering;

/// <summary>What a hostile peer cannot put into the state.</summary>
public sealed class ImportRulesTests
{
    private readonly PeeredStates _both = new();

    [Theory]
    [InlineData("", "a", "web", 80, "a name is empty, too long or not printable")]
    [InlineData("n1", "", "web", 80, "a name is empty, too long or not printable")]
    [InlineData("\0north\0n1", "a", "web", 80, "a name is empty, too long or not printable")]
    [InlineData("n1", "a", "db", 80, "it belongs to another service")]
    [InlineData("n1", "a", "web", -1, "its port or a weight is out of range")]
    public void A_malformed_instance_is_left_out_and_the_others_are_imported(string node, string id, string name, int port, string reason)
    {
        Assert.Equal($"an instance of \"web\" is not imported: {reason}", _both.Import(Web(On(node, Service(name, id, port)), On("good", Service("web")))));
        Assert.Equal("good", Assert.Single(_both.Imported.Services()).Node);
    }

    [Slow]
    [Fact]
    public void An_endless_list_ends_at_the_limit_and_health_is_still_followed()
    {
        ServiceRecord large = Service("web") with { Tags = [new string('x', 100_000)] };
        string? problem = Enumerable.Range(0, 700).Select(i => _both.Import(Web(On($"n{i}", large)))).FirstOrDefault(static problem => problem is not null);

        Assert.EndsWith("the services of one peer may have 64 MB", problem);
        Assert.Null(_both.Import(Web(On("n0", large, SharedHealth.Critical))));
    }

    [Slow]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_large_node_counts_with_each_instance_because_answers_repeat_it(bool growsLater)
    {
        if (growsLater)
            Assert.Null(_both.Import(OnNodeOf(10, instances: 700)));

        Assert.EndsWith("the services of one peer may have 64 MB", _both.Import(OnNodeOf(120_000, instances: 1)) ?? FillNode());
        // The first KB of the node is not counted again.
        Assert.InRange(_both.Imported.Service("web").Instances.Sum(static each => each.Node.Address.Length), 1, ImportRules.MaxBytes + (700 * 1024));

        string? FillNode() => Enumerable.Range(0, 700).Select(i => _both.Import(OnNodeOf(120_000, instances: 1, first: i))).FirstOrDefault(static problem => problem is not null);
    }

    [Fact]
    public void The_size_of_large_nodes_is_the_same_after_a_restart_and_is_given_back()
    {
        long Size() => _both.West.Root.Peerings.PeerOf("east")!.SizeBytes;
        foreach (ServiceUpdate update in new[] { OnNodeOf(5000, 3), OnNodeOf(9000, 1), OnNodeOf(7000, 2, first: 3), new("web", [], ["n1\0w1"]) })
        {
            _both.Import(update);
            long before = Size();
            _both.RestartWest();
            Assert.Equal(before, Size());
        }

        _both.Import(new ServiceUpdate("web", [], []));
        Assert.Equal(0, Size());
    }

    [Fact]
    public void Many_short_texts_count_with_the_memory_that_they_take() =>
        Assert.EndsWith("it has more than 131072 bytes", _both.Import(Web(On("n1", Service("web") with { Tags = [.. Enumerable.Repeat("x", 10_000)] }))));

    [Fact]
    public void Facts_cannot_grow_into_a_record_that_no_restore_accepts()
    {
        // 2.7 MB of invalid UTF-8 become 8.3 MB of replacement characters, which still fit into a log entry.
        string name = System.Text.Encoding.UTF8.GetString([.. Enumerable.Repeat(byte.MaxValue, 500)]);
        var facts = new PeerFacts { Services = [.. Enumerable.Repeat(name, 5500)] };

        Assert.Throws<InvalidDataException>(() => ImportRules.WithFacts(_both.West.Root, _both.Peering, facts));
    }

    [Fact]
    public void A_node_has_a_limited_number_of_instances()
    {
        Assert.Null(_both.Import(Web([.. Enumerable.Range(0, ImportRules.MaxTogether).Select(static i => On("n1", Service("web", $"w{i}")))])));
        Assert.EndsWith("its node has more than 4096 instances", _both.Import(Web(On("n1", Service("web")))));
    }

    [Fact]
    public void A_message_cannot_change_a_node_again_and_again() => Assert.Throws<InvalidDataException>(() => _both.Import(Web(On("n1", Service("web")), On("N1", Service("web")))));

    [Fact]
    public void A_peer_cannot_send_gateways_or_virtual_addresses()
    {
        _both.Import(Web(On("n1", Service("web") with { Kind = ServiceKinds.MeshGateway, ConnectNative = true, TaggedAddresses = new SortedList<string, ServiceAddress> { [VirtualIps.Tag] = new("240.0.0.1", 80) } })));
        Assert.True(Assert.Single(_both.Imported.Services()) is { Kind: "", ConnectNative: false, TaggedAddresses: null, PeerName: "east" });
    }

    [Theory]
    [InlineData("local.consul", "local root")]
    [InlineData("east.consul", "east root")]
    public void A_peer_with_the_trust_domain_of_another_cluster_adds_no_root_to_it(string trustDomain, string genuine)
    {
        _both.West.Apply(new SetPeering(ImportRules.WithFacts(_both.West.Root, _both.Peering, new PeerFacts { TrustDomain = "east.consul", Roots = ["east root"] })).Encode());
        StateRoot root = _both.West.Root with { CertificateAuthority = new CertificateAuthority { ClusterId = "local", Roots = [new AuthorityRoot { Id = "1", Certificate = "local root" }] } };
        PeeringRecord Claim(params string[] roots) => ImportRules.WithFacts(root, new PeeringRecord { Id = "2", Name = "north" }, new PeerFacts { TrustDomain = trustDomain, Roots = roots });

        Assert.False(Claim("forged").OwnsTrustDomain);
        Assert.Equal([genuine], Claim("forged", genuine).Remote.Roots);
    }

    [Theory]
    [InlineData("", "forged", "")]
    [InlineData("id at the acceptor", "forged", "")]
    [InlineData("id at the acceptor", "east root", "east.consul")]
    public void Foreign_roots_are_stored_without_the_trust_domain_that_an_older_server_would_trust_them_for(
        string peerId, string root, string storedDomain)
    {
        var facts = new PeerFacts { TrustDomain = "east.consul", Roots = ["east root"] };
        _both.West.Apply(new SetPeering(ImportRules.WithFacts(_both.West.Root, _both.Peering, facts)).Encode());
        facts = facts with { Roots = [root] };
        PeeringRecord twin = ImportRules.WithFacts(_both.West.Root, new PeeringRecord { Id = "2", Name = "north", PeerId = peerId }, facts);
        _both.West.Apply(new SetPeering(twin).Encode());
        PeeringRecord applied = _both.West.Root.Peerings.Find("north")!;

        Assert.True(facts.IsSameAs(applied.Remote));
        Assert.Equal(storedDomain, StoredFactsOf(twin).TrustDomain);
        Assert.Equal(storedDomain, StoredFactsOf(applied).TrustDomain);
    }

    /// <summary>Reads the fields as they are, as release 0.2 does.</summary>
    private static PeerFacts StoredFactsOf(PeeringRecord peering)
    {
        var from = new FieldReader(FieldWriter.ToBytes(new SetPeering(peering).Write));
        _ = (from.Byte(), from.Text(), from.Text(), from.Byte(), from.TextMap(), from.Text(), from.TextList());
        return PeerFacts.Read(ref from);
    }

    private static SharedInstance On(string node, ServiceRecord service, SharedHealth health = SharedHealth.Passing) => new(new NodeRecord { Name = node }, service, health);

    private static ServiceUpdate OnNodeOf(int bytes, int instances, int first = 0) => Web([.. Enumerable.Range(first, instances)
        .Select(i => new SharedInstance(new NodeRecord { Name = "n1", Address = new string('x', bytes) }, Service("web", $"w{i}"), SharedHealth.Passing))]);

    private static ServiceUpdate Web(params SharedInstance[] instances) => new("web", instances, null);
}
